//! Sets up two stacks, `a` and `b`, that manage the same objects in an emulated AWS account, and
//! observes how applying an edit to `b` affects `a`. Stack `a` also reads some of `b`'s objects
//! through the data sources in `a/readers.tf`.
//!
//! gantrycd-ls isn't involved: these observations are what its findings are later compared with.

use std::collections::BTreeSet;

use gantrycd_support::example::Example;
use gantrycd_support::programs::Tool;
use serde_json::Value as Json;

use crate::tools::provider::cloud::{Cloud, errors};
use crate::tools::provider::edits::edit::{Effect, Effects};
use crate::tools::provider::edits::stacks;
use crate::tools::provider::{managed_objects, read_state, text};

/// A renamed resource that Terraform creates while it is deleting the same object under its old
/// name. Whether the creation fails depends on timing, so its errors are ignored.
const RACING: &str = "aws_cloudwatch_log_group.new_label";

/// Creates a workspace in which both stacks are applied and manage the same objects. Resources
/// whose names start with `own_` belong to `b` alone.
pub fn create(cloud: &Cloud, tool: Tool) -> Example {
    let workspace = stacks::write(tool);
    cloud.apply(&workspace.path("b"));

    // AWS generates the IDs of many shared objects, so `a` can't simply declare them again. Copy
    // them into its state instead, as if it had imported them.
    let mut state = read_state(&workspace, "b");
    state["lineage"] = "a".into();
    let resources = state["resources"].as_array_mut().unwrap();
    resources.retain(|resource| !text(&resource["name"]).starts_with("own_"));
    workspace.write("a/terraform.tfstate", state.to_string());
    cloud.apply(&workspace.path("a"));
    workspace
}

/// Applies the saved plan for `b`, then plans and refreshes `a` to find out how it was affected.
pub fn observe_apply(cloud: &Cloud, workspace: &Example) -> Effects {
    // `managed_objects` maps each resource's address to its object's ARN or ID.
    let [a_before, b_before] =
        ["a", "b"].map(|stack| managed_objects(&read_state(workspace, stack)));
    let log = cloud.attempt(&workspace.path("b"), "apply", &["plan.bin"]);
    let mut effects = failed_creations(&log);
    effects.extend(broken_readers(cloud, workspace));
    // Data sources that now fail would also make the refresh fail.
    workspace.remove("a/readers.tf");
    cloud.run(
        &workspace.path("a"),
        &["apply", "-refresh-only", "-auto-approve"],
    );
    let [a_after, b_after] = ["a", "b"].map(|stack| managed_objects(&read_state(workspace, stack)));

    let (deleted, updated) = (completed(&log, "delete"), completed(&log, "update"));
    for (address, object) in &a_before {
        let in_b = b_after.iter().find(|(_, other)| *other == object);
        let was_shared = b_before.get(address) == Some(object);
        let is_gone_from_a = a_after.get(address) != Some(object);
        // A refresh of `a` can't tell that an object was deleted and recreated with the same name,
        // so look for that in the apply log.
        let is_recreated = deleted.contains(&**address) && in_b.is_some();
        let (effect, address) = match in_b {
            _ if is_gone_from_a && updated.contains(&**address) => (Effect::Renames, address),
            _ if is_gone_from_a || is_recreated => (Effect::Destroys, address),
            // `b` has let go of the object without destroying it, which resolves the duplicate.
            None if was_shared => (Effect::Resolves, address),
            // `b` has started to manage an object that only `a` had.
            Some((new_address, _)) if !was_shared => (Effect::TakesOver, new_address),
            // The edit didn't affect this object.
            _ => continue,
        };
        effects.insert((effect, address.clone()));
    }
    effects
}

/// Returns the addresses of the resources on which the apply in `log` completed `action`.
fn completed<'a>(log: &'a [Json], action: &str) -> BTreeSet<&'a str> {
    log.iter()
        .filter(|event| event["type"] == "apply_complete" && event["hook"]["action"] == action)
        .map(|event| text(&event["hook"]["resource"]["addr"]))
        .collect()
}

/// Returns an [`Effect::Fails`] for each resource that couldn't be created because its object
/// already exists. Panics on an unexpected error.
fn failed_creations(log: &[Json]) -> Effects {
    let mut effects = Effects::new();
    for error in errors(log).filter(|error| error["address"] != RACING) {
        let summary = text(&error["summary"]);
        // Applying a plan that `prevent_destroy` stopped fails without affecting any resource.
        if summary != "Cannot apply incomplete plan" {
            assert!(
                summary.contains("Exists"),
                "{:#?}",
                errors(log).collect::<Vec<_>>()
            );
            effects.insert((Effect::Fails, text(&error["address"]).to_owned()));
        }
    }
    effects
}

/// Plans `a`, and returns an [`Effect::Breaks`] for each data source that fails. A data source has
/// the same type and name as the resource in `b` that it reads.
fn broken_readers(cloud: &Cloud, workspace: &Example) -> Effects {
    let log = cloud.attempt(&workspace.path("a"), "plan", &["-refresh=false"]);
    let blocks = errors(&log).map(|error| {
        assert_eq!(error["range"]["filename"], "readers.tf", "{error}");
        // Turn `data "TYPE" "NAME"` into `TYPE.NAME`.
        let header = text(&error["snippet"]["context"]);
        header
            .trim_start_matches("data ")
            .replace('"', "")
            .replace(' ', ".")
    });
    blocks.map(|address| (Effect::Breaks, address)).collect()
}
