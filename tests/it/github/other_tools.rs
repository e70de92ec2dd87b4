//! Tests for repositories whose `.github/settings.yml` was written for another tool, such as
//! Probot.

use indoc::indoc;

use crate::github::*;

const PROBOT: &str = indoc! {"
    environments:
      - name: live
        reviewers: [{ id: 7, type: Team }]
        deployment_branch_policy: { custom_branches: [main] }
      - name: test
        deployment_branch_policy: { protected_branches: true }
"};

/// Runs `gantrycd-ls check` in the sandbox's checkout.
fn run_check(sandbox: &Sandbox) -> Run {
    sandbox.checkout.write("a/main.tf", "");
    let mut command = Command::new(BINARY);
    command.arg("check").env("GANTRYCD_LS_NO_CACHE", "1");
    sandbox.run_command(command.current_dir(sandbox.checkout.root()))
}

#[test]
fn check_ignores_a_settings_file_for_another_tool_but_plan_rejects_it() {
    for settings in [
        PROBOT,
        "environments: [{ name: a, reviewers: [{ id: 7, type: User }] }]",
        "environments: [{ name: a, deployment_branch_policy: { protected_branches: true } }]",
        "_extends: .github\nenvironments: [{ name: a }]",
        "validator: { pattern: x }",
        "extends: base",
        "unknown: !tag 1",
        "labels: [",
    ] {
        let sandbox = Sandbox::new(YAML, settings);
        let checked = run_check(&sandbox);
        assert_eq!(checked.code, 0, "{settings}: {checked:?}");
        let planned = sandbox.run("plan");
        assert_eq!((planned.code, planned.requests.len()), (2, 0), "{settings}");
    }
}

#[test]
fn check_finds_mistakes_next_to_the_sections_of_other_tools() {
    for settings in [
        "labels: []\nenvironments: [{ name: a, wait_timr: 1 }]",
        "environments: []\nvarables: []",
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
    sandbox.checkout.write(YAML, "variables: []");
    sandbox.run("plan").assert_fails(2, "two settings files");
}
