//! Tests for detecting variables that a workflow may set in ways that we can't follow. Stack `a`
//! names a bucket after `var.n`, whose default matches a bucket in stack `b`. The duplicate is only
//! reported while the value of `n` is known, that is, if the workflow can't have changed it.

use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

/// Whether the duplicate is reported for a job with these `steps`. The first step has no leading
/// dash, and `files` is appended to the fixture.
fn has_duplicate(steps: &str, files: &str) -> bool {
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
            assert!(
                !has_duplicate(&steps.replace("NAME", "n"), files),
                "{steps}"
            );
            assert!(
                has_duplicate(&steps.replace("NAME", "other"), files),
                "{steps}"
            );
        }
    }
}

#[test]
fn variable_named_only_in_a_comment_stays_known() {
    for steps in [
        "run: ./apply.sh # -var n=x TF_VAR_n",
        "run: |\n    # TF_VAR_n=x -var-file=x.json\n    tofu -chdir=a apply",
        "run: echo # >> $GITHUB_ENV > a/x.auto.tfvars\n- run: tofu -chdir=a apply",
        "uses: acme/apply@v1\n  with:\n    variables: |\n      a = 1 # n = 2",
    ] {
        assert!(has_duplicate(steps, "#- apply.sh\n# -var n=x\n"), "{steps}");
    }
    assert!(!has_duplicate(
        "run: |\n    ./apply.sh -var 'a=b #' -var n=x",
        ""
    ));
}

#[test]
fn computed_names_and_unknown_files_may_set_any_variable() {
    for steps in [
        r#"run: ./apply.sh -var "$key=$value""#,
        "run: ./apply.sh -var-file=values.json",
        "{ uses: acme/apply@v1, with: { variables: '${{ inputs.all }}' } }",
        "{ uses: acme/apply@v1, with: { var_file: '${{ inputs.file }}' } }",
    ] {
        assert!(!has_duplicate(steps, ""), "{steps}");
        let followed = format!("{steps}\n- run: tofu -chdir=a apply");
        assert!(has_duplicate(&followed, "#- apply.sh\n"), "{steps}");
    }
    assert!(has_duplicate("run: deploy --env-var n=x", ""));
}

#[test]
fn job_affects_only_the_directories_where_it_may_run_terraform() {
    let is_known = |step: &str| {
        let steps = format!("run: echo \"TF_VAR_n=$STAGE\" >> $GITHUB_ENV\n- {step}");
        has_duplicate(&steps, "#- c.sh\ntofu -chdir=c apply\n")
    };
    let elsewhere = "{ run: terraform apply, working-directory: c }";
    for step in [
        elsewhere,
        "run: cd c && terragrunt apply",
        "run: tofu -chdir=c/$PART $ACTION",
        "run: ./c.sh",
    ] {
        assert!(is_known(step), "{step}");
    }
    assert!(!is_known("run: ship"));
    for step in [
        "run: tofu -chdir=$PART $ACTION",
        "run: cd a && terragrunt apply",
        "run: cd c && terragrunt run --all apply",
        "run: timeout 5m tofu -chdir=a apply",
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
    let is_known = |[shared, first, second]: [&str; 3]| {
        let workflow = formatdoc! {"
            #- .github/workflows/two.yml
            jobs:
              c:
                steps: [{{ run: tofu -chdir=c apply }}]
                env: {first}
              any:
                steps: [{{ run: make }}]
                env: {second}
            env: {shared}
        "};
        has_duplicate("run: date", &workflow)
    };
    assert!(is_known(["{}", "{ TF_VAR_n: x }", "{}"]));
    assert!(!is_known(["{}", "{}", "{ TF_VAR_n: x }"]));
    assert!(!is_known(["{ TF_VAR_n: x }", "{}", "{}"]));
    assert!(!is_known(["{}", "&all { TF_VAR_n: x }", "*all"]));
}
