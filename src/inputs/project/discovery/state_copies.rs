//! Finds the state files that make no stack: backups, downloads and outdated inventories.

use std::cmp::Reverse;
use std::collections::HashMap;

use crate::inputs::project::StackOrigin;

use super::discover::FoundStack;

/// Removes each stack whose state is only a copy or an earlier version of another stack's state.
/// With both, all its resources would be duplicates.
pub(super) fn remove_copies(stacks: &mut Vec<FoundStack>) {
    let mut by_lineage: HashMap<&str, Vec<_>> = HashMap::new();
    for (position, stack) in stacks.iter().enumerate() {
        if let Some(state) = &stack.state
            && let Some(lineage) = state.lineage()
        {
            // Of two equal versions, the first counts as newer.
            let version = (state.file.serial, Reverse(position));
            by_lineage
                .entry(lineage)
                .or_default()
                .push((stack, version));
        }
    }
    let mut is_copy = vec![false; stacks.len()];
    for versions in by_lineage.values() {
        for (stack, version @ (_, Reverse(position))) in versions {
            let mut others = versions.iter();
            is_copy[*position] =
                others.any(|(other, theirs)| is_copy_of(stack, other, version < theirs));
        }
    }
    let mut is_copy = is_copy.into_iter();
    stacks.retain(|_| is_copy.next() == Some(false));
}

/// Decides between two stacks whose states have one lineage. A copied directory stays a stack,
/// because the user can apply it.
fn is_copy_of(stack: &FoundStack, other: &FoundStack, is_older: bool) -> bool {
    use StackOrigin::{BackendFile, External, StateOnly};
    let is_beside = stack.directory == other.directory;
    match (&stack.origin, &other.origin) {
        (External { .. }, External { .. }) => is_older,
        (External { .. }, _) => true,
        (_, External { .. }) | (BackendFile { .. }, _) => false,
        // A backup, a download, or the inventory of a directory that was renamed.
        _ if stack.module.is_none() && other.module.is_some() => true,
        (StateOnly(_), StateOnly(_)) => is_beside && is_older,
        // Adding or renaming a backend file renames its stack, and leaves the old inventory.
        (StateOnly(_), _) | (_, BackendFile { .. }) => is_beside,
        _ => false,
    }
}
