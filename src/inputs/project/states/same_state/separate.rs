//! Finds the stacks that certainly have their own state, without a comparison in pairs.

use std::ffi::OsStr;

use rustc_hash::FxHashMap;

use crate::project::StateAddress;

use super::{BackendDigest, StateIdentity, StateKey};

/// A property through which [`StateIdentity::compare`] can find that two stacks may share a state.
#[derive(PartialEq, Eq, Hash)]
enum StateTrait<'a> {
    Key(StateKey<'a>),
    Address(&'a StateAddress),
    Backend(BackendDigest),
    Directory(&'a OsStr),
    NoConfiguration,
}

impl StateIdentity {
    /// For each position: whether that stack shares its state with no other one. A false result
    /// proves nothing.
    pub fn find_separate<'a>(states: impl Iterator<Item = &'a Self> + Clone) -> Vec<bool> {
        // The position with each trait, or `None` for several.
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
