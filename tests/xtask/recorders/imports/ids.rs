//! Prepares a stack `b` that imports the objects that stack `a` has created, so that a real plan
//! can confirm our import IDs. Each ID is built from the resource's attributes, using the template
//! for its type in the resource type tables of gantrycd-ls.

use std::fmt::Write as _;

use serde_json::Value as Json;

use super::batch::AppliedBatch;
use crate::tools::provider::imports::ids::{ConfirmedImport, Imports, find_id};
use crate::tools::provider::{items, read_state, text};

/// The region in the provider block. An object in any other region is imported as `ID@REGION`.
const REGION: &str = "eu-west-1";

/// Strings of this length or more are assumed to be documents, which can't be part of an ID.
const MAX_VALUE_BYTES: usize = 200;

/// Writes stack `b` with the same configuration as `a`, plus an `import` block for each resource in
/// `batch.blocks`, and returns those imports by address. The remaining resources are only
/// dependencies, so they are copied into the state of `b` instead of being imported.
pub fn write_imports(batch: &AppliedBatch) -> Imports {
    let workspace = &batch.workspace;
    let mut state = read_state(workspace, "a");
    let (mut imports, mut import_blocks, mut dependencies) =
        (Imports::new(), String::new(), Vec::new());
    for resource in items(&state["resources"]) {
        let resource_type = text(&resource["type"]);
        let block = format!("{resource_type}.{}", text(&resource["name"]));
        if !batch.blocks.contains(&block) {
            dependencies.push(resource.clone());
            continue;
        }
        for instance in items(&resource["instances"]) {
            let key = instance.get("index_key").map(|key| format!("[{key}]"));
            let address = format!("{block}{}", key.unwrap_or_default());
            let id = find_id(resource_type, instance).expect(&address);
            let full_id = match instance["attributes"]["region"].as_str() {
                None | Some(REGION) => id.clone(),
                Some(region) => format!("{id}@{region}"),
            };
            _ = writeln!(
                import_blocks,
                "import {{\n  to = {address}\n  id = {full_id:?}\n}}"
            );
            // Record the attributes too, so that a test can build the ID again and compare it.
            let mut attributes = instance["attributes"].as_object().unwrap().clone();
            attributes.retain(|_, value| may_be_in_id(value));
            let import = ConfirmedImport {
                resource_type: resource_type.to_owned(),
                id,
                attributes,
            };
            imports.insert(address, import);
        }
    }
    state["resources"] = dependencies.into();
    workspace.write("b/terraform.tfstate", state.to_string());
    workspace.write("b/main.tf", &batch.configuration);
    workspace.write("b/imports.tf", import_blocks);
    imports
}

/// Whether an attribute could be part of an import ID, and is therefore worth recording. Empty
/// values, objects and documents (long strings or JSON) can't.
fn may_be_in_id(value: &Json) -> bool {
    match value {
        Json::String(text) => (1..MAX_VALUE_BYTES).contains(&text.len()) && !text.starts_with('{'),
        Json::Array(elements) => elements.first().is_some_and(may_be_in_id),
        Json::Number(_) | Json::Bool(true) => true,
        _ => false,
    }
}
