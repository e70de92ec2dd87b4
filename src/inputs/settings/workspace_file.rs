//! Holds a workspace's loaded `gantrycd.hcl`, together with those of any repositories nested inside
//! it.
//!
//! A nested repository's settings take precedence within its directory, so use `WorkspaceFile::at`
//! to find the settings for a particular path.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use super::Settings;
use crate::config::ConfigFile;

/// One loaded version of `gantrycd.hcl`. The default value represents a workspace without that
/// file.
#[derive(Clone, Default)]
pub struct WorkspaceFile {
    pub file: Option<Arc<ConfigFile>>,
    pub settings: Arc<Settings>,
    /// If the file couldn't be read, its path and the reason.
    pub problem: Option<(Arc<Path>, String)>,
    /// Whether the file is encrypted by git-crypt.
    pub(crate) is_encrypted: bool,
    /// The settings files of nested repositories, by directory. Within its directory, each
    /// overrides the outer settings key by key.
    pub nested: BTreeMap<Arc<Path>, Self>,
}

impl WorkspaceFile {
    /// Whether the file exists but is unreadable or encrypted, which leaves its settings unknown.
    pub fn is_unread(&self) -> bool {
        self.problem.is_some() || self.is_encrypted
    }

    /// Returns the file of the innermost nested repository that contains `path`, or else `self`.
    pub fn at(&self, path: &Path) -> &Self {
        let nested = self.nested.iter().rfind(|(root, _)| path.starts_with(root));
        nested.map_or(self, |(_, file)| file)
    }

    pub fn with_nested(&self) -> impl Iterator<Item = &Self> + Clone {
        [self].into_iter().chain(self.nested.values())
    }

    /// Whether both have the same nested repositories and the same unread files, and `test` accepts
    /// each pair of corresponding settings.
    pub fn agrees_with(&self, other: &Self, test: impl Fn(&Settings, &Settings) -> bool) -> bool {
        let mut pairs = self.with_nested().zip(other.with_nested());
        self.nested.keys().eq(other.nested.keys())
            && pairs.all(|(a, b)| a.is_unread() == b.is_unread() && test(&a.settings, &b.settings))
    }
}
