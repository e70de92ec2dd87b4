//! Finds *relocated* stacks, which have the configuration of a stack from the base revision but a
//! different state address.
//!
//! ```hcl
//! terraform {
//!   backend "s3" {
//!     bucket = "states"
//!     key    = "shop/app.tfstate"  # It was "app.tfstate".
//!   }
//! }
//! ```
//!
//! Unless the user migrates the state, the relocated stack starts with an empty one and tries to
//! create all of its objects again.

use std::collections::{BTreeSet, HashSet};

use gantrycd_identity::Mode;
use gantrycd_inputs::project::{StackId, StackInput, StateAddress, WrittenStates};
use gantrycd_plan::LazyStack;

use super::successors::has_configuration;
use crate::harm::abandoned_states::{
    StateContent, is_state_written, managed_ids_of, replacing_backend_files,
};
use crate::model::{AbandonedState, DeploymentDifference};
use crate::snapshot::Snapshot;
use crate::snapshot::revision::Revision;

/// A stack that doesn't exist in the base revision, with the IDs of the objects it manages.
struct AddedStack<'a> {
    stack: &'a StackInput,
    ids: HashSet<&'a str>,
}

/// Lists the states that the change leaves behind, each with the relocated stacks that took over
/// its configuration.
pub(super) fn find_unmigrated_states(
    revision: &Revision,
    older: &Snapshot,
    current: &Snapshot,
    changed: &BTreeSet<StackId>,
) -> Vec<AbandonedState> {
    let mut states: Vec<_> = revision
        .successors
        .iter()
        .filter_map(|(old, new)| {
            find_abandoned_workspaces(
                current,
                older.stacks.lazy(*old),
                current.stacks.lazy((*new)?),
            )
        })
        .collect();
    if revision.abandoned_states.is_empty() {
        return states;
    }
    let added = find_added_stacks(revision, current, changed);
    for (address, &former) in &revision.abandoned_states {
        let old = older.stacks.lazy(former);
        let resource_count = match StateContent::new(old) {
            StateContent::Resources(count) => Some(count),
            StateContent::Unknown if may_have_remote_resources(old, address) => None,
            StateContent::Unknown | StateContent::Empty => continue,
        };
        let relocated_stacks =
            find_relocated_stacks(older, current, old, revision.successor(former), &added);
        let is_explained = relocated_stacks
            .iter()
            .map(|id| current.stacks.lazy(*id))
            .any(|relocated_stack| {
                uses_address_without_backend_config(relocated_stack, address)
                    || resource_count.is_none() && has_known_workspaces(current, relocated_stack)
            });
        // If two stacks swap their state keys, each state is still in use, but by the wrong stack.
        let is_swapped = relocated_stacks == [former]
            && current
                .claims
                .states
                .owners(address)
                .iter()
                .any(|id| revision.edits_address(current.stacks.lazy(*id)));
        if !relocated_stacks.is_empty()
            && !is_explained
            && (is_swapped || !is_state_written(current, address))
        {
            let pattern = old.workspace_pattern().filter(|_| {
                resource_count.is_none()
                    && relocated_stacks == [former]
                    && !matches!(old.written_states(), WrittenStates::Own)
            });
            states.push(AbandonedState {
                former,
                is_for_workspaces: pattern.is_some(),
                address: match pattern {
                    Some(pattern) => pattern.describe_pattern(&older.root),
                    None => address.describe(&older.root),
                },
                resource_count,
                difference: DeploymentDifference::find(
                    old,
                    current.stacks.lazy(relocated_stacks[0]),
                ),
                relocated_stacks,
            });
        }
    }
    drop_absorbed_states(revision, &mut states);
    states
}

/// Removes the state of each deleted stack that is merged into a stack together with others. A
/// stack can't take over several states, so it has to import their objects instead of migrating.
fn drop_absorbed_states(revision: &Revision, states: &mut Vec<AbandonedState>) {
    let relocated_stacks: Vec<_> = states
        .iter()
        .flat_map(|state| state.relocated_stacks.clone())
        .collect();
    states.retain(|state| {
        let relocated_stack = state.relocated_stacks[0];
        revision.successor(state.former).is_some()
            || !revision
                .pasted
                .contains_key(&(state.former, relocated_stack))
            || relocated_stacks
                .iter()
                .filter(|it| **it == relocated_stack)
                .count()
                == 1
    });
}

/// Detects a backend edit that leaves the state of non-default Terraform workspaces behind.
/// Changing `workspace_key_prefix` changes the state address of every workspace except `default`.
fn find_abandoned_workspaces(
    current: &Snapshot,
    old: &LazyStack,
    new: &LazyStack,
) -> Option<AbandonedState> {
    let address = old.workspace_pattern()?;
    let is_abandoned = address != new.workspace_pattern()?
        && old.find_state_address() == new.find_state_address()
        && old.seems_to_use_workspaces()
        && may_have_remote_resources(old, &address)
        && !has_known_workspaces(current, new);
    is_abandoned.then(|| AbandonedState {
        former: old.id,
        address: address.describe_pattern(&current.root),
        resource_count: None,
        relocated_stacks: vec![new.id],
        difference: DeploymentDifference::find(old, new),
        is_for_workspaces: true,
    })
}

