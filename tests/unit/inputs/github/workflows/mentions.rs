//! Tests for detecting variables that a workflow may set in ways that we can't follow. Stack `a`
//! names a bucket after `var.n`, whose default matches a bucket in stack `b`. The duplicate is only
//! reported while the value of `n` is known, that is, if the workflow can't have changed it.
//!
//! In the fixtures, `#- path` starts a file. Directory `c` stands for an unrelated stack.

use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

/// Whether `var.n` is still known in a job with these `steps`, as shown by the duplicate being
/// reported. The first step has no leading dash, and `files` is appended to the fixture.
fn is_n_known(steps: &str, files: &str) -> bool {
    let steps = steps.replace('\n', "\n      ");
    let fixture = Fixture::new(&formatdoc! {r#"
        #- .github/workflows/apply.yml
        jobs:
          apply:
            steps:
              - {steps}
        #- a/main.tf
        terraform {{
          backend "gcs" {{ bucket = "states" }}
        }}
        variable "n" {{ default = "files" }}
        resource "aws_s3_bucket" "new" {{ bucket = var.n }}
        #- b/terraform.tfstate
        aws_s3_bucket.old arn=arn:aws:s3:::files
        {files}"#});
    fixture.snapshot().duplicates().count() > 0
}

/// Each step may apply a stack in a way that we can't follow, and sets the variable `NAME`. That is
/// tried as `n` and as `other`, with `n` taken from its default and from `terraform.tfvars`.
#[test]
fn unrecognized_command_makes_only_the_variables_that_it_names_unknown() {
    for steps in [
        "run: terraform -chdir=a ${{ inputs.action }} -var NAME=x",
        indoc! {"
            { uses: actions/checkout@v5, with: { path: src } }
            - run: tofu -chdir=src/a apply -var NAME=x"},
        "run: timeout 30m terraform -chdir=a apply --var='NAME=x'",
        "run: terraform -chdir=a plan -var NAME=x -out p\n- run: ./apply.sh",
        "run: |\n    ./apply.sh -var a=b -var \\\n      \"NAME=$X\"",
        "{ run: make, env: { TF_CLI_ARGS: -var=NAME=x } }",
        indoc! {r#"
            uses: dflook/terraform-apply@v2
              with:
                path: a
                variables: |
                  a = 1
                  NAME = "x""#},
        "{ uses: acme/apply@v1, with: { arg-var: 'a=b,NAME=x' } }",
        r#"{ uses: acme/apply@v1, with: { tf_vars: '{"NAME": 1}' } }"#,
    ] {
        for files in ["", "#- a/terraform.tfvars\nn = \"files\"\n"] {
            assert!(!is_n_known(&steps.replace("NAME", "n"), files), "{steps}");
            assert!(
                is_n_known(&steps.replace("NAME", "other"), files),
                "{steps}"
            );
        }
    }
}

#[test]
fn makefile_makes_the_variables_that_it_exports_unknown_if_the_workflow_runs_make() {
    let makefile = "#- Makefile\nexport TF_VAR_n := $(shell cat NAME)\n";
    assert!(!is_n_known("run: make apply", makefile));
    assert!(is_n_known("run: make apply", &makefile.replace("_n", "_m")));
    assert!(is_n_known("run: ./apply.sh", makefile));
    let script = format!("{makefile}#- apply.sh\nmake apply\n");
    assert!(!is_n_known("run: ./apply.sh", &script));
}

#[test]
fn variable_named_only_in_a_comment_stays_known() {
    for steps in [
        "run: ./apply.sh # -var n=x TF_VAR_n",
        "run: |\n    # TF_VAR_n=x -var-file=x.json\n    tofu -chdir=a apply",
        "run: echo # >> $GITHUB_ENV > a/x.auto.tfvars\n- run: tofu -chdir=a apply",
        "uses: acme/apply@v1\n  with:\n    variables: |\n      a = 1 # n = 2",
    ] {
        assert!(is_n_known(steps, "#- apply.sh\n# -var n=x\n"), "{steps}");
    }
    // A quoted `#` doesn't start a comment.
    assert!(!is_n_known(
        "run: |\n    ./apply.sh -var 'a=b #' -var n=x",
        ""
    ));
}

#[test]
fn var_option_with_a_computed_name_or_an_unreadable_var_file_makes_all_variables_unknown() {
    for steps in [
        r#"run: ./apply.sh -var "$key=$value""#,
        "run: ./apply.sh -var-file=values.json",
        "{ uses: acme/apply@v1, with: { variables: '${{ inputs.all }}' } }",
        "{ uses: acme/apply@v1, with: { var_file: '${{ inputs.file }}' } }",
    ] {
        assert!(!is_n_known(steps, ""), "{steps}");
        // Once another step certainly applies `a`, this step is assumed to be for another stack.
        // The script is added as an empty file, because a missing one might set anything.
        let with_plain_apply = format!("{steps}\n- run: tofu -chdir=a apply");
        assert!(is_n_known(&with_plain_apply, "#- apply.sh\n"), "{steps}");
    }
    // `--env-var` isn't Terraform's `-var`.
    assert!(is_n_known("run: deploy --env-var n=x", ""));
}

#[test]
fn tf_var_exported_by_a_job_affects_only_the_stacks_that_it_may_apply() {
    // The job first exports an unknown `TF_VAR_n`, and then runs `step`.
    let is_known = |step: &str| {
        let steps = format!("run: echo \"TF_VAR_n=$STAGE\" >> $GITHUB_ENV\n- {step}");
        is_n_known(&steps, "#- c.sh\ntofu -chdir=c apply\n")
    };
    // These steps only run Terraform in `c`, so they don't affect stack `a`.
    let elsewhere = "{ run: terraform apply, working-directory: c }";
    for step in [
        elsewhere,
        "run: cd c && tofu plan",
        "run: tofu -chdir=c/$PART $ACTION",
    ] {
        assert!(is_known(step), "{step}");
    }
    // With no recognizable Terraform command, the variable must be meant for an unknown wrapper.
    assert!(!is_known("run: ship"));
    for step in [
        // Each of these may run Terraform in `a`.
        "run: tofu -chdir=$PART $ACTION",
        "run: cd a && terragrunt apply",
        "run: cd c && terragrunt run --all apply",
        "run: timeout 5m tofu -chdir=a apply",
        // Scripts aren't interpreted, so we can't tell that this one only applies `c`.
        "run: ./c.sh",
        "run: ./missing.sh",
        "run: make",
        "uses: acme/terraform@v1",
    ] {
        assert!(!is_known(&format!("{elsewhere}\n- {step}")), "{step}");
    }
}

#[test]
fn workflow_env_applies_to_every_job_but_job_env_only_to_its_own() {
    // The arguments are the `env` of the workflow, of a job that only applies stack `c`, and of a
    // job that may apply any stack.
    let is_known = |[workflow_env, c_env, any_env]: [&str; 3]| {
        let workflow = formatdoc! {"
            #- .github/workflows/two.yml
            jobs:
              c:
                steps: [{{ run: tofu -chdir=c apply }}]
                env: {c_env}
              any:
                steps: [{{ run: make }}]
                env: {any_env}
            env: {workflow_env}
        "};
        // `date` is a harmless step for the main workflow. The jobs under test are in `two.yml`.
        is_n_known("run: date", &workflow)
    };
    assert!(is_known(["{}", "{ TF_VAR_n: x }", "{}"]));
    assert!(!is_known(["{}", "{}", "{ TF_VAR_n: x }"]));
    assert!(!is_known(["{ TF_VAR_n: x }", "{}", "{}"]));
    // Through a YAML alias, the second job receives the first one's `env`.
    assert!(!is_known(["{}", "&all { TF_VAR_n: x }", "*all"]));
}
