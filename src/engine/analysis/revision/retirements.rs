//! Finds the edited stacks that have used an object which another stack now destroys.
//!
//! ```hcl
//! # events: the change deletes this block.
//! resource "aws_sns_topic" "old" { name = "old-alerts" }
//!
//! # app: the same change takes the ARN of that topic out of the list.
//! resource "aws_cloudwatch_metric_alarm" "errors" { alarm_actions = [] }
//! ```
//!
//! The deployed alarm needs the topic until `app` is applied, so `app` should be applied first.
//!
//! A state lacks many uses, such as an id in a script. After the edit, only the older revision has
//! them.

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_claims::{AffectedConsumer, LinkEnd, RowOrStack, RowRef, links_between};
use gantrycd_identity::MentionKind;
use gantrycd_inputs::project::StackId;
use gantrycd_plan::Action;

use crate::harm::uses::configured_uses;
use crate::model::Retirements;
use crate::snapshot::Snapshot;
use crate::snapshot::revision::Revision;

/// Lists the pairs of an owner that destroys an object, and a user that gives it up. The user
/// should be applied first, also in doubt.
pub fn list_retirements(snapshot: &Snapshot) -> impl Iterator<Item = (StackId, StackId)> {
    snapshot
        .revision
        .iter()
        .flat_map(|it| &it.retirements.stacks)
        .copied()
}

/// Finds the older links between edited stacks whose object the change destroys. `assumed` is the
/// current workspace, under the assumption that the older one was applied.
pub(super) fn find_retirements(
    revision: &Revision,
    older: &Snapshot,
    current: &Snapshot,
    assumed: &Snapshot,
) -> Retirements {
    let mut found = Retirements::default();
    // The rows of both revisions must be the same ones.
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
        // An edited default counts only under the assumption. Assumed rows have other numbers.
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
        // A reader of an output that now has another object needs the owner's apply first.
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

/// Lists the addresses of the deleted objects of a stack without a state. The list is empty if the
/// stack also adds something, because its users may need that first.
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
        let named = ids.declared.iter().map(|it| it.block.address.as_str());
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
