//! Describes a single change in a `github plan`, such as updating the variable `REALM` in the
//! `staging` environment. The same value is shown to the user and then applied.

use std::fmt;

use gantrycd_base::text::escape_control_characters;
use gantrycd_inputs::github::file::{FieldDiff, SettingPath};
use gantrycd_inputs::github::scope::SettingScope;
use serde::Serialize;

use super::kinds::KindId;

/// The creation, update or deletion of one GitHub environment or Actions variable.
#[derive(Clone, PartialEq, Debug)]
pub struct SettingChange {
    pub kind: KindId,
    pub action: ChangeAction,
    /// The repository or environment that owns the setting. Environments themselves belong to the
    /// repository.
    pub scope: SettingScope,
    pub name: String,
    /// Where the setting is declared in the settings file, such as `environments.0`. `None` for a
    /// deletion.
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

/// Names the setting, as in `environment staging` or `variable REALM in environment staging`.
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
