//! Updates the indexes over all stacks after some stacks were planned again.

use std::collections::BTreeSet;
use std::sync::Arc;

use rayon::prelude::*;

use crate::engine::claims::{SharedKey, StackFacts};
use crate::engine::plan::{IdMention, Stacks};
use crate::inputs::project::StackId;

use super::module_nodes::{index_module_nodes, update_module_nodes};
use super::{Snapshot, SnapshotDiff};

impl Snapshot {
    /// Updates the indexes, which still describe the `previous` stacks. `facts` are those of the
    /// stacks that were added or planned again. Returns the differences.
    pub(super) fn update_indexes(
        &mut self,
        previous: &Stacks,
        facts: Vec<Arc<StackFacts>>,
    ) -> SnapshotDiff {
        let stack_list_changed = !previous.has_same_ids(&self.stacks);
        let removed = previous
            .ids()
            .take_while(|_| stack_list_changed)
            .filter(|id| self.stacks.get_lazy(*id).is_none());
        let facts = facts.into_iter().map(|facts| (facts.id, Some(facts)));
        let facts = Vec::from_iter(facts.chain(removed.map(|id| (id, None))));
        let changed = BTreeSet::from_iter(facts.iter().map(|(id, _)| *id));
        if stack_list_changed {
            self.module_nodes = index_module_nodes(&self.stacks);
        } else {
            for &id in &changed {
                let (before, after) = (previous.lazy(id), self.stacks.lazy(id));
                update_module_nodes(&mut self.module_nodes, id, before, after);
            }
        }
        let mut claims = self.claims.update(facts);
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
        let mentions: Vec<_> = changed
            .par_iter()
            .flat_map_iter(|&id| [previous.get_lazy(id), self.stacks.get_lazy(id)])
            .flatten()
            .map(|stack| stack.id_mentions())
            .collect();
        let mentioned = removed.iter().filter(|object| {
            let id = IdMention::new(&object.id);
            mentions.iter().any(|stack| stack.contains(&id))
        });
        mentioned.cloned().map(SharedKey::Object).collect()
    }
}
