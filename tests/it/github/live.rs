//! A manual test against the real GitHub, whose scenario also runs against the fake.
//! `CONTRIBUTING.md` explains how to run it.

use std::time::Duration;

use indoc::indoc;

use crate::github::*;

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
    let repository = std::env::var("GANTRYCD_LIVE_REPOSITORY").expect("OWNER/NAME of a sandbox");
    create_change_and_delete(
        &[("GITHUB_REPOSITORY", &repository)],
        Duration::from_secs(2),
    );
}

#[test]
fn settings_are_created_changed_and_deleted_on_the_fake() {
    create_change_and_delete(&Sandbox::new(HCL, "").environment(), Duration::ZERO);
}

#[test]
#[should_panic = "the repository has settings"]
fn live_test_refuses_a_repository_that_already_has_settings() {
    create_change_and_delete(&Sandbox::documented().environment(), Duration::ZERO);
}

/// Applies three versions of the settings, and asserts that each is exported unchanged.
/// `environment` selects the server and repository, and `read_delay` gives writes time to become
/// visible.
fn create_change_and_delete(environment: &[(&str, &str)], read_delay: Duration) {
    let checkout = Example::empty();
    checkout.write(".git/HEAD", "");
    let run = |arguments: &str| {
        let mut command = Command::new(BINARY);
        command
            .args(arguments.split(' '))
            .envs(environment.to_vec());
        gantrycd_support::tools::run(command.current_dir(checkout.root()))
    };
    assert_eq!(run("github export"), "", "the repository has settings");
    let changed = CREATED
        .replace("main", "trunk")
        .replace("timer: 1", "timer: 2");
    for (file, exported) in [
        (CREATED, CREATED),
        (&changed, &changed),
        ("environments: []\nvariables: []", ""),
    ] {
        checkout.write(YAML, file);
        run("github apply --yes --prune");
        std::thread::sleep(read_delay);
        run("github plan --prune --detailed-exitcode");
        assert_eq!(run("github export --format yaml"), exported);
    }
}
