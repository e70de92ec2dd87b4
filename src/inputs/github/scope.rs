//! Owners of variables.

use super::names::environment_key;

/// The owner of variables.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum SettingScope {
    /// The repository.
    Repository,
    /// The environment with this name.
    Environment(String),
}

impl SettingScope {
    /// The name of the environment. `None` for the repository.
    pub fn environment(&self) -> Option<&str> {
        match self {
            Self::Repository => None,
            Self::Environment(name) => Some(name),
        }
    }

    /// Whether GitHub has one scope for both.
    pub fn is_same(&self, other: &Self) -> bool {
        self.key() == other.key()
    }

    /// A key that is equal for all spellings of the scope.
    pub fn key(&self) -> Option<String> {
        self.environment().map(environment_key)
    }
}
