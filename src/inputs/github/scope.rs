//! Identifies where a GitHub Actions variable is defined: on the repository itself, or on one of
//! its environments. This is unrelated to the scope (cloud account) of a provider configuration.

use super::names::environment_key;

/// The repository or environment that a GitHub Actions variable belongs to.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum SettingScope {
    Repository,
    /// A GitHub environment, identified by its name.
    Environment(String),
}

impl SettingScope {
    /// Returns the environment's name, or `None` for the repository scope.
    pub fn environment(&self) -> Option<&str> {
        match self {
            Self::Repository => None,
            Self::Environment(name) => Some(name),
        }
    }

    /// Whether GitHub treats the two scopes as the same. Environment names are compared ignoring
    /// case, accents and trailing spaces.
    pub fn is_same(&self, other: &Self) -> bool {
        self.key() == other.key()
    }

    /// Returns the normalized environment name for use as a lookup key, or `None` for the
    /// repository scope.
    pub fn key(&self) -> Option<String> {
        self.environment().map(environment_key)
    }
}
