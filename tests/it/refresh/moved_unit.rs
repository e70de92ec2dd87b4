//! Moving a Terragrunt unit changes where its state is stored, which `abandoned-state` reports.
//! This tests that following the finding's help text resolves it, using real Terragrunt and
//! OpenTofu.
//!
//! `AppliedUnits` provides the applied unit `live/app`. Its `root.hcl` derives the state's address
//! from the name of the unit's directory.

use gantrycd_support::organization::Outcome;
use gantrycd_support::terragrunt::AppliedUnits;
use gantrycd_support::{git, tools};

#[test]
#[ignore = "needs Terragrunt and OpenTofu"]
fn moved_terragrunt_unit_fails_check_until_its_state_is_migrated() {
    let units = AppliedUnits::create();
    let terragrunt =
        |unit: &str, arguments: &[&str]| tools::run(units.terragrunt(unit).args(arguments));
    let refresh_and_check = || {
        tools::run(units.gantrycd_ls("").args(["refresh", "--all"]));
        Outcome::new(
            units
                .gantrycd_ls("")
                .args(["check", "--since=HEAD", "live/web"]),
        )
    };
    // Keep only the `remote_state` block of `root.hcl`. The blocks above it print extra text, which
    // would end up in the output of `state pull`.
    let root = units.workspace.read("root.hcl");
    units
        .workspace
        .write("root.hcl", &root[root.find("remote_state").unwrap()..]);
    // Commit the units, and then move one.
    for arguments in [
        "init",
        "add --all",
        "commit --message=units",
        "mv live/app live/web",
    ] {
        git::run(units.workspace.root(), arguments);
    }
    let checked = refresh_and_check();
    let title = "The next apply of stack `live/web` creates its resources again";
    assert!(
        checked.code == 1 && checked.stdout.contains(title),
        "{checked:?}"
    );

    // Follow the help text: pull the state at the old path, and push it at the new one. The pulled
    // state is kept in `.git`, where it doesn't show up as a change.
    git::run(units.workspace.root(), "mv live/web live/app");
    terragrunt("live/app", &["init", "-reconfigure"]);
    units
        .workspace
        .write(".git/pulled", terragrunt("live/app", &["state", "pull"]));
    git::run(units.workspace.root(), "mv live/app live/web");
    terragrunt("live/web", &["init", "-reconfigure"]);
    let pulled = units.workspace.path(".git/pulled");
    terragrunt("live/web", &["state", "push", pulled.to_str().unwrap()]);

    // With `-detailed-exitcode`, `plan` only succeeds if there is nothing to create or change.
    terragrunt("live/web", &["plan", "-detailed-exitcode"]);
    let checked = refresh_and_check();
    assert_eq!(checked.code, 0, "{checked:?}");
}
