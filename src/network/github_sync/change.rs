//! One change of a plan.

use std::fmt;

use serde::Serialize;

use crate::base::text::escape_control_characters;

use super::kinds::KindId;
use crate::inputs::github::file::{FieldDiff, SettingPath};
use crate::inputs::github::scope::SettingScope;

/// The creation, update or deletion of one environment or variable.
#[derive(Clone, PartialEq, Debug)]
pub(crate) struct SettingChange {
    pub kind: KindId,
    pub action: ChangeAction,
    /// The owner. Environments belong to the repository.
    pub scope: SettingScope,
    pub name: String,
    /// The logical path of the declaration. `None` for a deletion.
    pub path: Option<SettingPath>,
    pub fields: Vec<FieldDiff>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum ChangeAction {
    Create,
    Update,
    Delete,
}

/// `environment staging`, `variable REALM in environment staging`.
impl fmt::Display for SettingChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = escape_control_characters(&self.name);
        write!(f, "{} {name}", self.kind.noun())?;
        match self.scope.environment() {
            Some(name) => write!(f, " in environment {}", escape_control_characters(name)),
            None => Ok(()),
        }
    }
}
