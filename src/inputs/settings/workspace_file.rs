//! The `gantrycd.hcl` of a workspace, and those of its nested repositories.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use super::Settings;
use crate::config::ConfigFile;

/// One version of `gantrycd.hcl`. The default stands for a workspace without this file.
#[derive(Clone, Default)]
pub struct WorkspaceFile {
    pub file: Option<Arc<ConfigFile>>,
    pub settings: Arc<Settings>,
    /// The path of an unreadable file, and the reason.
    pub problem: Option<(Arc<Path>, String)>,
    /// Whether git-crypt has locked the file.
    pub(crate) is_encrypted: bool,
    /// The files of nested repositories, by their directory. Each wins there, key by key.
    pub nested: BTreeMap<Arc<Path>, Self>,
}

impl WorkspaceFile {
    /// Whether the file exists, but its settings are unknown.
    pub fn is_unread(&self) -> bool {
        self.problem.is_some() || self.is_encrypted
    }

    /// The file that counts for a path.
    pub fn at(&self, path: &Path) -> &Self {
        let nested = self.nested.iter().rfind(|(root, _)| path.starts_with(root));
        nested.map_or(self, |(_, file)| file)
    }

    pub fn with_nested(&self) -> impl Iterator<Item = &Self> + Clone {
        [self].into_iter().chain(self.nested.values())
    }

    /// Whether both have the same repositories, and each pair of their settings passes a test.
    pub fn agrees_with(&self, other: &Self, test: impl Fn(&Settings, &Settings) -> bool) -> bool {
        let mut pairs = self.with_nested().zip(other.with_nested());
        self.nested.keys().eq(other.nested.keys())
            && pairs.all(|(a, b)| a.is_unread() == b.is_unread() && test(&a.settings, &b.settings))
    }
}
