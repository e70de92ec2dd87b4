//! Selects the overlaps that get a finding, and relates them to rows and duplicates.
//!
//! In an overlap, a row (a resource instance) harms one of another stack through a slot, a list or
//! a parent. For example, the notifications of a bucket are a slot, because it has only one set of
//! them.
//!
//! ```hcl
//! # Both account and legacy have applied these two blocks. The notifications have no identity.
//! resource "aws_s3_bucket" "logs" { bucket = "acme-logs" }
//! resource "aws_s3_bucket_notification" "logs" { bucket = aws_s3_bucket.logs.id }
//! ```
//!
//! This overlap gets no finding of its own, because the finding of the duplicate bucket lists it.

use std::collections::BTreeSet;

use gantrycd_identity::ResourceType;
use gantrycd_identity::overlap::{CLOUD_SCOPE, OverlapKey, OverlapRelation, OverlapRole, RuleId};
use gantrycd_inputs::project::StackId;
use gantrycd_plan::{Action, OverlapUse, overlap_uses_of_row};
use rustc_hash::FxHashSet;

use crate::index::ClaimIndex;
use crate::managers::overlaps::{
    KeyUser, ignored_key_users, key_users, key_users_in, overlaps_of_key,
};
use crate::model::{Conflict, Harm, RowRef};

/// The overlaps that have a finding of their own.
pub fn reported_overlaps(claims: &ClaimIndex, key: OverlapKey) -> impl Iterator<Item = Conflict> {
    let unlisted = distinct_overlaps(claims, key).filter(|it| !is_listed(claims, it));
    unlisted.cloned().filter_map(|mut overlap| {
        if !claims.is_between_repositories {
            return Some(overlap);
        }
        let cause = overlap.causes[0].stack;
        let compared = overlap
            .consumers
            .iter()
            .filter(|consumer| claims.compares(cause, consumer.party.stack));
        overlap.consumers = compared.cloned().collect();
        (!overlap.consumers.is_empty()).then_some(overlap)
    })
}

/// All overlaps, in no useful order.
pub fn all_overlaps(claims: &ClaimIndex) -> impl Iterator<Item = &Conflict> {
    claims
        .overlaps
        .keys()
        .flat_map(|key| distinct_overlaps(claims, *key))
}

/// The rows that a row harms, and those that harm it. A row can occur twice.
pub fn overlapping_rows(claims: &ClaimIndex, row: RowRef) -> Vec<RowRef> {
    let mut rows = Vec::new();
    for overlap in overlaps_with_keys_of(claims, row) {
        if overlap.causing_row() == Some(row) {
            rows.extend(overlap.consumer_rows());
        } else if overlap.has_consumer(row) {
            rows.extend(overlap.causing_row());
        }
    }
    rows
}

/// The rows of the same stack that are inside of the object of a row, such as its settings.
pub fn own_contents(claims: &ClaimIndex, parent: RowRef) -> BTreeSet<RowRef> {
    let keys = uses_with_role(claims, parent, OverlapRole::Parent);
    let users = keys.flat_map(|used| key_users_in(claims, used.key, parent.stack));
    users
        .filter(|user| user.used.role() == OverlapRole::Content)
        .map(|user| user.row())
        .filter(|row| *row != parent)
        .collect()
}

/// Whether a new object without data takes the name that a row has in the whole cloud. The host
/// name then stays, whatever the id is.
pub(crate) fn passes_name_on(claims: &ClaimIndex, owner: RowRef) -> bool {
    uses_with_role(claims, owner, OverlapRole::Slot).any(|slot| {
        let mut users = key_users_in(claims, slot.key, owner.stack);
        slot.rule().scope == Some(CLOUD_SCOPE)
            && !ResourceType::find(&slot.rule().resource_type).holds_data
            && users.any(|it| matches!(it.used.action, Action::Create | Action::Replace))
    })
}

/// The rules of the parents that each stack removes.
pub fn removed_parents(claims: &ClaimIndex) -> Vec<(StackId, RuleId)> {
    let mut removed = FxHashSet::default();
    for facts in claims.all_facts() {
        let parents = facts
            .overlap_uses
            .iter()
            .filter(|it| it.is_removal() && it.role() == OverlapRole::Parent);
        removed.extend(parents.map(|parent| (facts.id, parent.rule)));
    }
    removed.into_iter().collect()
}

