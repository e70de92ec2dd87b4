//! Applies stacks `a` and `b`, and observes how applying an edit to `b` affects `a`. gantrycd-ls
//! itself isn't involved.

use std::collections::BTreeSet;

use gantrycd_support::example::Example;
use gantrycd_support::programs::Tool;
use serde_json::Value as Json;

use crate::tools::provider::cloud::{Cloud, errors};
use crate::tools::provider::edits::edit::{Effect, Effects};
use crate::tools::provider::edits::stacks;
use crate::tools::provider::{managed_objects, read_state, text};

/// Terraform creates this resource while it deletes the same object under its old label. Timing
/// decides whether the creation fails.
const RACING: &str = "aws_cloudwatch_log_group.new_label";

/// A workspace in which both stacks are applied.
pub fn create(cloud: &Cloud, tool: Tool) -> Example {
    let workspace = stacks::write(tool);
    cloud.apply(&workspace.path("b"));

    // As if `a` had imported each shared object: AWS chooses the ids of many of them.
    let mut state = read_state(&workspace, "b");
    state["lineage"] = "a".into();
    let resources = state["resources"].as_array_mut().unwrap();
    resources.retain(|resource| !text(&resource["name"]).starts_with("own_"));
    workspace.write("a/terraform.tfstate", state.to_string());
    cloud.apply(&workspace.path("a"));
    workspace
}

/// Applies the saved plan of `b`, and then asks `a` what it has lost.
pub fn observe_apply(cloud: &Cloud, workspace: &Example) -> Effects {
    let [a_before, b_before] =
        ["a", "b"].map(|stack| managed_objects(&read_state(workspace, stack)));
    let log = cloud.attempt(&workspace.path("b"), "apply", &["plan.bin"]);
    let mut effects = failed_creations(&log);
    effects.extend(broken_readers(cloud, workspace));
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
        let is_lost = a_after.get(address) != Some(object);
        // `a` cannot tell a new object from a deleted one with the same name.
        let is_recreated = deleted.contains(&**address) && in_b.is_some();
        let (effect, address) = match in_b {
            _ if is_lost && updated.contains(&**address) => (Effect::Renames, address),
            _ if is_lost || is_recreated => (Effect::Destroys, address),
            None if was_shared => (Effect::Resolves, address),
            Some((new_address, _)) if !was_shared => (Effect::TakesOver, new_address),
            _ => continue,
        };
        effects.insert((effect, address.clone()));
    }
    effects
}

/// The addresses for which an apply has completed this action.
fn completed<'a>(log: &'a [Json], action: &str) -> BTreeSet<&'a str> {
    log.iter()
        .filter(|event| event["type"] == "apply_complete" && event["hook"]["action"] == action)
        .map(|event| text(&event["hook"]["resource"]["addr"]))
        .collect()
}

fn failed_creations(log: &[Json]) -> Effects {
    let mut effects = Effects::new();
    for error in errors(log).filter(|error| error["address"] != RACING) {
        let summary = text(&error["summary"]);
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

/// The blocks of `b` whose readers make the plan of `a` fail.
fn broken_readers(cloud: &Cloud, workspace: &Example) -> Effects {
    let log = cloud.attempt(&workspace.path("a"), "plan", &["-refresh=false"]);
    let blocks = errors(&log).map(|error| {
        assert_eq!(error["range"]["filename"], "readers.tf", "{error}");
        let header = text(&error["snippet"]["context"]);
        header
            .trim_start_matches("data ")
            .replace('"', "")
            .replace(' ', ".")
    });
    blocks.map(|address| (Effect::Breaks, address)).collect()
}
