//! The scopes that the user sets for one stack.

use crate::project::StackDefinition;
use crate::settings::{ScopeSource, Settings, StackScopes};

impl StackDefinition {
    /// The scopes from the settings, and those that the user passes with a plan.
    pub(crate) fn scopes(&self, settings: &Settings) -> StackScopes {
        let mut scopes = if self.origin.uses_directory_block(&settings.stack) {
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
