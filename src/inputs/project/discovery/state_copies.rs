//! Recognizes state files that shouldn't become stacks of their own: backups, downloaded copies,
//! and inventories (cached state) left behind by a rename. Otherwise, each of their resources would
//! be reported as a duplicate of the original.
//!
//! Copies are detected by their lineage, their backend address or the objects they contain. When a
//! directory has been renamed, its inventory is handed over to the stack with the new name.

use std::cmp::Reverse;
use std::collections::{HashMap, HashSet};

use crate::project::{StackOrigin, StateAddress, Workspace};
use crate::state::{ObjectSet, State};

use super::discover::FoundStack;

/// Removes each stack whose state is just a copy or an earlier version of another stack's state.
/// Keeping both would make all of their resources duplicates.
pub(super) fn remove_copies(stacks: &mut Vec<FoundStack>) {
    let mut by_lineage: HashMap<&str, Vec<_>> = HashMap::new();
    for (position, stack) in stacks.iter().enumerate() {
        if let Some(state) = &stack.state
            && let Some(lineage) = state.lineage()
        {
            // If two states have the same serial, treat the first as newer.
            let version = (state.file.serial, Reverse(position));
            by_lineage
                .entry(lineage)
                .or_default()
                .push((stack, version));
        }
    }
    let with_files = stacks.iter().filter(|stack| stack.origin.is_backend_file());
    let split: HashSet<_> = with_files.map(|stack| &stack.directory).collect();
    let mut is_copy: Vec<_> = stacks
        .iter()
        .map(|stack| {
            (stack.module.is_none() || split.contains(&stack.directory))
                && was_pushed_elsewhere(stack, stacks)
        })
        .collect();
    for versions in by_lineage.values() {
        for (stack, version @ (_, Reverse(position))) in versions {
            let mut others = versions.iter();
            is_copy[*position] |=
                others.any(|(other, theirs)| is_copy_of(stack, other, version < theirs));
        }
    }
    let mut is_copy = is_copy.into_iter();
    stacks.retain(|_| is_copy.next() == Some(false));
}

/// Moves a renamed directory's inventory to the stack that has a saved plan but no state yet. A
/// plan has no lineage, so [`remove_copies`] can't tell that the two describe the same state.
pub(super) fn move_inventories_to_planned_stacks(
    workspace: &Workspace,
    stacks: &mut Vec<FoundStack>,
) {
    for plan in &workspace.plans {
        let relocated_stack = plan
            .stack_names
            .iter()
            .find_map(|name| stacks.iter().position(|stack| stack.name == *name));
        let Some(relocated_stack) =
            relocated_stack.filter(|relocated_stack| !stacks[*relocated_stack].has_state_file())
        else {
            continue;
        };
        let is_former = |stack: &FoundStack| {
            let mut copies = stack.state.iter().filter(|it| it.file.cached_at.is_some());
            stack.module.is_none()
                && stack.origin.directory().is_some()
                && copies.any(|it| {
                    is_state_of(
                        workspace,
                        &it.file,
                        &stacks[relocated_stack],
                        &plan.prior_state,
                    )
                })
        };
        if let Some(former) = stacks.iter().position(is_former) {
            stacks[relocated_stack].state = stacks[former].state.take();
            stacks.remove(former);
        }
    }
}

/// Whether `copy` is the state of `stack`, either because it was fetched from the same backend
/// address or because it has the same objects as the plan's `prior` state. With a partial backend
/// configuration, only the objects can be compared.
fn is_state_of(workspace: &Workspace, copy: &State, stack: &FoundStack, prior: &State) -> bool {
    let address = stack.backend(workspace).and_then(|backend| {
        StateAddress::new(backend, stack.origin.workspace(), &stack.directory)?
            .to_stored(&workspace.root)
    });
    address
        .zip(copy.address.as_ref())
        .is_some_and(|(own, stored)| own.digest == stored.digest)
        || copy.managed_rows().count() == prior.managed_rows().count()
            && ObjectSet::new(copy).is_covered_by(&[ObjectSet::new(prior)])
}

