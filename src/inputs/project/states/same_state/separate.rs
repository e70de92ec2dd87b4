//! Finds the stacks that definitely don't share their state with another stack.
//!
//! Calling `StateIdentity::compare` on every pair of stacks would take quadratic time. Two stacks
//! can only share a state if they have something in common, such as a backend address or a
//! directory, so indexing those traits rules out most stacks in linear time.

use std::ffi::OsStr;

use rustc_hash::FxHashMap;

use crate::project::StateAddress;

use super::{BackendDigest, StateIdentity, StateKey};

/// A property that may lead [`StateIdentity::compare`] to conclude that two stacks could share a
/// state.
#[derive(PartialEq, Eq, Hash)]
enum StateTrait<'a> {
    Key(StateKey<'a>),
    Address(&'a StateAddress),
    Backend(BackendDigest),
    Directory(&'a OsStr),
    NoConfiguration,
}

impl StateIdentity {
    /// Returns, for each stack in order, whether its state is definitely its own. `false` only
    /// means that a pairwise comparison is needed.
    pub fn find_separate<'a>(states: impl Iterator<Item = &'a Self> + Clone) -> Vec<bool> {
        // Maps each trait to the index of the only stack that has it, or to `None` if several do.
        let mut owners = FxHashMap::default();
        for (position, state) in states.clone().enumerate() {
            let modules = state
                .modules
                .iter()
                .map(|it| StateTrait::Directory(it.as_os_str()));
            let is_state_only = state.modules.is_empty() && !state.origin.is_external();
            for offered in state.list_traits(is_state_only).chain(modules) {
                let owner = owners.entry(offered).or_insert(Some(position));
                owner.take_if(|owner| *owner != position);
            }
        }
        let is_separate = |(position, state): (usize, &'a Self)| {
            state
                .list_traits(state.file.is_none())
                .all(|it| owners.get(&it).is_none_or(|owner| *owner == Some(position)))
        };
        states.enumerate().map(is_separate).collect()
    }

    fn list_traits(&self, with_no_configuration: bool) -> impl Iterator<Item = StateTrait<'_>> {
        let traits = [
            Some(StateTrait::Key(self.key())),
            self.address.as_ref().map(StateTrait::Address),
            self.backend
                .filter(|it| it.has_remote_location)
                .map(StateTrait::Backend),
            Some(StateTrait::Directory(self.directory.as_os_str())),
            with_no_configuration.then_some(StateTrait::NoConfiguration),
        ];
        traits.into_iter().flatten()
    }
}
