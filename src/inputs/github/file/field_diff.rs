//! The difference between two values of one key.

use hcl::Value;
use serde::Serialize;

/// A changed key, with its values as the settings file writes them. `before` is null in a creation,
/// and `after` in a deletion.
#[derive(Clone, PartialEq, Debug, Serialize)]
pub struct FieldDiff {
    pub name: &'static str,
    pub before: Value,
    pub after: Value,
}
