//! Writes the `backend_config` that completes the backend of a stack, and says where it belongs.

use std::collections::HashSet;
use std::fmt;

use gantrycd_analysis::Snapshot;
use gantrycd_inputs::project::{AddressGap, StackInput, locating_arguments};
use gantrycd_inputs::settings::ENVIRONMENT_PLACEHOLDER;
use gantrycd_language::syntax::string_literal;

#[derive(Clone, Debug)]
pub struct BackendExample {
    /// Such as `key = "KEY"`.
    entries: Vec<String>,
    label: String,
    place: BlockPlace,
}

#[derive(Clone, Debug)]
enum BlockPlace {
    Existing,
    New,
    /// A new block, which hides the block with this label.
    Hiding(String),
}

/// The labels of the blocks that count for a stack with a complete backend. New arguments in such a
/// block would give that stack another state.
pub(super) fn find_labels_in_use(snapshot: &Snapshot) -> HashSet<&str> {
    let complete = snapshot
        .stacks
        .iter_lazy()
        .filter(|it| it.backend.is_some() && it.address_gap().is_none());
    let blocks = complete.filter_map(|it| it.origin.find_block(&snapshot.settings().stack));
    blocks.map(|block| &*block.label).collect()
}

impl BackendExample {
    /// Builds an example with the arguments that the backend of a stack lacks. Returns `None`
    /// unless `backend_config` can complete the backend.
    pub(super) fn new(
        snapshot: &Snapshot,
        stack: &StackInput,
        is_in_use: impl FnOnce(&str) -> bool,
    ) -> Option<Self> {
        let backend = stack.backend.as_ref()?;
        let takes_arguments = stack.unit.is_none() && backend.takes_files();
        if !takes_arguments {
            return None;
        }
        let AddressGap::Arguments { missing, unknown } = stack.address_gap()? else {
            return None;
        };
        let block = stack.origin.find_block(&snapshot.settings().stack);
        let (label, place) = match block.map(|it| it.label.clone()) {
            None => (stack.name.to_string(), BlockPlace::New),
            Some(label) if is_in_use(&label) => (stack.name.to_string(), BlockPlace::Hiding(label)),
            Some(label) => (label, BlockPlace::Existing),
        };

        // The stacks of one block need different states.
        let names = [missing, unknown].concat();
        let locating = locating_arguments(&backend.kind);
        let most_specific = locating.iter().rfind(|name| names.contains(name));
        let is_shared = label != *stack.name;
        let entries = names.iter().map(|name| {
            let mut value = name.to_uppercase();
            if is_shared && label != stack.base_name() && locating.last() == Some(name) {
                value = format!("{{directory}}/{value}");
            }
            if is_shared && stack.origin.is_backend_file() && most_specific == Some(name) {
                value = format!("{value}-{ENVIRONMENT_PLACEHOLDER}");
            }
            format!("{name} = \"{value}\"")
        });
        Some(Self {
            entries: entries.collect(),
            label,
            place,
        })
    }
}

impl fmt::Display for BackendExample {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let setting = format!("backend_config = {{ {} }}", self.entries.join(", "));
        let label = string_literal(&self.label);
        match &self.place {
            BlockPlace::Existing => write!(out, "add `{setting}` to the `stack {label}` block"),
            BlockPlace::New => write!(out, "add `stack {label} {{ {setting} }}`"),
            BlockPlace::Hiding(other) => write!(
                out,
                "add `stack {label} {{ {setting} }}`, and copy over any settings it needs from \
                 `stack {}`, which it overrides",
                string_literal(other)
            ),
        }
    }
}
