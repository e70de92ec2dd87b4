//! Collects the object IDs and names that appear in the configuration of all stacks, to find
//! dependencies that aren't in any state yet.
//!
//! ```hcl
//! # app: this block hasn't been applied yet, and stack `network` deletes the security group.
//! resource "aws_lb" "web" { security_groups = ["sg-0a1b2c3d4e5f60718"] }
//! ```
//!
//! The only way to discover this dependency is to evaluate the argument. This module also selects
//! which *losses* (resources whose next apply makes an ID disappear) must be rechecked after such
//! an argument is edited.

use std::collections::BTreeSet;

use gantrycd_claims::{
    ConfiguredUses, RowRef, SharedKey, User, can_use, list_losses, losing_rows, loss_key,
    loss_keys_of_id, lost_ids, object_of, rows_losing, users_of,
};
use gantrycd_inputs::project::StackId;
use gantrycd_plan::uses::{ArgumentIds, ExportedObject, Reference, reports_unknown_ids};
use rayon::prelude::*;

use crate::snapshot::Snapshot;
use crate::snapshot::update::MAX_ACTIVE_STACKS;

/// With up to this many losses, all of them are rechecked after any edit.
const FEW_LOSSES: usize = 16;

/// Returns the IDs and names in the configuration of all stacks. The first call waits for other
/// threads, so the caller must not hold a lock.
pub fn configured_uses(snapshot: &Snapshot) -> &ConfiguredUses {
    snapshot.query_cache.get_or_compute(|| {
        let stacks = snapshot.stacks.iter_lazy().as_slice().par_iter();
        let found = stacks.map(|stack| (stack.id, stack.argument_ids()));
        ConfiguredUses::new(
            &found.collect::<Vec<_>>(),
            &list_former_objects(snapshot),
            |stack, reference| is_applied(snapshot, stack, reference),
        )
    })
}

/// Lists the objects that the change under review both destroys and removes from an output or
/// parameter. Consumers keep the old value until their own next apply.
fn list_former_objects(snapshot: &Snapshot) -> Vec<(StackId, ExportedObject)> {
    let mut found = Vec::new();
    for (&id, old) in snapshot.revision.iter().flat_map(|it| &it.edited) {
        let Some(new) = snapshot
            .stacks
            .get_lazy(id)
            .filter(|it| it.outline.removes_objects)
        else {
            continue;
        };
        let kept: BTreeSet<_> = new
            .argument_ids()
            .exported
            .iter()
            .map(|it| &it.block.address)
            .collect();
        for object in &old.argument_ids().exported {
            if !kept.contains(&object.block.address) {
                found.extend(object.find_destroyed(new.force()).map(|it| (id, it)));
            }
        }
    }
    found
}

/// Whether a reference is assumed to have been part of the stack's last apply. A reference added by
/// the change under review is not: it receives the value from after the upstream stack's apply.
fn is_applied(snapshot: &Snapshot, stack: StackId, reference: &Reference) -> bool {
    let Some(revision) = snapshot.revision.as_ref().filter(|it| it.edits(stack)) else {
        return true;
    };
    let older = revision
        .edited
        .get(&stack)
        .map(|old| &old.argument_ids().references);
    older
        .into_iter()
        .flatten()
        .any(|old| old.export.overlaps(&reference.export))
}

/// Computes [`configured_uses`] up front if any of `keys` involves a loss. Call this before
/// searching several keys in parallel, or each thread would compute it separately.
pub fn prepare_users(snapshot: &Snapshot, keys: &[SharedKey]) {
    if keys
        .iter()
        .any(|key| !losing_rows(&snapshot.claims, key).is_empty())
    {
        configured_uses(snapshot);
    }
}

