use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use crate::claims::ObjectKey;
use crate::project::StackId;

/// The differences between two successive snapshots.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct SnapshotDiff {
    /// Stacks were added or removed, so positions in [`Snapshot::stacks`](super::Snapshot::stacks)
    /// have another meaning.
    pub stacks_reindexed: bool,
    /// Stacks that were planned again.
    pub stacks: BTreeSet<StackId>,
    /// Configuration and data files that were added, changed or removed.
    pub files: BTreeSet<Arc<Path>>,
    /// Duplicates that were added, changed or removed. A duplicate also counts as changed if the
    /// stack of one of its rows was planned again.
    pub duplicates: BTreeSet<ObjectKey>,
    pub dependencies_changed: bool,
}

impl SnapshotDiff {
    /// Whether anything changed except the text of files.
    pub fn affects_stacks(&self) -> bool {
        self.stacks_reindexed
            || self.dependencies_changed
            || !self.stacks.is_empty()
            || !self.duplicates.is_empty()
    }

    /// Adds a later diff to this one.
    pub fn merge(&mut self, later: SnapshotDiff) {
        self.stacks_reindexed |= later.stacks_reindexed;
        self.stacks.extend(later.stacks);
        self.files.extend(later.files);
        self.duplicates.extend(later.duplicates);
        self.dependencies_changed |= later.dependencies_changed;
    }
}
