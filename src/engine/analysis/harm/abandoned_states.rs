//! Finds state that is left behind at its old backend address when a configuration moves to a new
//! one.
//!
//! ```hcl
//! terraform {
//!   backend "s3" {
//!     bucket = "acme-states"
//!     key    = "prod/shop.tfstate" # was "prod/app.tfstate"
//!   }
//! }
//! ```
//!
//! Unless the state is migrated, the next apply starts from scratch and creates every resource
//! again. A stack that has the old state's configuration but a different state address is called a
//! *relocated stack*.
//!
//! Abandoned state is detected either from a cached copy of it or by comparing with the base
//! revision.

use std::cell::LazyCell;
use std::collections::{BTreeSet, HashSet};

use gantrycd_identity::Mode;
use gantrycd_inputs::project::{StackId, StackInput, StackState, StateAddress};
use gantrycd_plan::moves::select_declared;
use gantrycd_plan::{Action, LazyStack};

use crate::model::{AbandonedState, DeploymentDifference};
use crate::snapshot::Snapshot;

impl AbandonedState {
    /// Whether the stack that wrote this state still exists but no longer has a backend.
    pub fn has_lost_backend(&self, snapshot: &Snapshot) -> bool {
        self.relocated_stacks == [self.former]
            && snapshot.stacks.lazy(self.former).backend.is_none()
    }
}

/// What is known about the state at a stack's current address.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum StateContent {
    Resources(usize),
    /// The state doesn't exist, or contains no managed resources.
    Empty,
    Unknown,
}

impl StateContent {
    pub fn new(stack: &StackInput) -> Self {
        if let Some(plan) = stack.given_plan() {
            return Self::from_count(plan.prior_state.managed_rows().count());
        }
        let address = stack.stored_address(&stack.workspace).map(|it| it.digest);
        let is_from_address = |state: &&StackState| match &state.file.address {
            Some(stored) => Some(&stored.digest) == address.as_ref(),
            // State with no recorded address is only known to belong here if the stack uses local
            // state.
            None => address.is_none(),
        };
        match stack.local_state().filter(is_from_address) {
            Some(state) => Self::from_count(state.file.managed_rows().count()),
            None if stack.is_never_applied() => Self::Empty,
            None => Self::Unknown,
        }
    }

    fn from_count(count: usize) -> Self {
        match count {
            0 => Self::Empty,
            _ => Self::Resources(count),
        }
    }

    pub(crate) fn has_resources(self) -> bool {
        matches!(self, Self::Resources(_))
    }
}

/// Finds the abandoned states whose resources would be created again by the relocated stacks.
pub fn find_abandoned_states(snapshot: &Snapshot) -> Vec<AbandonedState> {
    let mut states = find_abandoned_copies(snapshot);
    if let Some(revision) = &snapshot.revision {
        for older in &revision.inherited_states {
            match states
                .iter_mut()
                .find(|stored| stored.former == older.former)
            {
                // The cached state comes from an address that is even older than the base
                // revision's.
                Some(stored)
                    if revision
                        .edited
                        .get(&older.former)
                        .is_some_and(|it| it.foreign_state.is_some()) =>
                {
                    stored.clone_from(older);
                }
                Some(stored) => {
                    stored.difference = older.difference.clone().or(stored.difference.take())
                }
                None => states.push(older.clone()),
            }
        }
    }
    // When a stack is split, one relocated stack may receive the whole state while the others are
    // new environments. So only report the state if all of them may lack one.
    states.retain(|state| {
        let mut relocated_stacks = state
            .relocated_stacks
            .iter()
            .map(|id| snapshot.stacks.lazy(*id));
        // Without its backend, a directory may look like a module, but we know that it was a stack.
        let is_stack = |relocated_stack: &LazyStack| {
            relocated_stack.completeness.is_root_module() || state.has_lost_backend(snapshot)
        };
        relocated_stacks
            .clone()
            .all(|relocated_stack| is_stack(relocated_stack) && may_lack_state(relocated_stack))
            && relocated_stacks.any(|relocated_stack| !imports_everything(relocated_stack))
    });
    states
}

/// Returns the stack's cached copy of a state that it no longer writes to, if any.
pub fn find_abandoned_copy<'a>(
    snapshot: &Snapshot,
    stack: &'a StackInput,
) -> Option<&'a StackState> {
    if stack.has_only_state() && snapshot.may_hide_stack(&stack.directory) {
        return None;
    }
    if let Some(copy) = stack.foreign_state.as_ref().or(stack.orphaned_copy()) {
        return Some(copy).filter(|copy| !copy.file.is_absent);
    }
    let copy = stack.local_state()?;
    if copy.file.address.is_none() || replacing_backend_files(snapshot, stack).is_empty() {
        return None;
    }
    Some(copy)
}

/// Lists the stacks that supersede `stack`: those defined by `-backend-config` files in its
/// directory, if its own backend address is incomplete without one. In that case, `stack` only
/// exists because of its cached state.
pub(crate) fn replacing_backend_files(snapshot: &Snapshot, stack: &StackInput) -> Vec<StackId> {
    if !stack.has_siblings() || stack.origin.is_backend_file() || stack.address_gap().is_none() {
        return Vec::new();
    }
    let siblings = snapshot.stacks.iter_lazy();
    let siblings =
        siblings.filter(|it| it.origin.is_backend_file() && it.directory == stack.directory);
    siblings.map(|sibling| sibling.id).collect()
}

