//! Updates the indexes over all stacks after some stacks were planned again.

use std::collections::BTreeSet;
use std::sync::Arc;

use rayon::prelude::*;
use rustc_hash::FxHashSet;

use crate::claims::{SharedKey, StackFacts};
use crate::plan::{IdMention, Stacks};
use crate::project::StackId;

use super::module_nodes::{index_module_nodes, update_module_nodes};
use super::{Snapshot, SnapshotDiff};

impl Snapshot {
    /// Updates the indexes, which still describe the `previous` stacks. Returns the differences.
    pub(super) fn update_indexes(&mut self, previous: &Stacks) -> SnapshotDiff {
        let changed = changed_stacks(previous, &self.stacks);
        let stack_list_changed = !previous.ids().eq(self.stacks.ids());
        if stack_list_changed {
            self.module_nodes = index_module_nodes(&self.stacks);
        } else {
            for &id in &changed {
                update_module_nodes(&mut self.module_nodes, id, &previous[id], &self.stacks[id]);
            }
        }
        let facts = changed.par_iter().map(|&id| {
            let stack = self.stacks.get(id);
            (id, stack.map(|stack| Arc::new(StackFacts::new(stack))))
        });
        let mut claims = self.claims.update(facts.collect());
        claims
            .shared
            .extend(self.mentioned_removals(previous, &changed));
        SnapshotDiff {
            stack_list_changed,
            stacks: changed,
            shared: claims.shared,
            dependencies_changed: claims.dependencies_changed,
            files: BTreeSet::new(),
        }
    }

    /// The removed objects whose id a changed stack may have, or may have had, in an argument.
    fn mentioned_removals(&self, previous: &Stacks, changed: &BTreeSet<StackId>) -> Vec<SharedKey> {
        let removed = &self.claims.removed_objects;
        if removed.is_empty() {
            return Vec::new();
        }
        let mentions: FxHashSet<&IdMention> = changed
            .par_iter()
            .flat_map_iter(|&id| previous.get(id).into_iter().chain(self.stacks.get(id)))
            .flat_map_iter(|stack| stack.id_mentions())
            .collect();
        let mentioned = removed
            .iter()
            .filter(|object| mentions.contains(&IdMention::new(&object.id)));
        mentioned.cloned().map(SharedKey::Object).collect()
    }
}

/// The stacks that were added, planned again or removed.
fn changed_stacks(previous: &Stacks, stacks: &Stacks) -> BTreeSet<StackId> {
    let planned = stacks.iter().filter(|stack| {
        previous
            .get(stack.id)
            .is_none_or(|old| !Arc::ptr_eq(old, stack))
    });
    let removed = previous.ids().filter(|id| stacks.get(*id).is_none());
    planned.map(|stack| stack.id).chain(removed).collect()
}
