//! Finds the stacks that have the configuration of an older stack, but another state address.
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
//! Such a stack is an heir of the older one. Unless the user migrates the state, the heir starts
//! with an empty one, and creates all objects again.

use std::collections::{BTreeSet, HashSet};

use gantrycd_identity::Mode;
use gantrycd_inputs::project::{StackId, StackInput, StateAddress};
use gantrycd_plan::LazyStack;

use super::successors::has_configuration;
use crate::harm::abandoned_states::{
    StateContent, is_state_written, managed_ids_of, replacing_backend_files,
};
use crate::model::{AbandonedState, DeploymentDifference};
use crate::snapshot::Snapshot;
use crate::snapshot::revision::Revision;

/// A stack that the older revision lacks.
struct AddedStack<'a> {
    stack: &'a StackInput,
    ids: HashSet<&'a str>,
}

/// Lists the states that the change leaves behind, each with its heirs.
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
                    || resource_count.is_none() && has_applied_workspace(current, relocated_stack)
            });
        // After an exchange of two keys, each state has a writer, but the wrong one.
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
            states.push(AbandonedState {
                former,
                address: address.describe(&older.root),
                resource_count,
                difference: DeploymentDifference::find(
                    old,
                    current.stacks.lazy(relocated_stacks[0]),
                ),
                relocated_stacks,
                is_for_workspaces: false,
            });
        }
    }
    drop_absorbed_states(revision, &mut states);
    states
}

/// Drops the states of deleted stacks that one heir absorbs. One stack cannot take several
/// states. It must import the objects of the stacks that it absorbs.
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

/// Finds the states of Terraform workspaces that an edit of the backend leaves behind. A new
/// `workspace_key_prefix` moves the states of all workspaces but `default`.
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
        && !has_applied_workspace(current, new);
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

/// Whether a similar stack has other objects than the old one. A change can delete one caller of a
/// module and add another. Only their inputs differ.
fn is_other_deployment(old: &LazyStack, new: &LazyStack, share_name: Option<bool>) -> bool {
    match (DeploymentDifference::find(old, new), share_name) {
        (Some(DeploymentDifference::Place), _) | (_, Some(false)) => true,
        (Some(DeploymentDifference::Input(_)), None) => {
            old.directory.file_name() != new.directory.file_name()
        }
        _ => false,
    }
}

/// Whether two stacks have an object with the same name. It compares only the names, because a
/// predicted id may lack its account. Returns `None` if a stack has no id.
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

/// Whether a stack may have resources in a remote state. A directory without a backend and a state
/// is usually an example.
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

/// Whether the stack of a backend file has this state address without `-backend-config`. A backend
/// file can add an environment, while the first one is still applied without a file.
fn uses_address_without_backend_config(stack: &StackInput, address: &StateAddress) -> bool {
    let Some(block) = stack.module().and_then(|module| module.backend()) else {
        return false;
    };
    let own = StateAddress::new(&block.config, &stack.workspace, &stack.directory);
    stack.origin.is_backend_file() && !stack.has_siblings() && own.as_ref() == Some(address)
}

/// Whether another Terraform workspace of the same directory has resources. If the states of the
/// other Terraform workspaces were moved, `default` is probably unused.
fn has_applied_workspace(snapshot: &Snapshot, stack: &StackInput) -> bool {
    stack.has_siblings()
        && snapshot.stacks.iter_lazy().any(|other| {
            other.directory == stack.directory
                && other.workspace != stack.workspace
                && StateContent::new(other).has_resources()
        })
}
