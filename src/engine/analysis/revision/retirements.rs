//! Finds *retirements*, where a single change destroys an object in one stack and stops using it in
//! another. They determine a safe apply order.
//!
//! ```hcl
//! # events: the change deletes this block.
//! resource "aws_sns_topic" "old" { name = "old-alerts" }
//!
//! # app: the same change removes the topic's ARN from this list.
//! resource "aws_cloudwatch_metric_alarm" "errors" { alarm_actions = [] }
//! ```
//!
//! The deployed alarm needs the topic until `app` is applied, so `app` should be applied first.
//!
//! Many dependencies, such as an ID inside a script, don't appear in the cached state. Once the
//! edit removes them from the configuration, they can only be found in the base revision.

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_claims::{AffectedConsumer, LinkEnd, RowOrStack, RowRef, links_between};
use gantrycd_identity::MentionKind;
use gantrycd_inputs::project::StackId;
use gantrycd_plan::Action;

use crate::harm::uses::configured_uses;
use crate::model::Retirements;
use crate::snapshot::Snapshot;
use crate::snapshot::revision::Revision;

/// Lists `(owner, consumer)` pairs in which the owner destroys an object that the consumer stops
/// using. The consumer should be applied first, even if the dependency is uncertain.
pub fn list_retirements(snapshot: &Snapshot) -> impl Iterator<Item = (StackId, StackId)> {
    snapshot
        .revision
        .iter()
        .flat_map(|it| &it.retirements.stacks)
        .copied()
}

/// Finds the base revision's dependencies between edited stacks on objects that the change
/// destroys. `assumed` is the current workspace, planned as if the base revision had been applied.
pub(super) fn find_retirements(
    revision: &Revision,
    older: &Snapshot,
    current: &Snapshot,
    assumed: &Snapshot,
) -> Retirements {
    let mut found = Retirements::default();
    // Require the same stack ID and state in both revisions, so that a `RowRef` means the same
    // resource instance in each.
    let edited = revision
        .edited
        .iter()
        .filter(|(id, old)| old.id == **id && old.has_same_state(current.stacks.lazy(**id)));
    let edited: Vec<_> = edited.map(|(id, _)| *id).collect();
    if edited.len() < 2 {
        return found;
    }
    let deleted: BTreeMap<_, _> = edited
        .iter()
        .map(|id| (*id, list_deleted_blocks(*id, older, current)))
        .collect();
    let mut owners = edited.clone();
    owners.retain(|id| !deleted[id].is_empty() || assumed.stacks.lazy(*id).outline.removes_objects);
    if owners.is_empty() {
        return found;
    }
    let is_recorded =
        |row: &RowRef| row.row.index() < current.stacks.lazy(row.stack).record_count();
    let is_destroyed = |owner: RowOrStack, address: &str| {
        // An edited default only takes effect in `assumed`, so prefer that snapshot. It can't be
        // used for a stack with assumed state, though, which numbers its resource instances
        // differently.
        let has_same_rows = assumed
            .stacks
            .get_lazy(owner.stack)
            .is_some_and(|it| it.assumed.is_none());
        let next = if has_same_rows { assumed } else { current };
        deleted.get(&owner.stack).is_some_and(|blocks| {
            blocks.contains(address)
                || owner
                    .row()
                    .filter(is_recorded)
                    .is_some_and(|row| next.row(row).change.action == Action::Destroy)
        })
    };
    let is_wanted = |owner: &LinkEnd| {
        let address = match &owner.block {
            Some(block) => Some(block.address.to_string()),
            None => owner.row().and_then(|row| older.address_text(row)),
        };
        is_destroyed(owner.party, &address.unwrap_or_default())
    };
    for link in links_between(
        &older.claims,
        &edited,
        &owners,
        configured_uses(older),
        is_wanted,
    ) {
        let owner = link.owner.party;
        let user = link.user.party;
        // If the consumer still reads an output that now refers to a different object, the owner
        // has to be applied first instead.
        let mut exported = configured_uses(current).exported_from(owner).iter();
        if !exported.any(|it| it.user == user && it.is_certain()) {
            found.stacks.insert((owner.stack, user.stack));
        }
        if let Some((owner, user)) = owner
            .row()
            .filter(is_recorded)
            .zip(user.row().filter(is_recorded))
            && link.kind != MentionKind::Permission
            && !link.is_read
        {
            found
                .users
                .entry(owner)
                .or_default()
                .push(AffectedConsumer {
                    part: Some(link.attribute),
                    confidence: link.confidence,
                    ..AffectedConsumer::new(user, false)
                });
        }
    }
    for used in &configured_uses(older).exported {
        if used.owner.row().is_none()
            && is_destroyed(used.owner, &used.block.address)
            && deleted.contains_key(&used.user.stack)
        {
            found.stacks.insert((used.owner.stack, used.user.stack));
        }
    }
    found
}

/// Lists the addresses of the objects and the names of the outputs that were deleted from a stack
/// whose state isn't fully known. Returns an empty set if the stack also adds something, because
/// its consumers may need that first.
fn list_deleted_blocks<'a>(
    stack: StackId,
    older: &'a Snapshot,
    current: &'a Snapshot,
) -> BTreeSet<&'a str> {
    if current.knows_all_rows(stack) {
        return BTreeSet::new();
    }
    let [old, new] = [older, current].map(|snapshot| {
        let ids = snapshot.stacks.lazy(stack).argument_ids();
        let named = ids
            .declared_names()
            .map(|(it, _)| it.block.address.as_str());
        let exported = ids.exported.iter().map(|it| it.block.address.as_str());
        named
            .chain(exported)
            .chain(snapshot.claims.facts(stack).outputs.planned())
            .collect::<BTreeSet<_>>()
    });
    if new.is_subset(&old) {
        &old - &new
    } else {
        BTreeSet::new()
    }
}
