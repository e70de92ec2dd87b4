//! The revision with which each repository is compared.
//!
//! One window of an editor can have a repository with `origin/main`, and another with
//! `origin/master`.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use gantrycd_inputs::project::StackId;

use crate::snapshot::Snapshot;

#[derive(Clone, Default, PartialEq)]
pub struct BaseRevision {
    /// The revision as the user knows it.
    pub name: String,
    /// The submodules whose checkout is older than the commit that the repository records.
    pub outdated_submodules: Vec<PathBuf>,
    /// The time at which the revision has reached this clone. A state that was stored earlier may
    /// lack its objects.
    pub arrived_at: Option<SystemTime>,
    /// Whether a state from before `arrived_at` is assumed to contain the revision's objects too.
    /// Only editors assume that, so that the verdict of a pipeline doesn't depend on timestamps.
    pub extends_old_states: bool,
}

/// The base of each repository, by its root.
#[derive(Clone, Default, PartialEq)]
pub struct BaseRevisions(pub BTreeMap<PathBuf, BaseRevision>);

impl BaseRevisions {
    /// One revision for all repositories, as `--since` names it.
    pub fn named(name: &str) -> Self {
        Self::for_all(BaseRevision {
            name: name.to_owned(),
            ..BaseRevision::default()
        })
    }

    pub fn for_all(base: BaseRevision) -> Self {
        Self([(PathBuf::new(), base)].into())
    }

    /// The base of the innermost repository with a path.
    pub fn find(&self, path: &Path) -> Option<&BaseRevision> {
        self.0.get(self.find_root(path)?)
    }

    pub(crate) fn find_root(&self, path: &Path) -> Option<&PathBuf> {
        self.0.keys().rfind(|root| path.starts_with(root))
    }
}

impl Snapshot {
    /// The revision with which a file or a directory is compared.
    pub fn base_at(&self, path: &Path) -> Option<&str> {
        let bases = match &self.revision {
            Some(revision) => &revision.bases,
            None => &self.merge.as_ref()?.bases,
        };
        Some(&bases.find(path)?.name)
    }

    /// The revision with which a stack is compared.
    pub fn base_of(&self, stack: StackId) -> Option<&str> {
        self.base_at(&self.directory_of(stack))
    }

    /// The base of a stack, if the checkout of its repository lacks commits of that base.
    pub fn unmerged_base_of(&self, stack: StackId) -> Option<&str> {
        let merge = self.merge.as_ref()?;
        let root = merge.bases.find_root(&self.directory_of(stack))?;
        merge
            .roots_behind
            .contains(root)
            .then(|| &*merge.bases.0[root].name)
    }

    /// An outdated submodule from which a stack takes code.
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
            // A deleted stack has only its name, which starts with its directory.
            None => self.root.join(stack.name()),
        }
    }
}