fn find_added_stacks<'a>(
    revision: &Revision,
    current: &'a Snapshot,
    changed: &BTreeSet<StackId>,
) -> Vec<AddedStack<'a>> {
    let successors: BTreeSet<_> = revision.successors.values().flatten().copied().collect();
    let stacks = changed
        .difference(&successors)
        .filter_map(|id| current.stacks.get_lazy(*id));
    let stacks =
        stacks.filter(|stack| has_configuration(stack) && stack.completeness.is_deployed());
    let stacks = stacks.filter(|stack| replacing_backend_files(current, stack).is_empty());
    let added = stacks.map(|stack| AddedStack {
        stack,
        ids: managed_ids_of(current, stack.id),
    });
    added.collect()
}

/// Lists the stacks that take over the configuration of `old`. These are its current version
/// (`successor`), and any added stack that manages one of its objects or replaces it in the same
/// directory.
fn find_relocated_stacks(
    older: &Snapshot,
    current: &Snapshot,
    old: &LazyStack,
    successor: Option<StackId>,
    added: &[AddedStack],
) -> Vec<StackId> {
    let old_ids = managed_ids_of(older, old.id);
    let mut relocated_stacks = Vec::new();
    if let Some(id) = successor
        && (id == old.id
            || !is_other_deployment(
                old,
                current.stacks.lazy(id),
                share_name(&old_ids, &managed_ids_of(current, id)),
            ))
    {
        relocated_stacks.push(id);
    }
    for new in added {
        let is_split = successor.is_none() && new.stack.directory == old.directory;
        if is_split || !new.ids.is_disjoint(&old_ids) {
            relocated_stacks.push(new.stack.id);
        }
    }
    relocated_stacks
}

/// Whether `new` resembles `old` but manages different objects. This happens when a change deletes
/// one caller of a module and adds another that only differs in its inputs.
fn is_other_deployment(old: &LazyStack, new: &LazyStack, share_name: Option<bool>) -> bool {
    match (DeploymentDifference::find(old, new), share_name) {
        (Some(DeploymentDifference::Place), _) | (_, Some(false)) => true,
        (Some(DeploymentDifference::Input(_)), None) => {
            old.directory.file_name() != new.directory.file_name()
        }
        _ => false,
    }
}

/// Whether any object in `old` has the same name as one in `new`. Only the last segment of each ID
/// is compared, because a predicted ID may lack its account. Returns `None` if either set is empty.
fn share_name(old: &HashSet<&str>, new: &HashSet<&str>) -> Option<bool> {
    if old.is_empty() || new.is_empty() {
        return None;
    }
    let names: HashSet<_> = old.iter().map(|id| id.rsplit([':', '/']).next()).collect();
    Some(
        new.iter()
            .any(|id| names.contains(&id.rsplit([':', '/']).next())),
    )
}

/// Whether a stack may have resources in a remote state. Local state is excluded, because a
/// directory with neither a backend nor a state file is usually an example.
fn may_have_remote_resources(stack: &StackInput, address: &StateAddress) -> bool {
    let declares_resources = stack.module().is_some_and(|module| {
        let mut resources = module
            .resources()
            .iter()
            .filter_map(|it| it.base().resource());
        module.calls.names().next().is_some() || resources.any(|(mode, ..)| mode == Mode::Managed)
    });
    matches!(address, StateAddress::Remote(_))
        && !stack.is_template()
        && stack.completeness.is_root_module()
        && (declares_resources || !stack.has_all_files())
}

/// Whether a stack that is defined by a backend file would use `address` if it were initialized
/// without `-backend-config`. A new backend file may add a second environment, while the first is
/// still applied without one.
fn uses_address_without_backend_config(stack: &StackInput, address: &StateAddress) -> bool {
    let Some(block) = stack.module().and_then(|module| module.backend()) else {
        return false;
    };
    let own = StateAddress::new(&block.config, &stack.workspace, &stack.directory);
    stack.origin.is_backend_file() && !stack.has_siblings() && own.as_ref() == Some(address)
}

/// Whether `gantrycd.hcl` lists the other Terraform workspaces in a stack's directory, so that each
/// is checked on its own. Otherwise, migrating one of them proves nothing about the rest.
fn has_known_workspaces(snapshot: &Snapshot, stack: &StackInput) -> bool {
    let mut others = snapshot.stacks.iter_lazy();
    !matches!(stack.written_states(), WrittenStates::Own)
        && stack.has_siblings()
        && others.any(|it| it.directory == stack.directory && it.is_declared)
}
