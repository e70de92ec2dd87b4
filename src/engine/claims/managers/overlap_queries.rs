//! Queries the overlaps that `managers::overlaps` found, and decides which of them are reported.
//!
//! An *overlap* is a conflict between [rows](gantrycd_identity::StateRow) in different stacks that
//! don't share an identity. They meet under a *key*, which identifies a *slot* (a bucket's only
//! notification configuration), a *list* (a table's routes) or a *parent* and its *contents* (a DNS
//! zone and its records).
//!
//! ```hcl
//! # Stacks `account` and `legacy` have both applied these two blocks.
//! # The notification resources have no identity.
//! resource "aws_s3_bucket" "logs" { bucket = "acme-logs" }
//! resource "aws_s3_bucket_notification" "logs" { bucket = aws_s3_bucket.logs.id }
//! ```
//!
//! This overlap isn't reported separately, because the finding for the duplicate bucket already
//! lists it.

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

/// Returns the overlaps under `key` that need a finding of their own.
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

/// Returns all distinct overlaps, in no meaningful order.
pub fn all_overlaps(claims: &ClaimIndex) -> impl Iterator<Item = &Conflict> {
    claims
        .overlaps
        .keys()
        .flat_map(|key| distinct_overlaps(claims, *key))
}

/// Returns the resource instances that `row` affects through an overlap, or is affected by. May
/// contain repetitions.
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

/// Returns the resource instances in `parent`'s own stack that are contained in its object, such as
/// its settings.
pub fn own_contents(claims: &ClaimIndex, parent: RowRef) -> BTreeSet<RowRef> {
    let keys = uses_with_role(claims, parent, OverlapRole::Parent);
    let users = keys.flat_map(|used| key_users_in(claims, used.key, parent.stack));
    users
        .filter(|user| user.used.role() == OverlapRole::Content)
        .map(|user| user.row())
        .filter(|row| *row != parent)
        .collect()
}

/// Whether `owner`'s globally unique name is taken by a new object in the same stack, for a type
/// that holds no data. The host name then keeps working even if the ID changes.
pub(crate) fn is_name_reused_in_stack(claims: &ClaimIndex, owner: RowRef) -> bool {
    uses_with_role(claims, owner, OverlapRole::Slot).any(|slot| {
        let mut users = key_users_in(claims, slot.key, owner.stack);
        slot.rule().scope == Some(CLOUD_SCOPE)
            && !ResourceType::find(&slot.rule().resource_type).holds_data
            && users.any(|it| matches!(it.used.action, Action::Create | Action::Replace))
    })
}

/// Lists the stacks that destroy or replace a parent, each paired with the overlap rule for that
/// parent.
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

/// Returns the slot overlaps that `row` causes.
pub fn slot_overlaps(claims: &ClaimIndex, row: RowRef) -> impl Iterator<Item = &Conflict> {
    let overlaps = overlaps_caused_by(claims, row);
    overlaps.filter(|overlap| overlap.relation() == Some(OverlapRelation::Slot))
}

/// Whether a slot overlap is listed as a setting in the finding for a duplicate, because all stacks
/// involved also manage the parent object. A setting that the apply destroys needs its own error.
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

/// Lists the overlaps under `key`, skipping any that the same resources also have under an earlier
/// rule or a smaller key. For example, two identical CNAME records collide on both their name and
/// their ID, but should be reported once.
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

/// Returns the overlaps under every key that `row` uses, including those that don't involve `row`.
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
        // A key's overlaps are sorted by cause.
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

pub fn overlap_uses(claims: &ClaimIndex, row: RowRef) -> &[OverlapUse] {
    overlap_uses_of_row(&claims.facts(row.stack).overlap_uses, row.row)
}

/// Returns the resource instances that use a slot, list or parent, including those with an ignore
/// comment.
pub fn rows_with_key(claims: &ClaimIndex, key: OverlapKey) -> impl Iterator<Item = RowRef> {
    key_users(claims, key)
        .chain(ignored_key_users(claims, key))
        .map(|user| user.row())
}

/// Returns the resource instances that may be affected when `removed` goes away. Siblings are
/// excluded, since two records in a zone or two entries in a list don't depend on each other.
pub fn rows_affected_by(claims: &ClaimIndex, removed: &OverlapUse) -> impl Iterator<Item = RowRef> {
    let role = removed.role();
    let has_siblings = matches!(role, OverlapRole::Content | OverlapRole::Child);
    key_users(claims, removed.key)
        .chain(ignored_key_users(claims, removed.key))
        .filter(move |user| !has_siblings || user.used.role() != role)
        .map(|user| user.row())
}
