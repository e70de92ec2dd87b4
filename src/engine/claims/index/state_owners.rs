//! Finds the stacks that write or read a state.
//!
//! A stack owns the state that its `backend` block names, for example by `bucket` and `key`. A
//! stack with the same values in the `config` of a `terraform_remote_state` reads that state.

use gantrycd_base::versions::Versions;
use gantrycd_inputs::project::{StackId, StateAddress};
use imbl::HashMap;

use crate::index::FactsChange;

/// Sorted stacks, by the address of a state.
type StacksByState = HashMap<StateAddress, Vec<StackId>>;

/// The owners and the readers of each state. Cheap to clone.
#[derive(Clone, Default, Debug)]
pub struct StateUsers {
    owners: StacksByState,
    readers: StacksByState,
    /// Owners and readers by pattern. A pattern matches all Terraform workspaces of a stack.
    pattern_owners: StacksByState,
    pattern_readers: StacksByState,
}

impl StateUsers {
    /// The stacks that write this state. There are several if they share it.
    pub fn owners(&self, address: &StateAddress) -> &[StackId] {
        self.owners.get(address).map_or(&[], Vec::as_slice)
    }

    /// The only stack whose backend has this state in another Terraform workspace. That workspace
    /// is no stack before its state is fetched.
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

    /// The states that have an owner.
    pub(crate) fn addresses(&self) -> impl Iterator<Item = &StateAddress> {
        self.owners.keys()
    }

    /// The states that have a reader and no owner.
    pub fn addresses_without_owner(&self) -> impl Iterator<Item = &StateAddress> {
        self.readers
            .keys()
            .filter(|address| !self.owners.contains_key(*address))
    }

    /// The states that have several owners.
    pub fn shared_addresses(&self) -> impl Iterator<Item = &StateAddress> {
        self.owners
            .iter()
            .filter_map(|(address, owners)| (owners.len() > 1).then_some(address))
    }

    /// Updates one stack. Returns the readers of the states that gained or lost it as their owner.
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

/// Moves a stack from its old address to its new one. Returns the readers of both if they differ.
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
