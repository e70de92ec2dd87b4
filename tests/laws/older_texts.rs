//! Reconstructs a case's files as they were before its edit.
//!
//! Most cases only contain the edited files, so the older versions are inferred from the
//! differences between the configuration and the state.

use gantrycd_analysis::Snapshot;
use gantrycd_identity::Mode;
use gantrycd_inputs::config::ConfigFile;
use gantrycd_plan::Stack;
use serde_json::Value;

use super::case::{list_instances, list_plain_stacks, read_state};

/// A restored block gets these arguments from its state.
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

/// Each file of a root module that differs from its state, with a text that agrees with the state.
pub fn list_older_texts(snapshot: &Snapshot) -> Vec<(&ConfigFile, String)> {
    let mut texts = Vec::new();
    for stack in list_plain_stacks(snapshot) {
        let state = read_state(stack).unwrap_or_default();
        let mut deleted = restore_blocks(stack, &state);
        let files = stack.module().unwrap().files.iter();
        for file in files.filter(|file| file.syntax().is_some()) {
            let older = undo_edits(file, &state) + &std::mem::take(&mut deleted);
            if older != file.source().text() {
                texts.push((&**file, older));
            }
        }
    }
    texts
}

/// The text of a file without its new blocks, and with the recorded texts in the others.
fn undo_edits(file: &ConfigFile, state: &Value) -> String {
    let (mut text, instances) = (file.source().text().to_owned(), list_instances(state));
    for block in Vec::from_iter(file.blocks()).iter().rev() {
        let recorded = instances.iter().find(|(address, ..)| {
            block.resource() == Some((address.mode, &*address.resource_type, &*address.name))
        });
        let Some((.., instance)) = recorded else {
            // Most made-up states leave these out, although they are applied.
            let is_remote_state = block
                .resource()
                .is_some_and(|it| it.1 == "terraform_remote_state");
            if ["resource", "data", "import"].contains(&block.keyword) && !is_remote_state {
                text.replace_range(block.span.range(), "");
            }
            continue;
        };
        // One instance does not show the values of the others.
        if instance.get("index_key").is_some() {
            continue;
        }
        for argument in file.body(block.id).attributes.iter().rev() {
            let old = &instance["attributes"][&*argument.name.text];
            // The state has the value of a data source, so that is no difference.
            let is_read = file.source().slice(argument.value.span).contains("data.");
            if !is_read && (old.is_string() || argument.name.text == "tags") {
                text.replace_range(
                    argument.value.span.range(),
                    &old.to_string().replace("${", "$${"),
                );
            }
        }
    }
    text
}

/// The blocks of the deleted resources and outputs of a root module.
fn restore_blocks(stack: &Stack, state: &Value) -> String {
    let (root, mut text) = (stack.module().unwrap(), String::new());
    for (address, _, instance) in list_instances(state) {
        let (resource_type, name) = (&address.resource_type, &address.name);
        if address.to_string() == format!("{resource_type}.{name}")
            && root.resource(Mode::Managed, resource_type, name).is_none()
        {
            text += &format!("\nresource \"{resource_type}\" \"{name}\" {{\n");
            for argument in NAMING_ARGUMENTS {
                if let Some(value) = instance["attributes"].get(argument) {
                    text += &format!("{argument} = {value}\n");
                }
            }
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