/// The slots that a row harms.
pub fn slot_overlaps(claims: &ClaimIndex, row: RowRef) -> impl Iterator<Item = &Conflict> {
    let overlaps = overlaps_caused_by(claims, row);
    overlaps.filter(|overlap| overlap.relation() == Some(OverlapRelation::Slot))
}

/// Whether the finding of a duplicate lists this overlap as one of its settings: all its stacks
/// also manage the parent. A setting that the apply destroys needs its own error.
pub fn is_listed(claims: &ClaimIndex, overlap: &Conflict) -> bool {
    let Some(cause) = overlap.causing_row() else {
        return false;
    };
    let has_shared_parent = |content: &OverlapUse| {
        let is_parent =
            |user: &KeyUser| user.used.role() == OverlapRole::Parent && user.used.stays();
        key_users_in(claims, content.key, cause.stack)
            .filter(is_parent)
            .any(|own| {
                let parents = key_users(claims, content.key)
                    .filter(|it| is_parent(it) && it.has_identity_of(&own));
                let managers: FxHashSet<_> = parents.map(|parent| parent.stack.id).collect();
                overlap
                    .consumer_rows()
                    .all(|consumer| managers.contains(&consumer.stack))
            })
    };
    overlap.relation() == Some(OverlapRelation::Slot)
        && !overlap.harm.is_some_and(Harm::is_loss)
        && uses_with_role(claims, cause, OverlapRole::Content).any(has_shared_parent)
}

/// Lists the overlaps of a key, without those that the same rows also have through an earlier
/// rule or a smaller key. For example, two equal CNAME records share both their name and their
/// id.
fn distinct_overlaps(claims: &ClaimIndex, key: OverlapKey) -> impl Iterator<Item = &Conflict> {
    let rank = |overlap: &Conflict| overlap.overlap_use().map(|used| (used.rule, used.key));
    overlaps_of_key(claims, key).iter().filter(move |overlap| {
        let mut others = overlap
            .causing_row()
            .into_iter()
            .flat_map(|cause| overlaps_caused_by(claims, cause));
        !others.any(|other| {
            rank(other) < rank(overlap)
                && other.relation() == overlap.relation()
                && other.harm == overlap.harm
                && other.consumer_rows().eq(overlap.consumer_rows())
        })
    })
}

/// The overlaps of all keys that a row uses, also those between other rows.
pub fn overlaps_with_keys_of(claims: &ClaimIndex, row: RowRef) -> impl Iterator<Item = &Conflict> {
    overlap_uses(claims, row)
        .iter()
        .flat_map(|used| overlaps_of_key(claims, used.key))
}

pub(crate) fn overlaps_caused_by(
    claims: &ClaimIndex,
    row: RowRef,
) -> impl Iterator<Item = &Conflict> {
    overlap_uses(claims, row).iter().flat_map(move |used| {
        // The overlaps of a key are sorted by their cause.
        let all = overlaps_of_key(claims, used.key);
        let rest = &all[all.partition_point(|it| it.causing_row() < Some(row))..];
        rest.iter()
            .take_while(move |it| it.causing_row() == Some(row))
    })
}

fn uses_with_role(
    claims: &ClaimIndex,
    row: RowRef,
    role: OverlapRole,
) -> impl Iterator<Item = &OverlapUse> {
    overlap_uses(claims, row)
        .iter()
        .filter(move |used| used.role() == role)
}

fn overlap_uses(claims: &ClaimIndex, row: RowRef) -> &[OverlapUse] {
    overlap_uses_of_row(&claims.facts(row.stack).overlap_uses, row.row)
}

/// The rows that have a role in a slot, a list or a parent, also under an ignore comment.
pub fn rows_with_key(claims: &ClaimIndex, key: OverlapKey) -> impl Iterator<Item = RowRef> {
    key_users(claims, key)
        .chain(ignored_key_users(claims, key))
        .map(|user| user.row())
}

/// The rows that removing one use of a key can affect. Two records of a zone, or two entries
/// of a list, don't depend on each other.
pub fn rows_affected_by(claims: &ClaimIndex, removed: &OverlapUse) -> impl Iterator<Item = RowRef> {
    let role = removed.role();
    let has_siblings = matches!(role, OverlapRole::Content | OverlapRole::Child);
    key_users(claims, removed.key)
        .chain(ignored_key_users(claims, removed.key))
        .filter(move |user| !has_siblings || user.used.role() != role)
        .map(|user| user.row())
}
