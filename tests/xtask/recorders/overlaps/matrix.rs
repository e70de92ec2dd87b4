//! Records a plan for each cloud in which resources overlap through modules, `for_each` and data
//! sources.

use gantrycd_support::packed;
use gantrycd_support::programs::Tool;

use crate::recorders::offline_plan::plan_offline;
use crate::tools::provider::cloud::Cloud;
use crate::tools::provider::overlaps::matrix::{Recording, write_workspace};
use crate::tools::provider::read_state;

/// Applies three stacks against moto, swaps `before.tf` for `after.tf` in stack `b`, and records
/// all three states and the plan for `b`.
pub fn record_the_plan_for_aws() {
    let (cloud, workspace) = (Cloud::start(Tool::Terraform), write_workspace("aws"));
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
    cloud.run(&workspace.path("b"), &["get"]);
    recording.insert("plan.json".into(), cloud.plan(&workspace.path("b"), &[]));
    record("aws", recording);
}

/// Records only the plan for `b`, offline, because we have no emulator for these clouds.
pub fn record_the_plans_for_azure_and_google() {
    for provider in ["azurerm", "google"] {
        let plan = plan_offline(&write_workspace(provider).path("b"), provider);
        record(provider, [("plan.json".into(), plan)].into());
    }
}

fn record(provider: &str, recording: Recording) {
    assert_eq!(recording["plan.json"]["errored"], false);
    packed::write_recording(&format!("matrix_{provider}"), &recording);
}
