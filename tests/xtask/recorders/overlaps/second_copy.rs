//! Records what happens if someone copies a stack without changing its names, so that a test can
//! check that gantrycd-ls predicts it.
//!
//! The stacks `original` and `copy` are applied to the same emulated AWS account. A resource
//! *collides* if the copy fails to create it, or if both stacks end up managing the same object.

use std::collections::BTreeSet;

use gantrycd_support::{programs, terraform};
use serde_json::Value as Json;

use super::{address, apply, recorded_attributes};
use crate::tools::provider::cloud::Cloud;
use crate::tools::provider::overlaps::second_copy::{
    Recording, original_and_copy, recording_name, write_state,
};
use crate::tools::provider::{items, read_state};

pub fn record_the_collisions_of_a_second_copy() {
    programs::with_each_tool(|tool| {
        let (cloud, workspace) = (Cloud::start(tool), original_and_copy());
        let failed_in_original = apply(&cloud, &workspace, "original", &[]);
        assert_eq!(failed_in_original, BTreeSet::new());
        let original = items(&read_state(&workspace, "original")["resources"]).to_vec();
        let mut collisions = BTreeSet::new();
        // Terraform skips the resources that depend on a failed one. To reach them, copy each
        // failed resource from the original's state and apply again, until nothing new fails.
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
        // Other resources were created without an error, but have the original's ID and ARN.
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
        terraform::write_recorded(
            &recording_name(tool),
            &Recording {
                collisions,
                resources,
            },
        );
    });
}

/// Attributes whose JSON has this length or more are left out of the recording.
const MAX_VALUE_BYTES: usize = 200;

/// Trims a resource in the state for the recording, dropping metadata and empty or long attributes.
fn shorten(resource: &Json) -> Json {
    let mut resource = resource.clone();
    let instance = resource["instances"][0].as_object_mut().unwrap();
    instance
        .retain(|name, _| ["attributes", "identity", "sensitive_attributes"].contains(&&**name));
    let attributes = instance["attributes"].as_object_mut().unwrap();
    attributes.retain(|_, value| {
        !value.is_null() && value != "" && value.to_string().len() < MAX_VALUE_BYTES
    });
    resource
}
