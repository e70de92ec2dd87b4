//! Tests gantrycd-ls against OpenTofu and Terraform with real providers, mostly the AWS provider
//! with moto emulating AWS. This file holds the helpers that those tests share.

#![cfg(unix)]

pub mod arn_forms;
pub mod cloud;
pub mod edits;
pub mod fixes;
mod guide;
pub mod imports;
pub mod judge;
pub mod moves;
pub mod organization;
pub mod overlaps;
pub mod replacements;
mod step;

use std::collections::BTreeMap;
use std::path::Path;
use std::process::Command;

use gantrycd_support::example::Example;
use gantrycd_support::tools;
use serde_json::Value as Json;

/// Runs gantrycd-ls in a workspace, and returns its JSON output.
fn run_binary(workspace: &Path, arguments: &[&str]) -> Json {
    serde_json::from_str(&tools::run(&mut binary(workspace, arguments))).unwrap()
}

/// Builds a gantrycd-ls command that prints JSON and doesn't use the cache.
fn binary(workspace: &Path, arguments: &[&str]) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_gantrycd-ls"));
    command
        .current_dir(workspace)
        .args(arguments)
        .arg("--format=json")
        .env("GANTRYCD_LS_NO_CACHE", "1");
    command
}

/// Runs `check` with the given options, and returns its findings.
pub fn check(workspace: &Path, options: &[&str]) -> Vec<Json> {
    let report = run_binary(
        workspace,
        &[&["check", "--fail-on=never"], options].concat(),
    );
    items(&report["findings"]).to_vec()
}

/// Returns the elements of a JSON value that must be an array.
#[track_caller]
pub fn items(array: &Json) -> &[Json] {
    array.as_array().unwrap()
}

/// Returns the contents of a JSON value that must be a string.
#[track_caller]
pub fn text(string: &Json) -> &str {
    string.as_str().unwrap()
}

/// Returns the entries of the built-in table of AWS resource types, keyed by type.
fn aws_types() -> BTreeMap<String, Json> {
    let mut table: Json =
        serde_json::from_str(include_str!("../../../src/identity/aws/types.json")).unwrap();
    serde_json::from_value(table["types"].take()).unwrap()
}

/// Parses the local `terraform.tfstate` of a stack.
pub fn read_state(workspace: &Example, stack: &str) -> Json {
    serde_json::from_str(&workspace.read(&format!("{stack}/terraform.tfstate"))).unwrap()
}

/// Maps the address of each managed AWS resource in a state to its ARN, or to its ID if it has no
/// ARN.
pub fn managed_objects(state: &Json) -> BTreeMap<String, String> {
    let mut objects = BTreeMap::new();
    for resource in items(&state["resources"]) {
        if resource["mode"] != "managed" || !text(&resource["type"]).starts_with("aws_") {
            continue;
        }
        // The address is `[MODULE.]TYPE.NAME`, followed by the instance key, if any.
        let parts = ["module", "type", "name"].map(|part| resource[part].as_str());
        let block = parts.into_iter().flatten().collect::<Vec<_>>().join(".");
        for instance in items(&resource["instances"]) {
            let key = instance.get("index_key").map(|key| format!("[{key}]"));
            let address = format!("{block}{}", key.unwrap_or_default());
            objects.insert(address, arn_or_id(&instance["attributes"]).to_owned());
        }
    }
    objects
}

/// Returns the ARN among a resource instance's attributes, or else its ID. A few types keep their
/// ARN in an attribute with a different name.
fn arn_or_id(attributes: &Json) -> &str {
    let values =
        ["arn", "dashboard_arn", "db_instance_arn", "id"].map(|name| attributes[name].as_str());
    values
        .into_iter()
        .flatten()
        .find(|value| !value.is_empty())
        .unwrap()
}
