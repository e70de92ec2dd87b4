//! Lists the stacks, files and shared objects that an update has touched, so that only their
//! findings are recomputed after an edit of `app/main.tf`.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use gantrycd_claims::SharedKey;
use gantrycd_inputs::project::StackId;
use gantrycd_plan::Stacks;

/// The differences between two successive snapshots.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct SnapshotDiff {
    /// Stacks were added or removed.
    pub stack_list_changed: bool,
    /// Stacks that were added, planned again or removed.
    pub stacks: BTreeSet<StackId>,
    /// Configuration and data files that were added, changed or removed.
    pub files: BTreeSet<Arc<Path>>,
    /// Objects and states whose uses changed, or one of whose stacks was planned again.
    pub shared: BTreeSet<SharedKey>,
    /// Stacks that keep their plans, although their stored states have new dates.
    pub renewed: BTreeSet<StackId>,
}

impl SnapshotDiff {
    /// Adds the differences of an update that has only planned some stacks again.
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
