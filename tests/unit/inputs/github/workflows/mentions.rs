//! Tests for detecting variables that a workflow may set in ways that we can't follow.

use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

/// Whether the stack `a` certainly creates the bucket of another stack.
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
fn a_call_that_is_not_followed_may_set_the_variables_that_it_names() {
    for steps in [
        "run: terraform -chdir=a ${{ inputs.action }} -var NAME=x",
        "{ uses: actions/checkout@v5, with: { path: src } }\n- run: tofu -chdir=src/a apply -var \
         NAME=x",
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
fn a_comment_sets_no_variable() {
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
fn a_job_concerns_only_the_directories_in_which_it_may_run_terraform() {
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
fn jobs_share_only_the_inputs_of_their_workflow() {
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
