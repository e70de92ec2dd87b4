//! Describes one changed field of a GitHub environment or Actions variable, such as `wait_timer`
//! going from 0 to 30. `github plan` reports its changes in this form.

use hcl::Value;
use serde::Serialize;

/// A changed field, with its old and new values as they would be written in the settings file.
/// `before` is null when the item is being created, and `after` is null when it is being deleted.
#[derive(Clone, PartialEq, Debug, Serialize)]
pub struct FieldDiff {
    pub name: &'static str,
    pub before: Value,
    pub after: Value,
}
