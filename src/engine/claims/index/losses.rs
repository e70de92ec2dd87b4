//! Looks up the resources whose next apply ends an ID or a name.

use gantrycd_identity::IdHash;
use gantrycd_plan::uses::LostIds;

use crate::index::ClaimIndex;
use crate::model::{ObjectKey, RowRef, SharedKey};

/// All rows that lose ids.
pub fn list_losses(claims: &ClaimIndex) -> impl Iterator<Item = (RowRef, &LostIds)> {
    let stacks = claims
        .losing_stacks
        .iter()
        .map(|stack| claims.facts(*stack));
    stacks.flat_map(|facts| facts.ids.lost.iter().map(|it| (facts.row(it.row), it)))
}

/// The key under which the harm of a row's lost ids is found. A removed object with an identity
/// has one key for its readers and its users.
pub fn loss_key(claims: &ClaimIndex, owner: RowRef) -> SharedKey {
    let key = removed_object(claims, owner);
    key.map_or(SharedKey::LostIds(owner), SharedKey::Object)
}

/// The rows whose loss is found under a key.
pub fn losing_rows(claims: &ClaimIndex, key: &SharedKey) -> Vec<RowRef> {
    match key {
        SharedKey::Object(key) if claims.removed_objects.contains(key) => {
            let removing = claims
                .managers_of(key)
                .into_iter()
                .filter(|manager| manager.role.action.removes_object());
            removing.map(|manager| manager.row()).collect()
        }
        // After an edit, the row may be gone or have another key.
        SharedKey::LostIds(row)
            if claims.has_stack(row.stack) && loss_key(claims, *row) == *key =>
        {
            vec![*row]
        }
        _ => Vec::new(),
    }
}

/// The keys of the rows that lose an id.
pub fn loss_keys_of_id(claims: &ClaimIndex, id: IdHash) -> impl Iterator<Item = SharedKey> {
    rows_losing(claims, id).map(|owner| loss_key(claims, owner))
}

pub fn rows_losing(claims: &ClaimIndex, id: IdHash) -> impl Iterator<Item = RowRef> {
    let owners = claims
        .id_entries
        .with_hash(id.into())
        .iter()
        .take_while(|entry| !entry.is_reader);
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
