//! Builds an example `backend_config` setting for a stack whose `backend` block is incomplete.
//!
//! If the block leaves `key` to the command line, we can't locate the stack's state. The advice
//! then shows what to put in `gantrycd.hcl`, such as `backend_config = { key = "KEY" }`, and
//! whether it belongs in a new or an existing `stack` block.

use std::collections::HashSet;
use std::fmt;

use gantrycd_analysis::Snapshot;
use gantrycd_inputs::project::{AddressGap, StackInput, locating_arguments};
use gantrycd_inputs::settings::ENVIRONMENT_PLACEHOLDER;
use gantrycd_language::syntax::string_literal;

#[derive(Clone, Debug)]
pub struct BackendExample {
    /// The arguments to set, each formatted like `key = "KEY"`.
    entries: Vec<String>,
    label: String,
    place: BlockPlace,
}

#[derive(Clone, Debug)]
enum BlockPlace {
    Existing,
    New,
    /// The setting needs a new block, which overrides the existing block with this label.
    Hiding(String),
}

/// Returns the labels of the `stack` blocks that apply to a stack whose backend is already
/// complete. Adding arguments to one of these blocks could point that stack at a different state.
pub(super) fn find_labels_in_use(snapshot: &Snapshot) -> HashSet<&str> {
    let complete = snapshot
        .stacks
        .iter_lazy()
        .filter(|it| it.backend.is_some() && it.address_gap().is_none());
    let blocks = complete.filter_map(|it| it.origin.find_block(&snapshot.settings().stack));
    blocks.map(|block| &*block.label).collect()
}

impl BackendExample {
    /// Builds an example with the backend arguments that `stack` is missing. Returns `None` unless
    /// `backend_config` can complete the backend.
    ///
    /// `is_in_use` says whether the block with a given label must be left alone because other
    /// stacks rely on it.
    pub(super) fn new(
        snapshot: &Snapshot,
        stack: &StackInput,
        is_in_use: impl FnOnce(&str) -> bool,
    ) -> Option<Self> {
        let backend = stack.backend.as_ref()?;
        let takes_arguments = stack.unit.is_none() && backend.accepts_backend_files();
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

        // Stacks that share a block still need separate state, so the example uses placeholders in
        // that case.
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
