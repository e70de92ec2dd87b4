//! Tests that names and values from GitHub that contain special characters are escaped in plans and
//! exports. `AWKWARD_NAMES` contains line breaks, Markdown and CI workflow commands, and a
//! `Sandbox` pairs a settings file with a fake GitHub.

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
        // No name may start a new line or be read as a workflow command.
        assert_names_stay_text(&(run.out + &run.err));
    }
}

#[test]
fn exported_value_with_special_characters_round_trips() {
    let sandbox = Sandbox::new(HCL, "");
    let value = AWKWARD_NAMES.concat();
    sandbox.repository().variables.insert("A".into(), value);
    sandbox.checkout.write(HCL, &sandbox.run("export").out);
    // Exit code 0 means that the exported file matches GitHub exactly.
    let plan = sandbox.run("plan --detailed-exitcode");
    assert_eq!(plan.code, 0, "{plan:?}");
}
