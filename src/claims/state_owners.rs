//! Finds the stacks that write or read a state.

use imbl::HashMap;

use crate::project::{StackId, StateAddress};

use super::index::FactsChange;

/// Sorted stacks, by the address of a state.
type StacksByState = HashMap<StateAddress, Vec<StackId>>;

/// The owners and the readers of each state. Cheap to clone.
#[derive(Clone, Default, Debug)]
pub(crate) struct StateUsers {
    owners: StacksByState,
    readers: StacksByState,
}

impl StateUsers {
    /// The stacks that write this state. There are several if they share it.
    pub(crate) fn owners(&self, address: &StateAddress) -> &[StackId] {
        self.owners.get(address).map_or(&[], Vec::as_slice)
    }

    pub(crate) fn readers(&self, address: &StateAddress) -> &[StackId] {
        self.readers.get(address).map_or(&[], Vec::as_slice)
    }

    /// The states that have an owner.
    pub(super) fn addresses(&self) -> impl Iterator<Item = &StateAddress> {
        self.owners.keys()
    }

    /// Updates one stack. Returns the readers of the states that gained or lost it as their owner.
    pub(super) fn update(&mut self, change: &FactsChange) -> Vec<StackId> {
        for address in change.old.iter().flat_map(|facts| facts.read_states()) {
            remove(&mut self.readers, address, change.stack);
        }
        for address in change.new.iter().flat_map(|facts| facts.read_states()) {
            insert(&mut self.readers, address, change.stack);
        }
        let [old, new] =
            [&change.old, &change.new].map(|facts| facts.as_ref()?.state.address.as_ref());
        if old == new {
            return Vec::new();
        }
        if let Some(address) = old {
            remove(&mut self.owners, address, change.stack);
        }
        if let Some(address) = new {
            insert(&mut self.owners, address, change.stack);
        }
        let addresses = old.into_iter().chain(new);
        addresses
            .flat_map(|address| self.readers(address))
            .copied()
            .collect()
    }
}

fn insert(states: &mut StacksByState, address: &StateAddress, stack: StackId) {
    let stacks = states.entry(address.clone()).or_default();
    if let Err(position) = stacks.binary_search(&stack) {
        stacks.insert(position, stack);
    }
}

fn remove(states: &mut StacksByState, address: &StateAddress, stack: StackId) {
    if let Some(stacks) = states.get_mut(address) {
        stacks.retain(|other| *other != stack);
        if stacks.is_empty() {
            states.remove(address);
        }
    }
}

#[cfg(test)]
mod tests;
