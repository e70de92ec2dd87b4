//! The scopes that the user sets for one stack.

use crate::project::StackDefinition;
use crate::settings::{ScopeSource, Settings, StackScopes};

impl StackDefinition {
    /// The scopes from the settings, and those that the user passes with a plan.
    pub(crate) fn scopes(&self, settings: &Settings) -> StackScopes {
        // As with all other keys, the Terraform workspaces of a directory need their own label.
        let mut scopes = if self.origin.is_backend_file() {
            settings.scopes(&[self.base_name(), &self.name])
        } else {
            settings.scopes(&[&self.name])
        };
        if let Some(plan) = self.given_plan() {
            scopes.add(&plan.scopes, &ScopeSource::CommandLine);
        }
        scopes
    }
}
