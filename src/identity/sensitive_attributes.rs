//! Lists the attributes that provider schemas declare as sensitive. State written by older versions
//! of Terraform or OpenTofu doesn't mark them, so we need our own list to avoid keeping secrets.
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
    /// The path of each attribute, starting with its enclosing blocks: `["user", "password"]`.
    pub paths: Vec<Vec<&'static str>>,
}

impl SensitiveAttributes {
    /// Looks up a block's sensitive attributes by its first label, which is a resource type or
    /// provider name. Returns `None` if none are known.
    pub fn find(label: &str) -> Option<&'static Self> {
        TABLE.find(label)
    }

    /// Whether `path` refers to a sensitive attribute or to something inside one.
    pub fn covers(&self, path: &[&str]) -> bool {
        self.paths.iter().any(|own| path.starts_with(own))
    }
}
