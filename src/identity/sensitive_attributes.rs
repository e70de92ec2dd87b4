//! Knows the attributes that a provider calls sensitive. The states of older tools do not mark them.
//!
//! `.ci/update-provider-tables` generates `sensitive_attributes.json` from the schemas.

use std::sync::LazyLock;

use serde::Deserialize;

use super::line_table::LineTable;

static TABLE: LazyLock<LineTable<SensitiveAttributes>> =
    LazyLock::new(|| LineTable::split(include_str!("sensitive_attributes.json")));

/// The sensitive attributes of a resource type and its data source, or of a provider block.
#[derive(Deserialize)]
#[serde(deny_unknown_fields, bound(deserialize = "'de: 'static"))]
pub struct SensitiveAttributes {
    /// Each name follows those of the blocks around it: `["user", "password"]`.
    pub paths: Vec<Vec<&'static str>>,
}

impl SensitiveAttributes {
    /// Finds the sensitive attributes of a block by its first label. Returns `None` if no attribute
    /// is known to be sensitive.
    pub fn find(label: &str) -> Option<&'static Self> {
        TABLE.find(label)
    }

    /// Whether a path leads to a sensitive attribute, or into one.
    pub fn covers(&self, path: &[&str]) -> bool {
        self.paths.iter().any(|own| path.starts_with(own))
    }
}
