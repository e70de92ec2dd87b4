//! Tests that nearly all collisions are reported before the apply when a user copies a realistic
//! stack (`shop.tf`) without changing any names.
//!
//! The recording says which resources collided when Terraform and OpenTofu applied the original and
//! then the copy. The test runs `check` at the point where only the original has been applied.

use std::collections::BTreeSet;

use gantrycd_support::example::Example;
use gantrycd_support::programs::Tool;
use gantrycd_support::terraform;
use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};

use super::read_configuration;
use crate::tools::provider::{check, text};

const MIN_REPORTED_PERCENT: usize = 95;

/// What happened when the copy was applied after the original.
#[derive(PartialEq, Debug, Serialize, Deserialize)]
pub struct Recording {
    /// The resources in the copy that either failed to apply or took over the original's object.
    pub collisions: BTreeSet<String>,
    /// The resources in the original's state, without long or empty values.
    pub resources: Vec<Json>,
}

#[test]
fn nearly_all_name_collisions_in_a_copied_stack_are_reported_before_it_is_applied() {
    for tool in Tool::ALL {
        let recording: Recording = terraform::read_recorded(&recording_name(tool));
        let workspace = original_and_copy();
        write_state(&workspace, "original", &recording.resources);
        let findings = check(workspace.root(), &[]);
        let errors = findings
            .iter()
            .filter(|it| it["stack"] == "copy" && it["severity"] == "error");
        // A collision is reported either by its own error, or in another resource's error.
        let is_reported = |address: &&String| {
            let (resource_type, _) = address.split_once('.').unwrap();
            errors.clone().any(|error| {
                error["address"] == **address || lists_as_duplicated_too(error, resource_type)
            })
        };
        let (reported, missed): (Vec<_>, Vec<_>) =
            recording.collisions.iter().partition(is_reported);
        println!(
            "{tool:?}: reported {} of {}, missed {missed:?}",
            reported.len(),
            recording.collisions.len()
        );
        assert!(reported.len() * 100 >= recording.collisions.len() * MIN_REPORTED_PERCENT);
    }
}

/// Whether an error's message names `resource_type` after "duplicated too:". The resources that
/// configure a duplicated object, such as a bucket's policy, are listed there instead of getting
/// errors of their own.
fn lists_as_duplicated_too(error: &Json, resource_type: &str) -> bool {
    let Some((_, list)) = text(&error["message"]).split_once("duplicated too:") else {
        return false;
    };
    list.split([' ', ',', '.', '`'])
        .any(|word| word == resource_type)
}

pub fn recording_name(tool: Tool) -> String {
    format!("second_copy_{}", tool.name())
}

/// Builds a workspace with two identical stacks, `original` and `copy`, each with an empty state.
pub fn original_and_copy() -> Example {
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

pub fn write_state(workspace: &Example, stack: &str, resources: &[Json]) {
    let state = json!({ "version": 4, "serial": 1, "lineage": stack, "resources": resources });
    workspace.write(&format!("{stack}/terraform.tfstate"), state.to_string());
}
