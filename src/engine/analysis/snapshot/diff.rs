//! Records which stacks, files and shared objects changed between two snapshots. After an edit to
//! `app/main.tf`, for example, only the findings that depend on those need to be recomputed.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use gantrycd_claims::SharedKey;
use gantrycd_inputs::project::StackId;
use gantrycd_plan::Stacks;

/// The differences between two successive snapshots.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct SnapshotDiff {
    /// Whether any stack was added or removed.
    pub stack_list_changed: bool,
    /// Stacks that were added, planned again or removed.
    pub stacks: BTreeSet<StackId>,
    /// Configuration and data files that were added, changed or removed.
    pub files: BTreeSet<Arc<Path>>,
    /// Objects and states whose uses changed, or that involve a stack which was planned again.
    pub shared: BTreeSet<SharedKey>,
    /// Stacks whose plans are unchanged, but whose cached state has a new timestamp.
    pub renewed: BTreeSet<StackId>,
}

impl SnapshotDiff {
    /// Merges in the diff from an update that only planned some stacks again, without changing any
    /// files.
    pub(crate) fn add_replanned(&mut self, other: &Self) {
        self.stacks.extend(&other.stacks);
        self.shared.extend(other.shared.iter().cloned());
    }

    pub(super) fn add_renewed(&mut self, old: &Stacks, new: &Stacks) {
        for stack in new
            .iter_lazy()
            .filter(|stack| !self.stacks.contains(&stack.id))
        {
            if old
                .get_lazy(stack.id)
                .is_some_and(|old| old.copied_at() != stack.copied_at())
            {
                self.renewed.insert(stack.id);
            }
        }
    }
}
