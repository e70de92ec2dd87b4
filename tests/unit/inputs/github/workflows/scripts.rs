//! Tests for reading the scripts and local actions that a workflow runs before an apply, to find
//! out which input variables they may set. The stack's `var.realm` starts out invalid, so a
//! `malformed-realm` finding shows that its value is still known.

use gantrycd_analysis::{Analyzer, Snapshot};
use gantrycd_checks as checks;
use gantrycd_inputs::settings::Settings;
use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

const SETS_REALM: &str = r#"echo "TF_VAR_realm=live" >> "$GITHUB_ENV""#;
const SETS_OTHER: &str = r#"echo "IMAGE=1" >> "$GITHUB_ENV""#;

/// Builds a workspace whose job runs `step` and then applies the stack. `job_env` is the job's
/// `env`, and `files` is appended to the fixture.
fn fixture(job_env: &str, step: &str, files: &str) -> Fixture {
    Fixture::new(&formatdoc! {r#"
        #- .github/workflows/deploy.yml
        jobs:
          deploy:
            env: {{ {job_env} }}
            steps:
              - {step}
              - run: tofu -chdir=web apply
        #- web/main.tf
        variable "realm" {{ default = "default!" }}
        provider "aws" {{
          default_tags {{
            tags = {{ "gantrycd:resource-identity-realm" = var.realm }}
          }}
        }}
        #- web/terraform.tfstate
        aws_vpc.a
        {files}
    "#})
}

fn is_realm_known(snapshot: &Snapshot) -> bool {
    let findings = checks::run(snapshot, &Settings::default());
    findings.iter().any(|it| it.code == "malformed-realm")
}

/// Checks whether the realm is still known after `step`, both when it comes from the variable's
/// default and when it comes from the job's `env`.
#[track_caller]
fn check(step: &str, files: &str, is_known: bool) {
    for job_env in ["", "TF_VAR_realm: job!"] {
        let snapshot = fixture(job_env, step, files).snapshot();
        assert_eq!(
            is_realm_known(&snapshot),
            is_known,
            "{job_env} {step} {files}"
        );
    }
}

/// Returns the fixture text for a composite action in `setup` with a single step.
fn composite(step: &str) -> String {
    formatdoc! {"
        #- setup/action.yml
        runs:
          using: composite
          steps:
            - {step}
    "}
}

/// Each case is a step and the files that it runs, in which `LINE` stands for the line under test.
#[test]
fn shell_script_makes_only_the_variables_that_it_sets_unknown() {
    let inner = indoc! {"
        #- ci/inner
        #!/usr/bin/env bash
        LINE"};
    for (step, files) in [
        ("run: ./ci/env.sh", "#- ci/env.sh\nLINE"),
        ("run: timeout 9 ci/inner", inner),
        (r#"run: echo "$(ci/inner)""#, inner),
        ("{ run: bash -e inner, working-directory: ci }", inner),
        (
            "run: sh a.sh",
            &formatdoc! {"
                #- a.sh
                . ci/inner
                {inner}"},
        ),
        ("uses: ./setup", &composite("run: LINE")),
        (
            "uses: ./setup",
            &(composite("run: ${{ github.action_path }}/a.sh") + "#- setup/a.sh\nLINE"),
        ),
        (
            "uses: ./setup/",
            &(composite("uses: ./other") + &composite("run: LINE").replace("setup", "other")),
        ),
    ] {
        check(step, &files.replace("LINE", SETS_REALM), false);
        check(step, &files.replace("LINE", "cat a >> $GITHUB_ENV"), false);
        check(step, &files.replace("LINE", SETS_OTHER), true);
    }
}

#[test]
fn script_or_action_that_cannot_be_analyzed_may_set_any_variable() {
    for (step, files) in [
        ("run: ./downloaded.sh", ""),
        ("run: ./$NAME.sh", ""),
        ("run: cd ci && ./a.sh", "#- a.sh\n"),
        ("run: ./a.sh", "#- a.sh\n./a.sh"),
        ("run: python3 -u a.py", "#- a.py\nimport helper"),
        ("run: ./a", "#- a\n#!/usr/bin/env node"),
        ("run: make env", ""),
        ("run: cat a >> ${{ github.env }}", ""),
        ("uses: ./setup", "#- setup/action.yml\nruns: { main: a.js }"),
        (
            "uses: ./setup",
            &composite("run: cat a >> ${{ github.env }}"),
        ),
        ("uses: acme/dotenv-action@v1", ""),
        (
            "{ uses: actions/github-script@v7, with: { script: 'core.exportVariable(a, b)' } }",
            "",
        ),
    ] {
        check(step, files, false);
    }
    // Third-party tools are assumed to leave input variables alone.
    for installed in [
        "run: /usr/bin/tflint ./web",
        "run: curl https://x.test/install.sh | bash",
        "uses: acme/setup-environment@v1",
    ] {
        check(installed, "", true);
    }
}

#[test]
fn script_that_writes_an_auto_tfvars_file_makes_variables_unknown() {
    check(
        "run: ./a.sh",
        "#- a.sh\n./values > web/a.auto.tfvars",
        false,
    );
    let files = indoc! {r#"
        #- web/terraform.tfvars
        realm = "file!"
        #- a.sh
    "#};
    check("run: ./a.sh", &format!("{files}{SETS_REALM}"), true);
    check(
        "run: ./a.sh",
        &format!("{files}cp a web/a.auto.tfvars"),
        false,
    );
}

#[test]
fn script_can_set_variables_for_an_apply_run_by_an_action() {
    for (line, is_known) in [(SETS_REALM, false), (SETS_OTHER, true)] {
        let fixture = fixture("", "run: ./a.sh", &format!("#- a.sh\n{line}"));
        let workflow = "jobs: { a: { steps: [{ run: ./a.sh }, { uses: acme/apply@v1 }] } }";
        std::fs::write(fixture.path(".github/workflows/deploy.yml"), workflow).unwrap();
        assert_eq!(is_realm_known(&fixture.snapshot()), is_known);
    }
}

#[test]
fn a_changed_script_is_read_again() {
    let fixture = fixture("", "run: ./a.sh", "");
    let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
    assert!(!is_realm_known(&analyzer.update(&mut workspace).0));
    for (line, is_known) in [(SETS_OTHER, true), (SETS_REALM, false)] {
        std::fs::write(fixture.path("a.sh"), line).unwrap();
        workspace.reload_paths(&[fixture.path("a.sh")].into());
        assert_eq!(is_realm_known(&analyzer.update(&mut workspace).0), is_known);
    }
}
