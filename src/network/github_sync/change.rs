//! One change of a plan.

use std::fmt;

use gantrycd_base::text::escape_control_characters;
use serde::Serialize;

use gantrycd_inputs::github::file::{FieldDiff, SettingPath};
use gantrycd_inputs::github::scope::SettingScope;

use super::kinds::KindId;

/// The creation, update or deletion of one environment or variable.
#[derive(Clone, PartialEq, Debug)]
pub struct SettingChange {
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
pub enum ChangeAction {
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
