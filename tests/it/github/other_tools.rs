//! Tests for a `.github/settings.yml` that was written for another tool, such as Probot, which uses
//! the same file name as gantrycd-ls but a different schema.
//!
//! A `Sandbox` is a checkout with a settings file, plus the fake GitHub that hosts its repository.
//! `sandbox.run("plan")` runs `gantrycd-ls github plan`.

use indoc::indoc;

use crate::github::*;

/// Settings for Probot, whose `id`, `type`, `custom_branches` and `protected_branches` we don't
/// accept.
const PROBOT: &str = indoc! {"
    environments:
      - name: live
        reviewers: [{ id: 7, type: Team }]
        deployment_branch_policy: { custom_branches: [main] }
      - name: test
        deployment_branch_policy: { protected_branches: true }
"};

/// Adds an empty Terraform file to the checkout, and runs `gantrycd-ls check` there.
fn run_check(sandbox: &Sandbox) -> Run {
    sandbox.checkout.write("a/main.tf", "");
    let mut command = Command::new(BINARY);
    command.arg("check").env("GANTRYCD_LS_NO_CACHE", "1");
    sandbox.run_command(command.current_dir(sandbox.checkout.root()))
}

#[test]
fn check_ignores_a_settings_file_for_another_tool_but_plan_rejects_it() {
    for settings in [
        // These use keys that only other tools accept.
        PROBOT,
        "environments: [{ name: a, reviewers: [{ id: 7, type: User }] }]",
        "environments: [{ name: a, deployment_branch_policy: { protected_branches: true } }]",
        "_extends: .github\nenvironments: [{ name: a }]",
        // These have neither `variables` nor `environments`, so even invalid YAML is ignored.
        "validator: { pattern: x }",
        "extends: base",
        "unknown: !tag 1",
        "labels: [",
    ] {
        let sandbox = Sandbox::new(YAML, settings);
        let checked = run_check(&sandbox);
        assert_eq!(checked.code, 0, "{settings}: {checked:?}");
        // `plan` exits with an error before it contacts GitHub.
        let planned = sandbox.run("plan");
        assert_eq!((planned.code, planned.requests.len()), (2, 0), "{settings}");
    }
}

#[test]
fn check_reports_mistakes_in_a_settings_file_that_declares_environments_or_variables() {
    for settings in [
        // `wait_timer` is misspelled.
        "labels: []\nenvironments: [{ name: a, wait_timr: 1 }]",
        // `variables` is misspelled.
        "environments: []\nvarables: []",
        // A syntax error comes before one of our sections.
        "labels: ]\nvariables: []",
    ] {
        assert_eq!(
            run_check(&Sandbox::new(YAML, settings)).code,
            1,
            "{settings}"
        );
    }
}

#[test]
fn hcl_settings_can_coexist_with_a_yaml_file_for_another_tool() {
    let sandbox = Sandbox::new(HCL, r#"variables = [{ name = "A", value = 1 }]"#);
    for settings in [PROBOT, "labels: []\n---\n"] {
        sandbox.checkout.write(YAML, settings);
        assert_eq!(run_check(&sandbox).code, 0);
        sandbox.succeed("apply --yes");
    }
    assert_eq!(sandbox.repository().variables, variables("A=1"));
    // Once the YAML file has one of our sections, it is unclear which file to use.
    sandbox.checkout.write(YAML, "variables: []");
    sandbox.run("plan").assert_fails(2, "two settings files");
}
