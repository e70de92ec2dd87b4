//! A manual test that creates, changes and deletes settings on the real GitHub. `CONTRIBUTING.md`
//! explains how to run it. The same scenario also runs against the fake, so that it keeps working.

use std::time::Duration;

use indoc::indoc;

use crate::github::*;

/// The first version of the settings, written exactly as `export` prints it. The slash, the space
/// and the `${{ }}` exercise escaping.
const CREATED: &str = indoc! {r#"
    environments:
      - name: "live test/1"
        wait_timer: 1
        can_admins_bypass: false
        deployment_branch_policy: { branches: [main], tags: ["v*"] }
        variables:
          - { name: REALM, value: main }
    variables:
      - { name: TEMPLATE, value: "${{ main }}" }
"#};

#[test]
#[ignore = "manual: changes the repository in GANTRYCD_LIVE_REPOSITORY"]
fn settings_are_created_changed_and_deleted_on_github() {
    let repository = std::env::var("GANTRYCD_LIVE_REPOSITORY")
        .expect("set GANTRYCD_LIVE_REPOSITORY to the OWNER/NAME of a disposable repository");
    create_change_and_delete(
        &[("GITHUB_REPOSITORY", &repository)],
        Duration::from_secs(2),
    );
}

#[test]
fn settings_are_created_changed_and_deleted_on_the_fake() {
    // A `Sandbox` starts a fake GitHub, and `environment` returns the variables that point at it.
    create_change_and_delete(&Sandbox::new(HCL, "").environment(), Duration::ZERO);
}

#[test]
#[should_panic = "the repository has settings"]
fn live_test_refuses_a_repository_that_already_has_settings() {
    // This fake repository already has environments and variables.
    create_change_and_delete(&Sandbox::documented().environment(), Duration::ZERO);
}

/// Applies three versions of the settings, and asserts that `export` reads each one back.
/// `env_vars` select the server and repository, and `read_delay` gives writes time to become
/// visible.
fn create_change_and_delete(env_vars: &[(&str, &str)], read_delay: Duration) {
    let checkout = Example::empty();
    checkout.write(".git/HEAD", "");
    // Returns the standard output, and panics if the command fails.
    let run = |arguments: &str| {
        let mut command = Command::new(BINARY);
        command.args(arguments.split(' ')).envs(env_vars.to_vec());
        gantrycd_support::tools::run(command.current_dir(checkout.root()))
    };
    // The scenario prunes everything, so it must not run on a repository that is in use.
    assert_eq!(run("github export"), "", "the repository has settings");
    // The second version changes the branch pattern, both variables' values and the wait timer.
    let changed = CREATED
        .replace("main", "trunk")
        .replace("timer: 1", "timer: 2");
    // The third version deletes everything, so its export is empty.
    for (file, exported) in [
        (CREATED, CREATED),
        (&changed, &changed),
        ("environments: []\nvariables: []", ""),
    ] {
        checkout.write(YAML, file);
        run("github apply --yes --prune");
        std::thread::sleep(read_delay);
        // This only exits with 0 if no changes are pending.
        run("github plan --prune --detailed-exitcode");
        assert_eq!(run("github export --format yaml"), exported);
    }
}
