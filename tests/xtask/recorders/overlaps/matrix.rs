//! Records real plans for the fixtures in `tests/real/tools/provider/overlaps/matrix`, one per
//! cloud.
//!
//! In each fixture, the next apply of stack `b` conflicts with other stacks over a shared setting,
//! list or parent object, through modules, `for_each` and data sources. A test checks that
//! gantrycd-ls finds these overlaps both with and without the recorded plan.

use gantrycd_support::packed;
use gantrycd_support::programs::Tool;

use crate::recorders::offline_plan::plan_offline;
use crate::tools::provider::cloud::Cloud;
use crate::tools::provider::overlaps::matrix::{Recording, write_workspace};
use crate::tools::provider::read_state;

/// Applies three stacks against the AWS emulator, edits `b`, and records all three states and the
/// plan for `b`.
pub fn record_the_plan_for_aws() {
    let (cloud, workspace) = (Cloud::start(Tool::Terraform), write_workspace("aws"));
    // The fixture contains both versions of `b`, as `before.tf` and `after.tf`. Set the second
    // aside until the stacks are applied.
    let edit = workspace.read("b/after.tf");
    workspace.remove("b/after.tf");
    let mut recording = Recording::new();
    for stack in ["a", "b", "c"] {
        cloud.apply(&workspace.path(stack));
        recording.insert(
            format!("{stack}/terraform.tfstate"),
            read_state(&workspace, stack),
        );
    }
    workspace.remove("b/before.tf");
    workspace.write("b/after.tf", edit);
    // Run `terraform get` to install the modules that `after.tf` calls.
    cloud.run(&workspace.path("b"), &["get"]);
    recording.insert("plan.json".into(), cloud.plan(&workspace.path("b"), &[]));
    save("aws", recording);
}

/// Records only the plan for `b`, offline, because we have no emulator to apply these clouds'
/// stacks against.
pub fn record_the_plans_for_azure_and_google() {
    for provider in ["azurerm", "google"] {
        let plan = plan_offline(&write_workspace(provider).path("b"), provider);
        save(provider, [("plan.json".into(), plan)].into());
    }
}

/// Writes a cloud's recording, which maps file names to their JSON. Panics if the plan failed.
fn save(provider: &str, recording: Recording) {
    assert_eq!(recording["plan.json"]["errored"], false);
    packed::write_recording(&format!("matrix_{provider}"), &recording);
}
