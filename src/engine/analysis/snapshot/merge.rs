//! Describes how a snapshot differs from the user's checkout when their branch is behind its base.
//!
//! Such a branch is analyzed as if it had been merged with the *tip*, the latest commit on the base
//! branch. That way, deleting an output is still reported if a colleague has since added a consumer
//! on the base branch. [`Merge`] records what the merge changed and what it had to leave out.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use gantrycd_inputs::project::{FileVersions, StackId};

use crate::snapshot::Snapshot;
use crate::snapshot::bases::BaseRevisions;

/// The result of merging the tip of the base branch into the user's checkout. It only exists in
/// memory.
pub struct Merge {
    pub(crate) bases: BaseRevisions,
    /// The roots of the repositories whose checkout lacks changes from the tip.
    pub(crate) roots_behind: BTreeSet<PathBuf>,
    pub(crate) checkout: Snapshot,
    /// The merged version of each file that differs from the checkout.
    pub(crate) files: FileVersions,
    /// The tip's version of each file that differs from the merge.
    pub older: FileVersions,
    /// The new path of each file that the user edited and the tip moved.
    pub renamed: BTreeMap<Arc<Path>, Arc<Path>>,
    /// The files in which some of the tip's edits were left out, because the user edited the same
    /// text.
    pub conflicts: BTreeSet<PathBuf>,
    /// The files in which the user edited a block that the tip has removed from that file.
    pub(crate) displaced: BTreeSet<PathBuf>,
    /// The files whose version in the tip was left out, because it would leave a stack calling a
    /// module that isn't installed.
    pub upgrades: BTreeSet<PathBuf>,
}

impl Merge {
    /// Returns those of `stacks` that use a file which the tip changes.
    pub fn select_changed(&self, stacks: impl Iterator<Item = StackId>) -> BTreeSet<StackId> {
        let paths = self
            .files
            .keys()
            .chain(&self.conflicts)
            .chain(&self.upgrades);
        self.select_users(stacks, &paths.cloned().collect())
    }

    /// Whether any of `stacks` uses a file in which edits from the tip were left out.
    pub fn is_partial_for(&self, stacks: impl Iterator<Item = StackId>) -> bool {
        let left_out = &self.conflicts | &self.upgrades;
        !left_out.is_empty() && !self.select_users(stacks, &left_out).is_empty()
    }

    fn select_users(
        &self,
        stacks: impl Iterator<Item = StackId>,
        paths: &BTreeSet<PathBuf>,
    ) -> BTreeSet<StackId> {
        let mut users: BTreeSet<_> = stacks.into_iter().collect();
        users.retain(|id| {
            let stack = self.checkout.stacks.get_lazy(*id);
            stack.is_some_and(|it| !it.used_paths(paths).is_empty())
        });
        users
    }
}

impl Snapshot {
    pub(crate) fn merged_files(&self) -> FileVersions {
        self.merge.as_ref().map_or_default(|it| it.files.clone())
    }
}
