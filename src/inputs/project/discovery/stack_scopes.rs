//! Collects the scopes that the user has set for a stack. A scope is the AWS account, Google Cloud
//! project or Azure subscription that a provider configuration deploys to, and can't always be
//! inferred from the configuration or the state.

use crate::project::StackDefinition;
use crate::settings::{ScopeSource, Settings, StackScopes};

impl StackDefinition {
    /// Returns the stack's scopes from the settings, plus any passed on the command line with its
    /// plan.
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
