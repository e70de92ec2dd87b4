//! Looks up *losses*: [rows](gantrycd_identity::StateRow) whose ID or name ceases to exist with the
//! next apply.
//!
//! Deleting a security group, for example, loses its `sg-…` ID, which breaks other stacks that have
//! the ID in an argument. Findings are computed per `SharedKey`, so this module also maps each loss
//! to its key and back.

use gantrycd_identity::IdHash;
use gantrycd_plan::uses::LostIds;

use crate::index::ClaimIndex;
use crate::index::keys::KeyKind;
use crate::model::{ObjectKey, RowRef, SharedKey};

/// Lists every resource instance that loses an ID or name, along with what it loses.
pub fn list_losses(claims: &ClaimIndex) -> impl Iterator<Item = (RowRef, &LostIds)> {
    let stacks = claims
        .losing_stacks
        .iter()
        .map(|stack| claims.facts(*stack));
    stacks.flat_map(|facts| facts.ids.lost.iter().map(|it| (facts.row(it.row), it)))
}

/// Returns the key under which a resource instance's loss is checked. If a removed object has an
/// identity, that is the key, so data sources that read the object and resources that mention its
/// ID are checked together.
pub fn loss_key(claims: &ClaimIndex, owner: RowRef) -> SharedKey {
    let key = removed_object(claims, owner);
    key.map_or(SharedKey::LostIds(owner), SharedKey::Object)
}

/// Returns the resource instances whose loss is checked under `key`. This is the inverse of
/// [`loss_key`].
pub fn losing_rows(claims: &ClaimIndex, key: &SharedKey) -> Vec<RowRef> {
    match key {
        SharedKey::Object(key) if claims.removed_objects.contains(key) => {
            let removing = claims
                .managers_of(key)
                .into_iter()
                .filter(|manager| manager.role.action.removes_object());
            removing.map(|manager| manager.row()).collect()
        }
        // The key may predate an edit that removed the stack or changed the row's key.
        SharedKey::LostIds(row)
            if claims.has_stack(row.stack) && loss_key(claims, *row) == *key =>
        {
            vec![*row]
        }
        _ => Vec::new(),
    }
}

/// Returns the [`loss_key`] of each resource instance that loses `id`.
pub fn loss_keys_of_id(claims: &ClaimIndex, id: IdHash) -> impl Iterator<Item = SharedKey> {
    rows_losing(claims, id).map(|owner| loss_key(claims, owner))
}

pub fn rows_losing(claims: &ClaimIndex, id: IdHash) -> impl Iterator<Item = RowRef> {
    let owners = claims.keys[KeyKind::Mention].providers(id.into()).iter();
    owners.map(|entry| claims.facts(entry.stack).row(entry.row))
}

pub fn removed_object(claims: &ClaimIndex, owner: RowRef) -> Option<ObjectKey> {
    claims
        .facts(owner.stack)
        .uses_of_row(owner.row)
        .iter()
        .find(|used| used.removes_object())
        .map(|it| it.key())
}