/// Whether a stack is just a leftover inventory whose state has since moved to other stacks.
/// Running `state push` against an empty address starts a new lineage, so the objects have to be
/// compared instead.
fn was_pushed_elsewhere(stack: &FoundStack, all: &[FoundStack]) -> bool {
    let Some(copy) = stack.state.as_ref().map(|state| &state.file) else {
        return false;
    };
    if copy.address.is_none() || stack.origin.is_external() || stack.origin.is_backend_file() {
        return false;
    }
    if let Some(module) = stack.module {
        // If the `backend` block is complete, the stack can still be applied, so keep it.
        let is_partial = module.backend().is_some_and(|block| {
            StateAddress::new(&block.config, stack.origin.workspace(), &stack.directory).is_none()
        });
        if !is_partial {
            return false;
        }
    }
    let owner_objects: Vec<_> = all
        .iter()
        .filter_map(|other| {
            let state = &other.state.as_ref()?.file;
            let may_own_copy = match stack.module {
                Some(_) => other.origin.is_backend_file() && other.directory == stack.directory,
                // Compare the sizes first, to avoid loading the resources of every state.
                None => other.module.is_some() && state.rows.len() == copy.rows.len(),
            };
            (may_own_copy && state.cached_at >= copy.cached_at).then(|| ObjectSet::new(state))
        })
        .collect();
    !owner_objects.is_empty() && ObjectSet::new(copy).is_covered_by(&owner_objects)
}

/// Whether `stack` is a copy of `other`, given that their states have the same lineage. A copied
/// directory with configuration remains a stack, because it can still be applied.
fn is_copy_of(stack: &FoundStack, other: &FoundStack, is_older: bool) -> bool {
    use StackOrigin::{BackendFile, External, StateOnly};
    let is_beside = stack.directory == other.directory;
    match (&stack.origin, &other.origin) {
        (External { .. }, External { .. }) => is_older,
        (External { .. }, _) => true,
        (_, External { .. }) | (BackendFile { .. }, _) => false,
        // State without configuration is a backup, a download, or the inventory of a renamed
        // directory.
        _ if stack.module.is_none() && other.module.is_some() => true,
        (StateOnly(_), StateOnly(_)) => is_beside && is_older,
        // Adding or renaming a backend file changes the stack's name and leaves the old inventory
        // behind.
        (StateOnly(_), _) | (_, BackendFile { .. }) => is_beside,
        _ => false,
    }
}

/// Moves a deleted directory's cached state to the stack that now uses the same backend address, if
/// there's exactly one such stack and it has no state yet.
pub(super) fn follow_renamed_directories(workspace: &Workspace, stacks: &mut Vec<FoundStack>) {
    let find_stored = |stack: &FoundStack| match stack.module {
        Some(_) => None,
        None => Some(stack.state.as_ref()?.file.address.as_ref()?.digest.clone()),
    };
    // Such state is rare, so usually there's no need to compute the addresses.
    if stacks.iter().find_map(find_stored).is_none() {
        return;
    }
    let mut writers = HashMap::<_, Vec<usize>>::new();
    for (position, stack) in stacks.iter().enumerate() {
        if let Some(backend) = stack.backend(workspace)
            && let Some(address) =
                StateAddress::new(backend, stack.origin.workspace(), &stack.directory)
            && let Some(stored) = address.to_stored(workspace.top_directory_of(&stack.directory))
        {
            writers.entry(stored.digest).or_default().push(position);
        }
    }
    let mut emptied = Vec::new();
    for old in 0..stacks.len() {
        if let Some(address) = find_stored(&stacks[old])
            && let Some(&[new]) = writers.get(&address).map(Vec::as_slice)
            && !stacks[new].has_state_file()
        {
            stacks[new].state = stacks[old].state.take();
            emptied.push(old);
        }
    }
    for position in emptied.into_iter().rev() {
        stacks.remove(position);
    }
}
