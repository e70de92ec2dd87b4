//! Recorders for *overlaps*, in which different resources in two stacks conflict, and the helpers
//! that they share.
//!
//! Resources can overlap through a *slot* that only one of them can manage (a bucket's policy), a
//! *list* that one manages in full while another adds to it (a security group's rules), or a
//! *parent* whose destruction affects its contents (a DNS zone and its records).

pub mod matrix;
pub mod rules;
pub mod second_copy;

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_support::example::Example;
use serde_json::Value as Json;

use crate::tools::provider::cloud::{self, Cloud};
use crate::tools::provider::{items, read_state, text};

/// Applies a stack, prints its errors, and returns the addresses of the resources that failed.
fn apply(cloud: &Cloud, workspace: &Example, stack: &str, options: &[&str]) -> BTreeSet<String> {
    let log = cloud.attempt(
        &workspace.path(stack),
        "apply",
        &[&["-auto-approve"], options].concat(),
    );
    let failed = cloud::errors(&log).filter_map(|error| {
        println!(
            "{stack}: {}: {:.300} {:.200}",
            error["address"],
            text(&error["summary"]),
            text(&error["detail"])
        );
        error["address"].as_str().map(String::from)
    });
    failed.collect()
}

/// Returns the attributes of each resource in a stack's state, by address. Assumes that no block
/// uses `count` or `for_each`.
fn recorded_attributes(workspace: &Example, stack: &str) -> BTreeMap<String, Json> {
    let state = read_state(workspace, stack);
    let resources = items(&state["resources"]).iter();
    resources
        .map(|resource| {
            (
                address(resource),
                resource["instances"][0]["attributes"].clone(),
            )
        })
        .collect()
}

/// Returns `TYPE.NAME` for a resource in a state file.
fn address(resource: &Json) -> String {
    format!("{}.{}", text(&resource["type"]), text(&resource["name"]))
}
