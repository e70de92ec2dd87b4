use gantrycd_analysis::{Analyzer, Snapshot};
use gantrycd_checks as checks;
use gantrycd_inputs::settings::Settings;
use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

const SETS_REALM: &str = r#"echo "TF_VAR_realm=live" >> "$GITHUB_ENV""#;
const SETS_OTHER: &str = r#"echo "IMAGE=1" >> "$GITHUB_ENV""#;

/// A job with one step before the apply. The realm is malformed unless that step replaces it.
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

fn has_finding(snapshot: &Snapshot) -> bool {
    let findings = checks::run(snapshot, &Settings::default());
    findings.iter().any(|it| it.code == "malformed-realm")
}

/// Checks a default, and an entry of the job.
#[track_caller]
fn check(step: &str, files: &str, is_known: bool) {
    for job_env in ["", "TF_VAR_realm: job!"] {
        let snapshot = fixture(job_env, step, files).snapshot();
        assert_eq!(has_finding(&snapshot), is_known, "{job_env} {step} {files}");
    }
}

fn composite(step: &str) -> String {
    formatdoc! {"
        #- setup/action.yml
        runs:
          using: composite
          steps:
            - {step}
    "}
}

#[test]
fn a_shell_script_hides_only_the_variables_that_it_sets() {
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
fn code_that_is_not_read_may_set_any_variable() {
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
    for installed in [
        "run: /usr/bin/tflint ./web",
        "run: curl https://x.test/install.sh | bash",
        "uses: acme/setup-environment@v1",
    ] {
        check(installed, "", true);
    }
}

#[test]
fn a_script_can_generate_a_variables_file() {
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
fn a_script_counts_if_an_action_applies_the_stack() {
    for (line, is_known) in [(SETS_REALM, false), (SETS_OTHER, true)] {
        let fixture = fixture("", "run: ./a.sh", &format!("#- a.sh\n{line}"));
        let workflow = "jobs: { a: { steps: [{ run: ./a.sh }, { uses: acme/apply@v1 }] } }";
        std::fs::write(fixture.path(".github/workflows/deploy.yml"), workflow).unwrap();
        assert_eq!(has_finding(&fixture.snapshot()), is_known);
    }
}

#[test]
fn a_changed_script_is_read_again() {
    let fixture = fixture("", "run: ./a.sh", "");
    let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
    assert!(!has_finding(&analyzer.update(&mut workspace).0));
    for (line, is_known) in [(SETS_OTHER, true), (SETS_REALM, false)] {
        std::fs::write(fixture.path("a.sh"), line).unwrap();
        workspace.reload_paths(&[fixture.path("a.sh")].into());
        assert_eq!(has_finding(&analyzer.update(&mut workspace).0), is_known);
    }
}
