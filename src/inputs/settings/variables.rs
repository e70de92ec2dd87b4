//! Reads the `variables` settings in `gantrycd.hcl`, which supply input variables that are set
//! outside the repository, for example by a pipeline.
//!
//! Unlike other settings, these values don't go through serde. They have to keep their source
//! locations so that findings can point to them.

use std::collections::{BTreeSet, HashMap};

use gantrycd_language::eval::{Value, constant};
use gantrycd_language::syntax::Body;

use crate::config::ConfigFile;

const KEY: &str = "variables";

/// The value of each `variables = { … }` attribute, in file order. If unreadable text might set
/// more variables, the list starts with an unknown value.
#[derive(Clone, Default, PartialEq, Debug)]
pub struct FileVariables {
    pub for_all_stacks: Vec<Value>,
    by_label: HashMap<Box<str>, Vec<Value>>,
}

impl FileVariables {
    pub(super) fn read(file: &ConfigFile) -> Self {
        let is_readable = file.is_complete() && file.blocks().all(|block| block.keyword != KEY);
        let mut variables = Self {
            for_all_stacks: read_values(file, &file.top_level(), is_readable),
            by_label: HashMap::new(),
        };
        for block in file.blocks().filter(|block| block.keyword == "stack") {
            let Some(label) = block.label() else { continue };
            let body = file.body(block.id);
            let is_readable = body.blocks(KEY).next().is_none();
            let values = variables.by_label.entry(label.into()).or_default();
            values.extend(read_values(file, &body, is_readable));
        }
        variables
    }

    /// Returns the `variables` maps of the `stack` blocks with this label.
    pub fn for_label(&self, label: &str) -> &[Value] {
        self.by_label.get(label).map_or(&[], Vec::as_slice)
    }

    /// Returns the names of the variables set by the `stack` blocks with this label.
    pub fn names_for_label(&self, label: &str) -> BTreeSet<&str> {
        let entries = self.for_label(label).iter().flat_map(Value::entries);
        entries.map(|entry| &*entry.key).collect()
    }
}

fn read_values(file: &ConfigFile, body: &Body, is_readable: bool) -> Vec<Value> {
    let attributes = body.attributes.iter().filter(|it| *it.name.text == *KEY);
    let values = attributes.map(|attribute| constant(&attribute.value, &file.path));
    let unread = (!is_readable).then(Value::unknown);
    unread.into_iter().chain(values).collect()
}
