//! Finds the effects of a stack's next apply on the stacks that evaluate its outputs.
//!
//! A reader is planned with the recorded outputs. The owner's prediction counts only here, so an edit
//! of the owner plans no reader again.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use dashmap::DashMap;

use crate::base::cache::{Cache, Digest};
use crate::engine::claims::{Conflict, MissingOutput, RowRef, SharedKey};
use crate::engine::plan::OutputChanges;
use crate::inputs::project::{ReadableOutputs, ReadableStates, RowId, StackId, StateAddress};

use super::Snapshot;

/// The outputs that the stacks of a snapshot read from each other.
#[derive(Clone, Default)]
pub(super) struct SharedOutputs {
    pub(super) states: ReadableStates,
    pub(super) cache: Option<Arc<Cache>>,
    /// The results so far. They are valid for one snapshot.
    pub(super) unstable_rows: Arc<DashMap<StackId, Arc<UnstableRows>>>,
}

/// The rows of a stack whose plan needs a part of an output that an apply may change.
#[derive(Default)]
pub(super) struct UnstableRows {
    rows: BTreeSet<RowId>,
    /// The stacks whose outputs may change.
    owners: BTreeSet<StackId>,
}

impl Snapshot {
    /// The outputs of a state whose new shape makes the plans of other stacks fail.
    pub(super) fn reshaped_outputs(&self, key: &SharedKey) -> Vec<Conflict> {
        let SharedKey::State(state) = key else {
            return Vec::new();
        };
        let has_readers = !self.claims.states.readers(state).is_empty();
        let Some(owner) = self.outputs.states.get(state).filter(|_| has_readers) else {
            return Vec::new();
        };
        let (owner, changes) = (owner.owner, self.output_changes(owner.owner));
        let mut victims: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for reader in self.readers_of_reshaped_outputs(state, changes) {
            let stack = self.stacks.lazy(reader);
            for (name, mut location) in changes.find_broken_reads(stack, state, &self.registry) {
                if let Some(source) = self.source(&location.path) {
                    location.span = source.first_line(location.span);
                }
                let location = self.written_location(location);
                victims.entry(name).or_default().push((reader, location));
            }
        }
        let conflicts = victims.into_iter().filter_map(|(name, readers)| {
            let output = MissingOutput {
                state: Arc::new(state.clone()),
                shape_change: changes.reshaped.get(&name).copied(),
                name,
                owner,
                is_recorded: true,
            };
            self.claims.reshaped_output(output, readers)
        });
        conflicts.collect()
    }

    fn readers_of_reshaped_outputs(
        &self,
        state: &StateAddress,
        changes: &OutputChanges,
    ) -> BTreeSet<StackId> {
        if changes.reshaped.is_empty() {
            return BTreeSet::new();
        }
        let by_name = self.claims.output_readers(state).into_iter();
        let reshaped = by_name.filter(|(name, _)| changes.reshaped.contains_key(*name));
        reshaped.flat_map(|(_, readers)| readers).collect()
    }

    /// The stacks whose next apply may change an output from which a row has its planned id or key.
    pub(crate) fn unstable_output_owners(&self, row: RowRef) -> BTreeSet<StackId> {
        let known = self.outputs.unstable_rows.get(&row.stack);
        let unstable = known.map(|rows| Arc::clone(&rows)).unwrap_or_else(|| {
            let rows = Arc::new(self.find_unstable_rows(row.stack).unwrap_or_default());
            self.outputs.unstable_rows.insert(row.stack, rows.clone());
            rows
        });
        let owners = unstable.owners.iter().copied();
        owners
            .filter(|_| unstable.rows.contains(&row.row))
            .collect()
    }

    fn find_unstable_rows(&self, stack: StackId) -> Option<UnstableRows> {
        // A real plan has its own values.
        let stack = self.stacks.get_lazy(stack).filter(|it| it.plan.is_none())?;
        let (mut states, mut owners) = (stack.readable_states.clone(), BTreeSet::new());
        for (address, state) in stack.readable_states.iter() {
            if let Some(lasting) = &self.output_changes(state.owner).lasting {
                states.replace_outputs(address, ReadableOutputs::Shapes(lasting.clone()));
                owners.insert(state.owner);
            }
        }
        (!owners.is_empty()).then(|| UnstableRows {
            rows: (stack.force()).find_rows_that_need_outputs(states, &self.registry),
            owners,
        })
    }

    /// Plans a cached stack only if one of its outputs gets another shape.
    fn output_changes(&self, owner: StackId) -> &OutputChanges {
        let stack = self.stacks.lazy(owner);
        let compute = || OutputChanges::new(stack.force(), &self.registry);
        stack.output_changes.get_or_init(|| {
            let mut computed = None;
            let stored = self.query("outputs", stack, || computed.insert(compute()).to_stored());
            computed.or(stored).unwrap_or_else(compute)
        })
    }

    /// The digest of the stacks whose outputs a stack reads. `None` if one of them cannot be cached.
    pub(crate) fn output_owners_digest(&self, stack: StackId) -> Option<Digest> {
        let states = self.stacks.lazy(stack).readable_states.iter();
        let digests = states.map(|(_, state)| self.stacks.lazy(state.owner).digest);
        digests.collect::<Option<BTreeSet<_>>>().map(Digest::new)
    }
}

#[cfg(test)]
mod tests;