/// Whether any stack writes to the state at `address`, including from another Terraform workspace
/// or repository.
pub fn is_state_written(snapshot: &Snapshot, address: &StateAddress) -> bool {
    snapshot.claim_indexes().any(|claims| {
        let states = &claims.states;
        !states.owners(address).is_empty() || states.workspace_owner(address).is_some()
    })
}

/// Returns the IDs of the objects that a stack manages, both from its state and predicted.
pub(crate) fn managed_ids_of(snapshot: &Snapshot, stack: StackId) -> HashSet<&str> {
    let objects = snapshot.claims.facts(stack).managed_ids();
    objects.map(|object| object.id).collect()
}

fn find_abandoned_copies(snapshot: &Snapshot) -> Vec<AbandonedState> {
    let written = LazyCell::new(|| {
        let addresses = snapshot
            .stacks
            .iter_lazy()
            .filter_map(|stack| stack.stored_address(&stack.workspace));
        addresses
            .map(|address| address.digest)
            .collect::<HashSet<_>>()
    });
    let mut states = Vec::new();
    for stack in snapshot.stacks.iter_lazy() {
        let Some(copy) = find_abandoned_copy(snapshot, stack) else {
            continue;
        };
        let Some(address) = &copy.file.address else {
            continue;
        };
        let resource_count = copy.file.managed_rows().count();
        if resource_count == 0 || written.contains(&address.digest) {
            continue;
        }
        let relocated_stacks = find_stacks_relocated_from_copy(snapshot, stack);
        if let Some(&relocated_stack) = relocated_stacks.first()
            && !is_one_of_several_sources(snapshot, stack, snapshot.stacks.lazy(relocated_stack))
        {
            states.push(AbandonedState {
                difference: find_missing_block(copy, snapshot.stacks.lazy(relocated_stack)),
                former: stack.id,
                address: address.text.to_string(),
                resource_count: Some(resource_count),
                relocated_stacks,
                is_for_workspaces: false,
            });
        }
    }
    states
}

/// Lists the stacks that currently have the configuration for `former`'s [abandoned
/// copy](find_abandoned_copy).
pub fn find_stacks_relocated_from_copy(snapshot: &Snapshot, former: &LazyStack) -> Vec<StackId> {
    if former.foreign_state.is_some() {
        return vec![former.id];
    }
    if former.orphaned_copy().is_none() {
        return replacing_backend_files(snapshot, former);
    }
    // Without Git, only a matching object ID shows where a directory has moved. Matching blocks
    // don't, because they appear in every environment that uses the module.
    let ids = managed_ids_of(snapshot, former.id);
    let others = snapshot
        .stacks
        .iter_lazy()
        .filter(|it| it.tree.is_some() && it.local_state().is_none());
    let relocated_stacks = others.filter(|other| {
        let mut objects = snapshot.claims.facts(other.id).managed_ids();
        other.completeness.is_deployed() && objects.any(|object| ids.contains(object.id))
    });
    relocated_stacks
        .map(|relocated_stack| relocated_stack.id)
        .collect()
}

/// Whether `new` combines the objects of `old` and at least one other deleted stack, and therefore
/// has to import `old`'s objects instead of taking over its state.
pub(super) fn is_one_of_several_sources(
    snapshot: &Snapshot,
    old: &LazyStack,
    new: &LazyStack,
) -> bool {
    let ids = managed_ids_of(snapshot, new.id);
    let has_its_objects = |stack: &LazyStack| {
        stack.orphaned_copy().is_some()
            && snapshot
                .claims
                .facts(stack.id)
                .managed_ids()
                .any(|object| ids.contains(object.id))
    };
    has_its_objects(old)
        && snapshot
            .revision
            .as_ref()
            .is_none_or(|it| it.successor(old.id) != Some(new.id))
        && snapshot
            .stacks
            .iter_lazy()
            .any(|other| other.id != old.id && has_its_objects(other))
}

fn find_missing_block(
    copy: &StackState,
    relocated_stack: &LazyStack,
) -> Option<DeploymentDifference> {
    let recorded: BTreeSet<_> = copy.file.managed_rows().map(|row| &row.address).collect();
    let declared = select_declared(
        &relocated_stack.evaluation_context(),
        recorded.iter().copied(),
    );
    let missing = recorded.difference(&declared).next()?;
    Some(DeploymentDifference::MissingBlock(missing.to_string()))
}

/// Whether the stack's state address is known and the state there may be empty. If the address is
/// unknown or contains a hole, the stack may still be writing to the old state.
fn may_lack_state(stack: &StackInput) -> bool {
    stack.find_state_address().is_some()
        && !stack.is_template()
        && !StateContent::new(stack).has_resources()
}

/// Whether the stack imports all of its managed resources, so that it doesn't need the old state.
fn imports_everything(stack: &LazyStack) -> bool {
    let stack = stack.force().temporary();
    let rows = stack.rows.unpack_all().iter_enumerated();
    let mut managed = rows
        .filter(|(row, _)| stack.address(*row).mode == Mode::Managed)
        .peekable();
    managed.peek().is_some()
        && managed.all(|(_, row)| row.change.action == Action::Import)
        && !stack.has_unidentified_resources()
}
