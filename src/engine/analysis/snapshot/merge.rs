//! Describes a snapshot whose files include the commits that the checked-out branch lacks.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use gantrycd_inputs::project::{FileVersions, StackId};

use crate::snapshot::Snapshot;
use crate::snapshot::bases::BaseRevisions;

/// The result of merging the tip into the checkout. It exists only in memory.
pub struct Merge {
    pub(crate) bases: BaseRevisions,
    /// The repositories whose tips have newer files.
    pub(crate) roots_behind: BTreeSet<PathBuf>,
    pub(crate) checkout: Snapshot,
    /// The merged version of each file that differs from the checkout.
    pub(crate) files: FileVersions,
    /// The version in the tip of each file that differs from the merge.
    pub older: FileVersions,
    /// The new path of each file that the user edits and the tip moves.
    pub renamed: BTreeMap<Arc<Path>, Arc<Path>>,
    /// The files in which some edits of the tip are left out, because the user has edited the same
    /// text.
    pub conflicts: BTreeSet<PathBuf>,
    /// The files in which the user edits a block that the tip no longer has there.
    pub(crate) displaced: BTreeSet<PathBuf>,
    /// The files of the tip that are left out, because their stacks would lose an installed module.
    pub upgrades: BTreeSet<PathBuf>,
}

impl Merge {
    /// Selects the stacks of the checkout that the tip changes.
    pub fn select_changed(&self, stacks: impl Iterator<Item = StackId>) -> BTreeSet<StackId> {
        let paths = self
            .files
            .keys()
            .chain(&self.conflicts)
            .chain(&self.upgrades);
        self.select_users(stacks, &paths.cloned().collect())
    }

    /// Whether the merge lacks edits of the tip for one of some stacks.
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
        self.merge
            .as_ref()
            .map(|it| it.files.clone())
            .unwrap_or_default()
    }
}
