//! Tests that names and values from GitHub that contain special characters are escaped in plans and
//! exports.

use gantrycd_support::names::{AWKWARD_NAMES, assert_names_stay_text};

use crate::github::{HCL, Sandbox};

#[test]
fn special_characters_are_escaped_in_plans_and_exports() {
    let sandbox = Sandbox::new(HCL, "environments = []\nvariables = []\n");
    let text = AWKWARD_NAMES.concat();
    let mut repository = sandbox.repository();
    repository.variables.insert("A".into(), text.clone());
    repository.environment(&text);
    drop(repository);
    for command in [
        "plan --prune",
        "plan --prune --format json",
        "export",
        "export --format yaml",
        "apply --prune --yes --format json",
    ] {
        let run = sandbox.run(command);
        // This word is part of the awkward names, so it shows that they were printed.
        assert!(run.out.contains("BREAK"), "{run:?}");
        assert_names_stay_text(&(run.out + &run.err));
    }
}

#[test]
fn exported_value_with_special_characters_round_trips() {
    let sandbox = Sandbox::new(HCL, "");
    let value = AWKWARD_NAMES.concat();
    sandbox.repository().variables.insert("A".into(), value);
    sandbox.checkout.write(HCL, &sandbox.run("export").out);
    let plan = sandbox.run("plan --detailed-exitcode");
    assert_eq!(plan.code, 0, "{plan:?}");
}
