//! Updates the indexes over all stacks after some stacks were planned again.
//!
//! If an edit gives a bucket another name, the index of claims gets its new ARN. The diff lists the
//! objects whose findings may change.

use std::collections::BTreeSet;
use std::sync::Arc;

use gantrycd_claims::{
    SharedKey, StackFacts, examine_searched_stacks, keys_of_readers, resolve_short_ids,
    unexamined_searched_stacks, update_index,
};
use gantrycd_plan::Stacks;
use rayon::prelude::*;

use crate::snapshot::Snapshot;
use crate::snapshot::diff::SnapshotDiff;

impl Snapshot {
    /// Updates the indexes, which still describe the `previous` stacks. `facts` are those of the
    /// stacks that were added or planned again. Returns the differences.
    pub(crate) fn update_indexes(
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
        let facts: Vec<_> = facts.chain(removed.map(|id| (id, None))).collect();
        let changed: BTreeSet<_> = facts.iter().map(|(id, _)| *id).collect();
        self.update_node_index(previous, &changed);
        let mut shared = update_index(&mut self.claims, facts);
        let resolved = resolve_short_ids(&self.claims, |id| self.stacks.plan(id));
        if !resolved.is_empty() {
            shared.extend(update_index(&mut self.claims, resolved));
        }
        shared.extend(update_searched_stacks(self));
        shared.extend(keys_of_readers(&self.claims, &changed));
        self.outputs.verdicts = Arc::default();
        self.query_cache = Arc::default();
        SnapshotDiff {
            stack_list_changed,
            stacks: changed,
            shared,
            ..SnapshotDiff::default()
        }
    }
}

/// Gives the index the changed rows of each stack in which a search has found an object. Returns
/// the keys of their findings.
pub(crate) fn update_searched_stacks(snapshot: &mut Snapshot) -> Vec<SharedKey> {
    let stacks = unexamined_searched_stacks(&snapshot.claims).into_par_iter();
    let rows = stacks.map(|stack| {
        let leaving = &snapshot.stacks.lazy(stack).search_changes().leaving;
        (stack, leaving.found.clone())
    });
    examine_searched_stacks(&mut snapshot.claims, rows.collect())
}
