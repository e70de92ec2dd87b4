//! A user copies the directory of a realistic stack, and changes no name.

use std::collections::BTreeSet;

use gantrycd_support::example::Example;
use gantrycd_support::programs::{self, Tool};
use gantrycd_support::terraform;
use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};

use super::{address, apply, read_configuration, recorded_attributes};
use crate::tools::provider::cloud::Cloud;
use crate::tools::provider::{check, items, read_state, text};

const MIN_REPORTED_PERCENT: usize = 95;

#[derive(PartialEq, Debug, Serialize, Deserialize)]
struct Recording {
    /// The resources of the copy that failed, or that got the object of the original.
    collisions: BTreeSet<String>,
    /// The state of the original, without long and empty values.
    resources: Vec<Json>,
}

#[test]
fn nearly_all_collisions_are_reported_before_the_apply() {
    for tool in Tool::ALL {
        let recording: Recording = terraform::read_recorded(&recording_name(tool));
        let workspace = original_and_copy();
        write_state(&workspace, "original", &recording.resources);
        let findings = check(workspace.root(), &[]);
        let errors = findings
            .iter()
            .filter(|it| it["stack"] == "copy" && it["severity"] == "error");
        let is_reported = |address: &&String| {
            let (resource_type, _) = address.split_once('.').unwrap();
            errors.clone().any(|error| {
                let settings = text(&error["message"]).split_once("duplicates too:");
                let mut listed = settings
                    .into_iter()
                    .flat_map(|(_, it)| it.split([' ', ',', '.']));
                error["address"] == **address || listed.any(|name| name == resource_type)
            })
        };
        let (reported, missed): (Vec<_>, Vec<_>) =
            recording.collisions.iter().partition(is_reported);
        println!(
            "{tool:?}: {} of {}, not {missed:?}",
            reported.len(),
            recording.collisions.len()
        );
        assert!(reported.len() * 100 >= recording.collisions.len() * MIN_REPORTED_PERCENT);
    }
}

#[test]
#[ignore = "takes ten minutes"]
fn record_the_collisions_of_a_second_copy() {
    programs::with_each_tool(|tool| {
        let (cloud, workspace) = (Cloud::start(tool), original_and_copy());
        assert_eq!(apply(&cloud, &workspace, "original", &[]), BTreeSet::new());
        let original = items(&read_state(&workspace, "original")["resources"]).to_vec();
        let mut collisions = BTreeSet::new();
        // A failure hides the resources that depend on it. So the copy adopts the object and goes on.
        loop {
            let failed = apply(&cloud, &workspace, "copy", &[]);
            if failed.is_subset(&collisions) {
                break;
            }
            let mut resources = items(&read_state(&workspace, "copy")["resources"]).to_vec();
            resources.retain(|resource| !failed.contains(&address(resource)));
            resources.extend(
                original
                    .iter()
                    .filter(|it| failed.contains(&address(it)))
                    .cloned(),
            );
            write_state(&workspace, "copy", &resources);
            collisions.extend(failed);
        }
        let in_copy = recorded_attributes(&workspace, "copy");
        let shared = recorded_attributes(&workspace, "original")
            .into_iter()
            .filter(|(address, own)| {
                let is_equal =
                    |other: &Json| ["id", "arn"].iter().all(|name| own[name] == other[name]);
                in_copy.get(address).is_some_and(is_equal)
            });
        collisions.extend(shared.map(|(address, _)| address));
        let resources = original.iter().map(shorten).collect();
        terraform::confirm_recording(
            &recording_name(tool),
            Recording {
                collisions,
                resources,
            },
        );
    });
}

fn recording_name(tool: Tool) -> String {
    format!("second_copy_{}", tool.name())
}

fn original_and_copy() -> Example {
    let workspace = Example::empty();
    for stack in ["original", "copy"] {
        workspace.write(
            &format!("{stack}/provider.tf"),
            read_configuration("provider.tf"),
        );
        workspace.write(&format!("{stack}/main.tf"), read_configuration("shop.tf"));
        write_state(&workspace, stack, &[]);
    }
    workspace
}

fn write_state(workspace: &Example, stack: &str, resources: &[Json]) {
    let state = json!({ "version": 4, "serial": 1, "lineage": stack, "resources": resources });
    workspace.write(&format!("{stack}/terraform.tfstate"), state.to_string());
}

fn shorten(resource: &Json) -> Json {
    let mut resource = resource.clone();
    let instance = resource["instances"][0].as_object_mut().unwrap();
    instance
        .retain(|name, _| ["attributes", "identity", "sensitive_attributes"].contains(&&**name));
    let attributes = instance["attributes"].as_object_mut().unwrap();
    attributes.retain(|_, value| !value.is_null() && value != "" && value.to_string().len() < 200);
    resource
}
