//! Finds the stacks whose states `terraform_remote_state` data sources read.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

use crate::plan::{IdentityAfter, Stack, Stacks};
use crate::project::{StackId, StateAddress};

use super::{RowOrStack, RowRef, StackDependency, Timing};

/// The stacks by the address of their state. Cheap to clone.
#[derive(Clone, Default, Debug)]
pub(crate) struct StateOwners(Arc<HashMap<StateAddress, Vec<StackId>>>);

impl StateOwners {
    pub(super) fn new(stacks: &Stacks) -> Self {
        let mut owners: HashMap<_, Vec<StackId>> = HashMap::new();
        for stack in stacks {
            if let Some(address) = &stack.state_address {
                owners.entry(address.clone()).or_default().push(stack.id);
            }
        }
        Self(Arc::new(owners))
    }

    /// Updates the index after some stacks changed. Returns the stacks whose dependencies may
    /// differ now.
    pub(super) fn update(
        &mut self,
        before: &Stacks,
        stacks: &Stacks,
        changed: &BTreeSet<StackId>,
    ) -> Vec<StackId> {
        let is_reader = |at: &StackId| reads_states(&before[*at]) || reads_states(&stacks[*at]);
        let mut readers: Vec<_> = changed.iter().copied().filter(is_reader).collect();
        if changed
            .iter()
            .any(|at| before[*at].state_address != stacks[*at].state_address)
        {
            *self = Self::new(stacks);
            readers.extend(state_readers(stacks));
        }
        readers
    }

    /// The stacks with this state. There are several if they share it.
    pub(crate) fn get(&self, address: &StateAddress) -> &[StackId] {
        self.0.get(address).map_or(&[], |it| it)
    }

    /// The dependencies of one stack on the states of others.
    pub(super) fn dependencies(&self, stacks: &Stacks, reader: StackId) -> Vec<StackDependency> {
        let stack = &stacks[reader];
        let mut dependencies = Vec::new();
        for read in &stack.remote_states {
            let is_own_state = stack.state_address.as_ref() == Some(&read.address);
            let Some(row) = read.row.filter(|_| !is_own_state) else {
                continue;
            };
            // Only a state can show that the data source is new.
            let is_recorded = stack.state.is_none() || stack.record(row).is_some();
            let is_planned = stack.rows[row].change.identity_after != IdentityAfter::Gone;
            dependencies.extend(
                self.get(&read.address)
                    .iter()
                    .map(|&stack| StackDependency {
                        reader: RowRef { stack: reader, row },
                        owner: RowOrStack { stack, row: None },
                        timing: Timing::new(is_recorded, is_planned),
                    }),
            );
        }
        dependencies
    }
}

/// The stacks that read a state.
pub(super) fn state_readers(stacks: &Stacks) -> impl Iterator<Item = StackId> {
    stacks.ids().filter(|at| reads_states(&stacks[*at]))
}

fn reads_states(stack: &Stack) -> bool {
    !stack.remote_states.is_empty()
}

#[cfg(test)]
mod tests;