/// Returns the keys of the losses whose IDs may appear in the arguments of `stacks`.
pub fn find_configured_losses(snapshot: &Snapshot, stacks: &BTreeSet<StackId>) -> Vec<SharedKey> {
    if stacks.is_empty() {
        return Vec::new();
    }
    // With few losses or many stacks, rechecking all losses is faster than evaluating the stacks
    // one by one.
    if list_losses(&snapshot.claims).nth(FEW_LOSSES).is_none() || stacks.len() > MAX_ACTIVE_STACKS {
        let losses = list_losses(&snapshot.claims);
        return losses
            .map(|(owner, _)| loss_key(&snapshot.claims, owner))
            .collect();
    }
    let stacks = stacks.iter().filter_map(|id| snapshot.stacks.get_lazy(*id));
    stacks
        .flat_map(|stack| list_loss_keys(snapshot, stack.argument_ids()))
        .collect()
}

/// Like [`find_configured_losses`], but only considers arguments that have already been evaluated.
/// An existing finding can only refer to these stacks' arguments under the returned keys.
pub fn known_configured_losses(snapshot: &Snapshot, stacks: &BTreeSet<StackId>) -> Vec<SharedKey> {
    let stacks = stacks.iter().filter_map(|id| snapshot.stacks.get_lazy(*id));
    let query_cache = stacks.filter_map(|stack| stack.query_cache.get::<ArgumentIds>());
    query_cache
        .flat_map(|ids| list_loss_keys(snapshot, ids))
        .collect()
}

fn list_loss_keys(snapshot: &Snapshot, ids: &ArgumentIds) -> Vec<SharedKey> {
    let claims = &snapshot.claims;
    let mut keys: Vec<_> = ids
        .hashes()
        .flat_map(|id| loss_keys_of_id(claims, id))
        .collect();
    let read: BTreeSet<_> = ids.references.iter().map(|it| &it.export.state).collect();
    if read.is_empty() && ids.exported.is_empty() {
        return keys;
    }
    for stack in snapshot.stacks.iter_lazy() {
        // If this isn't cached, the stack has been edited, and its losses are rechecked anyway.
        let Some(owner) = stack.query_cache.get::<ArgumentIds>() else {
            continue;
        };
        let objects = owner
            .exported
            .iter()
            .filter(|it| std::ptr::eq(owner, ids) || read.contains(&it.export.state));
        for (row, _) in objects.filter_map(|it| it.recorded) {
            if claims.has_stack(stack.id) && claims.facts(stack.id).ids.lost_by_row(row).is_some() {
                keys.push(loss_key(
                    claims,
                    RowRef {
                        stack: stack.id,
                        row,
                    },
                ));
            }
        }
    }
    keys
}

/// Lists the arguments of stack `user` whose values are uncertain and could refer to an object that
/// another stack removes.
pub fn find_unknown_uses(snapshot: &Snapshot, user: StackId) -> Vec<&str> {
    let stack = snapshot.stacks.lazy(user);
    let claims = &snapshot.claims;
    if list_losses(claims).next().is_none()
        || !claims.has_stack(user)
        || !reports_unknown_ids(stack)
    {
        return Vec::new();
    }
    let ids = stack.argument_ids();
    let mut found = Vec::new();
    let is_loss =
        |owner, id| can_use(claims, user.into(), owner, id) && lost_ids(claims, owner).is_some();
    for argument in ids.known.iter() {
        let id = argument.mention.id;
        let is_meant = |owner| {
            let users = users_of(claims, &object_of(claims, owner), configured_uses(snapshot));
            users.iter().any(|user| {
                matches!(
                    user,
                    User::Argument(_, it, confidence)
                        if std::ptr::eq(*it, argument) && !confidence.is_possible()
                )
            })
        };
        if let Some(name) = &argument.gap
            && rows_losing(claims, id).any(|owner| is_loss(owner, id) && is_meant(owner))
        {
            found.push(name.as_str());
        }
    }
    if ids.unknown.is_empty() {
        return found;
    }
    let mut losses: Vec<_> = list_losses(claims).collect();
    losses.retain(|(owner, lost)| lost.ids.iter().any(|id| is_loss(*owner, *id)));
    for unknown in &ids.unknown {
        if losses
            .iter()
            .any(|(owner, lost)| unknown.may_be(&snapshot.address(*owner).resource_type, lost))
        {
            found.push(&unknown.argument);
        }
    }
    found
}
