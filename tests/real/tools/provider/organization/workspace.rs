//! Writes the root modules of the test organization, six stacks whose templates are in `live`.
//!
//! Some stacks hard-code the ID of another stack's object, as if an engineer had pasted it. Those
//! IDs are only known after an apply, so the templates have placeholders that [`paste_ids`] fills
//! in.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use gantrycd_support::example::Example;
use gantrycd_support::packed;
use regex::{Captures, Regex};
use serde_json::Value as Json;

use crate::tools::provider::{items, text};

/// The stacks in dependency order: each one only uses those before it.
pub const STACKS: [&str; 6] = ["security", "network", "dns", "data", "web", "worker"];

/// States, keyed by stack name.
pub type States = BTreeMap<String, Json>;

/// Resolves a path relative to this file's directory.
pub fn source(path: &str) -> PathBuf {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    root.join("tests/real/tools/provider/organization")
        .join(path)
}

/// Returns a stack's directory, which is also what gantrycd-ls calls the stack.
pub fn directory(stack: &str) -> String {
    format!("live/{stack}")
}

/// Creates a workspace with the unedited root modules.
pub fn write(states: &States) -> Example {
    let workspace = Example::empty();
    workspace.write("gantrycd.hcl", "");
    for stack in STACKS {
        copy_root_module(&workspace, stack, states);
    }
    workspace
}

/// Writes one root module. `states` only needs to contain the stacks that it depends on.
pub fn copy_root_module(workspace: &Example, stack: &str, states: &States) {
    let directory = directory(stack);
    for file in fs::read_dir(source(&directory)).unwrap() {
        let file = file.unwrap();
        let path = format!("{directory}/{}", file.file_name().display());
        let text = fs::read_to_string(file.path()).unwrap();
        workspace.write(&path, paste_ids(&text, states));
    }
}

/// Replaces each `{{STACK BLOCK ATTRIBUTE}}` with a value from that stack's state. `BLOCK` is a
/// resource address without an instance key, and the value comes from its first instance.
pub fn paste_ids(template: &str, states: &States) -> String {
    let pattern = Regex::new(r"\{\{(\S+) (\S+) (\S+)\}\}").unwrap();
    let find_value = |found: &Captures| {
        let is_block = |resource: &&Json| {
            let parts = ["module", "type", "name"].map(|part| resource[part].as_str());
            parts.into_iter().flatten().collect::<Vec<_>>().join(".") == found[2]
        };
        let resource = items(&states[&found[1]]["resources"]).iter().find(is_block);
        text(&resource.unwrap()["instances"][0]["attributes"][&found[3]]).to_owned()
    };
    pattern.replace_all(template, find_value).into_owned()
}

/// Hashes the root modules and the `plan` options, to detect an outdated recording.
pub fn hash_input(workspace: &Example, options: &str) -> String {
    let files = STACKS.map(|stack| {
        let path = workspace.path(&directory(stack)).join("main.tf");
        fs::read_to_string(path).unwrap_or_default()
    });
    packed::hash_input(&(files.concat() + options))
}
