//! Reconstructs the files of a *case* (a test workspace) as they were before its edit, for tests
//! that need a base revision.
//!
//! Most cases only contain the edited files, so the older versions are inferred from the
//! differences between the configuration and the state. For example, a resource that is in the
//! state but not in the configuration must have been deleted, so its block is restored.

use gantrycd_analysis::Snapshot;
use gantrycd_identity::Mode;
use gantrycd_inputs::config::ConfigFile;
use gantrycd_plan::Stack;
use serde_json::Value;

use super::case::{list_instances, list_plain_stacks, read_state};

/// The arguments that are copied from the state into a restored block. Most of them name the object
/// or say where it lives.
const NAMING_ARGUMENTS: [&str; 9] = [
    "name",
    "identifier",
    "bucket",
    "function_name",
    "cluster",
    "region",
    "project",
    "resource_group_name",
    "archive_on_destroy",
];

/// Lists each root module file that disagrees with its stack's state, along with a version that
/// agrees. Deleted blocks are restored in the module's first HCL file.
pub fn list_older_texts(snapshot: &Snapshot) -> Vec<(&ConfigFile, String)> {
    let mut texts = Vec::new();
    for stack in list_plain_stacks(snapshot) {
        let state = read_state(stack).unwrap_or_default();
        let mut deleted_blocks = restore_blocks(stack, &state);
        let files = stack.module().unwrap().files.iter();
        // JSON files have no HCL syntax tree, and are skipped.
        for file in files.filter(|file| file.syntax().is_some()) {
            // Only the first file receives the deleted blocks, because `take` empties the string.
            let older = undo_edits(file, &state) + &std::mem::take(&mut deleted_blocks);
            if older != file.source().text() {
                texts.push((&**file, older));
            }
        }
    }
    texts
}

/// Returns a file's text without the blocks that aren't in the state yet, and with the string
/// arguments and tags of the other blocks reset to their values in the state.
fn undo_edits(file: &ConfigFile, state: &Value) -> String {
    let (mut text, instances) = (file.source().text().to_owned(), list_instances(state));
    // Work from last to first, so that each replacement leaves the earlier spans valid.
    for block in Vec::from_iter(file.blocks()).iter().rev() {
        let recorded = instances.iter().find(|(address, ..)| {
            block.resource() == Some((address.mode, &*address.resource_type, &*address.name))
        });
        let Some((.., instance)) = recorded else {
            // Most synthetic states omit `terraform_remote_state`, so its absence doesn't mean that
            // the block is new.
            let is_remote_state = block
                .resource()
                .is_some_and(|(_, resource_type, _)| resource_type == "terraform_remote_state");
            if ["resource", "data", "import"].contains(&block.keyword) && !is_remote_state {
                text.replace_range(block.span.range(), "");
            }
            continue;
        };
        // With `count` or `for_each`, one instance's values don't apply to the whole block.
        if instance.get("index_key").is_some() {
            continue;
        }
        for argument in file.body(block.id).attributes.iter().rev() {
            let in_state = &instance["attributes"][&*argument.name.text];
            // The state contains the value that a data source reference resolved to, so a
            // difference there isn't an edit.
            let uses_data_source = file.source().slice(argument.value.span).contains("data.");
            if !uses_data_source && (in_state.is_string() || argument.name.text == "tags") {
                // JSON is valid HCL, once `${` is escaped.
                text.replace_range(
                    argument.value.span.range(),
                    &in_state.to_string().replace("${", "$${"),
                );
            }
        }
    }
    text
}

/// Generates blocks for the resources and outputs that are in the state but no longer in the root
/// module.
fn restore_blocks(stack: &Stack, state: &Value) -> String {
    let (root, mut text) = (stack.module().unwrap(), String::new());
    for (address, _, instance) in list_instances(state) {
        let (resource_type, name) = (&address.resource_type, &address.name);
        // Only restore a plain `TYPE.NAME` address, without `data.`, a module or an instance key.
        if address.to_string() == format!("{resource_type}.{name}")
            && root.resource(Mode::Managed, resource_type, name).is_none()
        {
            text += &format!("\nresource \"{resource_type}\" \"{name}\" {{\n");
            for argument in NAMING_ARGUMENTS {
                if let Some(value) = instance["attributes"].get(argument) {
                    text += &format!("{argument} = {value}\n");
                }
            }
            // The other arguments are left out, and that must not look like a change.
            text += "lifecycle { ignore_changes = all }\n}\n";
        }
    }
    for (name, output) in state["outputs"].as_object().into_iter().flatten() {
        if root.outputs.get(name).is_none() {
            text += &format!("\noutput \"{name}\" {{ value = {} }}\n", output["value"]);
        }
    }
    text
}
