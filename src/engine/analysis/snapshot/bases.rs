//! Records each repository's base revision, which the current files are compared with to tell what
//! a change does.
//!
//! `--since` names one revision for everything. An editor window, however, can contain one
//! repository that is based on `origin/main` and another that is based on `origin/master`.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use gantrycd_inputs::project::StackId;

use crate::snapshot::Snapshot;

#[derive(Clone, Default, PartialEq)]
pub struct BaseRevision {
    /// The revision's name as the user knows it, such as `origin/main`.
    pub name: String,
    /// The submodules whose checkout is older than the commit recorded in the parent repository.
    pub outdated_submodules: Vec<PathBuf>,
    /// When the revision arrived in this clone. State that was cached before then may lack the
    /// revision's objects.
    pub arrived_at: Option<SystemTime>,
}

/// The base revision of each repository, keyed by the repository's root.
#[derive(Clone, Default, PartialEq)]
pub struct BaseRevisions(pub BTreeMap<PathBuf, BaseRevision>);

impl BaseRevisions {
    /// Uses the same revision for all repositories, as `--since` does.
    pub fn named(name: &str) -> Self {
        Self::for_all(BaseRevision {
            name: name.to_owned(),
            ..BaseRevision::default()
        })
    }

    pub fn for_all(base: BaseRevision) -> Self {
        Self([(PathBuf::new(), base)].into())
    }

    /// Returns the base revision of the innermost repository that contains `path`.
    pub fn find(&self, path: &Path) -> Option<&BaseRevision> {
        self.0.get(self.find_root(path)?)
    }

    pub(crate) fn find_root(&self, path: &Path) -> Option<&PathBuf> {
        self.0.keys().rfind(|root| path.starts_with(root))
    }
}

impl Snapshot {
    /// Returns the name of the revision that a file or directory is compared with.
    pub fn base_at(&self, path: &Path) -> Option<&str> {
        let bases = match &self.revision {
            Some(revision) => &revision.bases,
            None => &self.merge.as_ref()?.bases,
        };
        Some(&bases.find(path)?.name)
    }

    /// Returns the name of the revision that a stack is compared with.
    pub fn base_of(&self, stack: StackId) -> Option<&str> {
        self.base_at(&self.directory_of(stack))
    }

    /// Returns the name of a stack's base revision if it has commits that the checked-out branch
    /// lacks.
    pub fn unmerged_base_of(&self, stack: StackId) -> Option<&str> {
        let merge = self.merge.as_ref()?;
        let root = merge.bases.find_root(&self.directory_of(stack))?;
        merge
            .roots_behind
            .contains(root)
            .then(|| &*merge.bases.0[root].name)
    }

    /// Returns an outdated Git submodule that contains one of the stack's modules, if there is one.
    pub fn find_outdated_submodule(&self, stack: StackId) -> Option<&Path> {
        let stack = self.stacks.get_lazy(stack)?;
        let base = self.revision.as_ref()?.bases.find(&stack.directory)?;
        let tree = stack.tree.as_ref()?;
        base.outdated_submodules
            .iter()
            .map(PathBuf::as_path)
            .find(|path| {
                tree.distinct_modules()
                    .any(|it| it.directory.starts_with(path))
            })
    }

    fn directory_of(&self, stack: StackId) -> PathBuf {
        match self.stacks.get_lazy(stack) {
            Some(stack) => stack.directory.to_path_buf(),
            // All that is left of a deleted stack is its name, which starts with its directory.
            None => self.root.join(stack.name()),
        }
    }
}
