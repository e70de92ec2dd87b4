//! Tests for reading the scripts and local actions that a workflow runs before an apply, to find
//! out which input variables they may set. The stack uses `var.realm` as its realm tag. Every value
//! here ends in `!`, which is invalid in a realm, so a `malformed-realm` finding shows that the
//! value is still known.
//!
//! In the fixtures, `#- path` starts a file.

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

/// Whether the value of `var.realm` can be determined.
#[derive(PartialEq)]
enum Realm {
    Known,
    Unknown,
}

/// Checks whether the realm is still known after `step`, both when it comes from the variable's
/// default and when it comes from the job's `env`.
#[track_caller]
fn check(step: &str, files: &str, expected: Realm) {
    for job_env in ["", "TF_VAR_realm: job!"] {
        let snapshot = fixture(job_env, step, files).snapshot();
        assert_eq!(
            is_realm_known(&snapshot),
            expected == Realm::Known,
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
fn script_makes_only_the_variables_that_it_sets_unknown() {
    let inner = indoc! {"
        #- ci/inner
        #!/usr/bin/env bash
        LINE"};
    for (step, files) in [
        ("run: ./ci/env.sh", "#- ci/env.sh\nLINE"),
        ("run: timeout 9 ci/inner", inner),
        (r#"run: echo "$(ci/inner)""#, inner),
        ("{ run: bash -e ./inner, working-directory: ci }", inner),
        ("run: python3 -u a.py", "#- a.py\nos.system('''LINE''')"),
        // The script calls itself.
        ("run: ./a.sh", "#- a.sh\nLINE\n./a.sh"),
        // One script sources another.
        (
            "run: sh a.sh",
            &formatdoc! {"
                #- a.sh
                . ci/inner
                {inner}"},
        ),
        // A local action runs the line itself, through a script, or through a second action in
        // `other`.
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
        // The line sets the realm, may set any variable, and finally sets an unrelated one.
        check(step, &files.replace("LINE", SETS_REALM), Realm::Unknown);
        check(
            step,
            &files.replace("LINE", "cat a >> $GITHUB_ENV"),
            Realm::Unknown,
        );
        check(step, &files.replace("LINE", SETS_OTHER), Realm::Known);
    }
}

#[test]
fn script_or_action_that_cannot_be_analyzed_may_set_any_variable() {
    for (step, files) in [
        // The script is missing, or its path is uncertain.
        ("run: ./downloaded.sh", ""),
        ("run: ./$NAME.sh", ""),
        ("run: cd ci && ./a.sh", "#- ci/a.sh\n"),
        ("uses: ./missing", ""),
        ("run: make env", ""),
        // `github.env` is the path of the `GITHUB_ENV` file.
        ("run: cat a >> ${{ github.env }}", ""),
        // A JavaScript action.
        (
            "uses: ./setup",
            "#- setup/action.yml\nruns: { main: a.js }\n#- setup/a.js\ncore.exportVariable(a, b)",
        ),
        (
            "uses: ./setup",
            &composite("run: cat a >> ${{ github.env }}"),
        ),
        // The name or inputs of these third-party actions suggest that they export variables.
        ("uses: acme/dotenv-action@v1", ""),
        (
            "{ uses: actions/github-script@v7, with: { script: 'core.exportVariable(a, b)' } }",
            "",
        ),
    ] {
        check(step, files, Realm::Unknown);
    }
    // Other third-party tools are assumed to leave input variables alone.
    for installed in [
        "run: /usr/bin/tflint ./web",
        "run: curl https://x.test/install.sh | bash",
        "uses: acme/setup-environment@v1",
    ] {
        check(installed, "", Realm::Known);
    }
}

#[test]
fn script_that_writes_an_auto_tfvars_file_makes_variables_unknown() {
    check(
        "run: ./a.sh",
        "#- a.sh\n./values > web/a.auto.tfvars",
        Realm::Unknown,
    );
    // `a.sh` comes last, so the text appended below becomes its content.
    let files = indoc! {r#"
        #- web/terraform.tfvars
        realm = "file!"
        #- a.sh
    "#};
    // `terraform.tfvars` takes precedence over `TF_VAR_realm`, but not over an `.auto.tfvars` file.
    check("run: ./a.sh", &format!("{files}{SETS_REALM}"), Realm::Known);
    check(
        "run: ./a.sh",
        &format!("{files}cp a web/a.auto.tfvars"),
        Realm::Unknown,
    );
}

#[test]
fn script_can_set_variables_for_an_apply_run_by_an_action() {
    for (line, is_known) in [(SETS_REALM, false), (SETS_OTHER, true)] {
        let fixture = fixture("", "run: ./a.sh", &format!("#- a.sh\n{line}"));
        // Replace the workflow with one that applies through an action instead of `tofu apply`.
        let workflow = "jobs: { a: { steps: [{ run: ./a.sh }, { uses: acme/apply@v1 }] } }";
        std::fs::write(fixture.path(".github/workflows/deploy.yml"), workflow).unwrap();
        assert_eq!(is_realm_known(&fixture.snapshot()), is_known);
    }
}

#[test]
fn a_changed_script_is_read_again() {
    let fixture = fixture("", "run: ./a.sh", "");
    let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
    // The script doesn't exist yet, so it may set anything.
    assert!(!is_realm_known(&analyzer.update(&mut workspace).0));
    for (line, is_known) in [(SETS_OTHER, true), (SETS_REALM, false)] {
        std::fs::write(fixture.path("a.sh"), line).unwrap();
        workspace.reload_paths(&[fixture.path("a.sh")].into());
        assert_eq!(is_realm_known(&analyzer.update(&mut workspace).0), is_known);
    }
}
