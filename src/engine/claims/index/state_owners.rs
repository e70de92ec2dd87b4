//! Tracks which stacks write and read each state, which connects the readers of outputs to the
//! stack that provides them.
//!
//! A stack *owns* the state that its `backend` block points to, for example through `bucket` and
//! `key`. A stack *reads* that state if the `config` of one of its `terraform_remote_state` data
//! sources has the same values.

use gantrycd_base::versions::Versions;
use gantrycd_inputs::project::{StackId, StateAddress};
use imbl::HashMap;

use crate::index::FactsChange;

/// Maps a state address to a sorted list of stacks.
type StacksByState = HashMap<StateAddress, Vec<StackId>>;

/// The stacks that write and read each state. Cheap to clone.
#[derive(Clone, Default, Debug)]
pub struct StateUsers {
    owners: StacksByState,
    readers: StacksByState,
    /// Like `owners`, but keyed by a pattern that matches the state addresses of all of a stack's
    /// Terraform workspaces. `pattern_readers` does the same for `readers`.
    pattern_owners: StacksByState,
    pattern_readers: StacksByState,
}

impl StateUsers {
    /// Returns the stacks that write a state. There is more than one if they share it.
    pub fn owners(&self, address: &StateAddress) -> &[StackId] {
        self.owners.get(address).map_or(&[], Vec::as_slice)
    }

    /// Finds the stack that writes `address` in another Terraform workspace, which doesn't become a
    /// stack of its own until its state is fetched. Returns `None` if the address has a direct
    /// owner, or unless exactly one stack matches.
    pub fn workspace_owner(&self, address: &StateAddress) -> Option<StackId> {
        if self.owners.contains_key(address) {
            return None;
        }
        let patterns = address.workspace_patterns();
        let mut owners = patterns
            .iter()
            .filter_map(|it| self.pattern_owners.get(it))
            .flatten();
        let owner = *owners.next()?;
        owners.next().is_none().then_some(owner)
    }

    pub fn readers(&self, address: &StateAddress) -> &[StackId] {
        self.readers.get(address).map_or(&[], Vec::as_slice)
    }

    /// Lists the states that some stack writes.
    pub(crate) fn addresses(&self) -> impl Iterator<Item = &StateAddress> {
        self.owners.keys()
    }

    /// Lists the states that are read, but that no known stack writes.
    pub fn addresses_without_owner(&self) -> impl Iterator<Item = &StateAddress> {
        self.readers
            .keys()
            .filter(|address| !self.owners.contains_key(*address))
    }

    /// Lists the states that several stacks write.
    pub fn shared_addresses(&self) -> impl Iterator<Item = &StateAddress> {
        self.owners
            .iter()
            .filter_map(|(address, owners)| (owners.len() > 1).then_some(address))
    }

    /// Applies a change to one stack's facts, and returns the readers of any state that the stack
    /// started or stopped writing.
    pub(crate) fn update(&mut self, change: &FactsChange) -> Vec<StackId> {
        let stack = change.stack;
        for address in change.old.iter().flat_map(|facts| facts.read_states()) {
            remove(&mut self.readers, address, stack);
            for pattern in address.workspace_patterns() {
                remove(&mut self.pattern_readers, &pattern, stack);
            }
        }
        for address in change.new.iter().flat_map(|facts| facts.read_states()) {
            insert(&mut self.readers, address, stack);
            for pattern in address.workspace_patterns() {
                insert(&mut self.pattern_readers, &pattern, stack);
            }
        }
        let facts = Versions {
            old: &change.old,
            new: &change.new,
        };
        let states = facts.map(|facts| Some(&facts.as_ref()?.state));
        let addresses = states.map(|state| state?.address.as_ref());
        let patterns = states.map(|state| state?.workspace_pattern.as_ref());
        let mut readers = move_owner(&mut self.owners, &self.readers, addresses, stack);
        let units = states.map(|state| state?.unit_address.as_ref());
        readers.extend(move_owner(&mut self.owners, &self.readers, units, stack));
        readers.extend(move_owner(
            &mut self.pattern_owners,
            &self.pattern_readers,
            patterns,
            stack,
        ));
        readers
    }
}

/// Moves `stack` from its old state address to its new one, and returns the readers of both. Does
/// nothing if the address is unchanged.
fn move_owner(
    owners: &mut StacksByState,
    readers: &StacksByState,
    Versions { old, new }: Versions<Option<&StateAddress>>,
    stack: StackId,
) -> Vec<StackId> {
    if old == new {
        return Vec::new();
    }
    if let Some(address) = old {
        remove(owners, address, stack);
    }
    if let Some(address) = new {
        insert(owners, address, stack);
    }
    let addresses = old.into_iter().chain(new);
    addresses
        .filter_map(|it| readers.get(it))
        .flatten()
        .copied()
        .collect()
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
