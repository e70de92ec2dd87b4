//! Incrementally updates the cross-stack indexes after some stacks have been planned again.
//!
//! For example, if an edit renames a bucket, its new ARN is added to the `ClaimIndex`, which
//! records the objects that each stack manages and uses. The resulting `SnapshotDiff` lists the
//! objects whose findings may have changed.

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
    /// Brings the indexes up to date and returns what changed. They must still describe the
    /// `previous` stacks. `facts` summarizes each stack that was added or planned again.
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

/// For each stack with an object that a data source lookup has found, tells the index which
/// resource instances may stop matching lookups. Returns the keys of the findings to recompute.
pub(crate) fn update_searched_stacks(snapshot: &mut Snapshot) -> Vec<SharedKey> {
    let stacks = unexamined_searched_stacks(&snapshot.claims).into_par_iter();
    let rows = stacks.map(|stack| {
        let leaving = &snapshot.stacks.lazy(stack).search_changes().leaving;
        (stack, leaving.found.clone())
    });
    examine_searched_stacks(&mut snapshot.claims, rows.collect())
}
