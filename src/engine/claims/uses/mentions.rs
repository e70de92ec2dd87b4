//! Matches *mentions* (IDs and names in a resource's attributes) with the resources that own them,
//! to find out who breaks when an ID is *lost*, or ceases to exist.
//!
//! ```hcl
//! # network: this block is deleted, so the ID sg-0a1b2c3d4e5f60718 is lost.
//! resource "aws_security_group" "web" { name = "web" }
//!
//! # app: an attribute in the state mentions that ID.
//! resource "aws_lb" "web" { security_groups = ["sg-0a1b2c3d4e5f60718"] }
//! ```
//!
//! No data source connects `app` (the *user*) to `network` (the *owner*), so only the ID shows that
//! the load balancer needs the group. Most users are unaffected if a new object, the *successor*,
//! takes over the same ID.

use std::collections::BTreeSet;
use std::sync::Arc;

use gantrycd_identity::{IdHash, MentionKind, ResourceType, find_ids};
use gantrycd_inputs::project::{RowId, StackId};
use gantrycd_plan::uses::{LostIds, RowMention};
use gantrycd_plan::{Action, LookupName};
use rustc_hash::FxHashSet;

use crate::index::facts::StackFacts;
use crate::index::keys::KeyKind;
use crate::index::losses::{loss_key, loss_keys_of_id, removed_object};
use crate::index::reach::can_use_id;
use crate::index::table::ClaimEntry;
use crate::index::{ClaimIndex, FactsChange};
use crate::managers::overlap_queries::{is_name_reused_in_stack, overlaps_caused_by};
use crate::model::{AffectedConsumer, ObjectKey, RowRef, SharedKey};
use crate::reads::aliases::aliases_for;
use crate::reads::readers::{Succession, empties_object};
use crate::reads::searches::is_searched;

/// Updates what is derived from the mentioned and lost IDs.
pub(crate) fn update_mentions(claims: &mut ClaimIndex, changes: &[FactsChange]) {
    if changes.iter().any(has_other_mentions) {
        claims.pointing_mentions = Arc::default();
    }
    for change in changes {
        change.update_set(&mut claims.losing_stacks, |facts| {
            !facts.ids.lost.is_empty()
        });
    }
}

/// Returns the resource instances in other stacks that mention `id`, one of `owner`'s IDs.
pub(crate) fn mentions_of(
    claims: &ClaimIndex,
    owner: RowRef,
    id: IdHash,
) -> impl Iterator<Item = (RowRef, &RowMention)> {
    mentions_of_id(claims, claims.facts(owner.stack), owner.row, id)
}

pub(crate) fn mentions_of_id<'a>(
    claims: &'a ClaimIndex,
    owner: &StackFacts,
    row: RowId,
    id: IdHash,
) -> impl Iterator<Item = (RowRef, &'a RowMention)> {
    let mentions = rows_mentioning(claims, id);
    mentions.filter(move |(user, _)| can_use_id(claims, (*user).into(), owner, row, id))
}

/// Returns every mention of an ID or name across all stacks, each with its resource instance.
pub fn rows_mentioning(
    claims: &ClaimIndex,
    id: IdHash,
) -> impl Iterator<Item = (RowRef, &RowMention)> {
    mention_entries(claims, id)
        .iter()
        .map(|entry| mention_at(claims, entry))
}

pub(crate) fn mention_entries(claims: &ClaimIndex, id: IdHash) -> &[ClaimEntry] {
    claims.keys[KeyKind::Mention].users(id.into())
}

pub(crate) fn mention_at<'a>(
    claims: &'a ClaimIndex,
    entry: &ClaimEntry,
) -> (RowRef, &'a RowMention) {
    let facts = claims.facts(entry.stack);
    let used = &facts.ids.mentions[entry.row.index()];
    (facts.row(used.row), used)
}

/// Whether another stack's state may refer to one of this stack's objects, through a mention or a
/// data source lookup.
pub fn is_linked_by_state(claims: &ClaimIndex, stack: StackId) -> bool {
    let owned = &claims.facts(stack).ids.owned;
    let mut ids =
        (owned.ids.iter().map(|(_, id)| *id)).chain(owned.names.iter().map(|(_, name)| name.id));
    is_searched(claims, stack)
        || ids.any(|id| rows_mentioning(claims, id).any(|(user, _)| user.stack != stack))
}

/// Returns the keys of the losses that are relevant to `stacks`: those they cause, and those of
/// IDs, names or aliases that they may use.
pub(crate) fn loss_keys_of(
    claims: &ClaimIndex,
    stacks: impl Iterator<Item = StackId>,
) -> BTreeSet<SharedKey> {
    let mut keys = BTreeSet::new();
    if claims.losing_stacks.is_empty() {
        return keys;
    }
    // Environments repeat the same names, so look each one up only once.
    let mut ids = FxHashSet::default();
    for stack in stacks.filter(|it| claims.has_stack(*it)) {
        let facts = claims.facts(stack);
        ids.extend(facts.ids.mentions.iter().map(|used| used.mention.id));
        // Include the stack's own names, since a mention may resolve to its object instead of a
        // removed one.
        ids.extend(facts.ids.owned.names.iter().map(|(_, name)| name.id));
        let lost = facts.ids.lost.iter();
        keys.extend(lost.map(|lost| loss_key(claims, facts.row(lost.row))));
        keys.extend(aliases_for(claims, facts));
    }
    keys.extend(ids.into_iter().flat_map(|id| loss_keys_of_id(claims, id)));
    keys
}

pub(crate) fn has_equal_successor(claims: &ClaimIndex, owner: RowRef, key: &ObjectKey) -> bool {
    // Only a successor in the same stack helps. If another stack recreates the object, it is
    // missing between the two applies.
    let mut managers = claims.managers_of(key);
    managers.retain(|manager| manager.stack.id == owner.stack);
    let claimant = managers.iter().find(|manager| manager.row() == owner);
    claimant.is_none_or(|claimant| claimant.has_equal_successor(&managers))
}

/// Whether the cloud refuses to delete `owner`'s object while `user` refers to it.
pub fn is_held_by(claims: &ClaimIndex, owner: RowRef, user: &AffectedConsumer) -> bool {
    let (Some(key), Some(attribute)) = (removed_object(claims, owner), &user.part) else {
        return false;
    };
    let held_by = &ResourceType::find(&key.resource_type).held_by;
    !user.is_new && held_by.iter().any(|name| *name == attribute.as_str())
}

/// Whether the mention `used` stays in place, and makes the cloud refuse to delete `owner`'s
/// object.
pub fn blocks_object_deletion(claims: &ClaimIndex, owner: RowRef, used: &RowMention) -> bool {
    let Some(key) = removed_object(claims, owner) else {
        return false;
    };
    let held_by = &ResourceType::find(&key.resource_type).held_by;
    used.action == Action::Keep
        && !used.is_read
        && held_by.contains(&used.mention.attribute.as_str())
}

/// Whether `user` is already [bound](MentionKind::Binding) to `owner`'s current object, so that a
/// new object with the same ID won't do.
pub fn is_bound_to(claims: &ClaimIndex, owner: RowRef, user: &AffectedConsumer) -> bool {
    lost_mentions(claims, owner, user)
        .any(|it| it.action != Action::Create && it.mention.kind == MentionKind::Binding)
}

/// Whether `user` refers to `owner`'s object by its full ID rather than by some other ID it loses,
/// such as a host name. Also true if no lost ID is found in the attribute.
fn has_full_id(claims: &ClaimIndex, owner: RowRef, user: &AffectedConsumer) -> bool {
    let lost = claims.facts(owner.stack).ids.lost_by_row(owner.row);
    let mut ids = Vec::new();
    if let Some(text) = lost.and_then(|it| it.full_id.as_ref()) {
        find_ids(text, &mut |id, _| ids.push(id));
    }
    let mut mentions = lost_mentions(claims, owner, user).peekable();
    mentions.peek().is_none() || mentions.any(|it| ids.contains(&it.mention.id))
}

/// Returns the mentions of `owner`'s lost IDs in the affected attribute of `user`.
fn lost_mentions<'a>(
    claims: &'a ClaimIndex,
    owner: RowRef,
    user: &AffectedConsumer,
) -> impl Iterator<Item = &'a RowMention> {
    let lost = claims.facts(owner.stack).ids.lost_by_row(owner.row);
    let ids = &claims.facts(user.party.stack).ids;
    let mentions = user.party.row.map(|row| ids.mentions_of_row(row));
    mentions.into_iter().flatten().filter(move |used| {
        user.part.as_ref() == Some(&used.mention.attribute)
            && lost.is_some_and(|lost| lost.ids.contains(&used.mention.id))
    })
}

/// Whether a new object is certain to take over the ID of `owner`'s object, without any data being
/// lost.
pub fn has_successor(claims: &ClaimIndex, owner: RowRef) -> bool {
    find_succession(claims, owner) == Succession::Certain
}

/// Determines whether a new object takes over the ID of `owner`'s object.
fn find_succession(claims: &ClaimIndex, owner: RowRef) -> Succession {
    let facts = claims.facts(owner.stack);
    let key = removed_object(claims, owner);
    if (key.as_ref()).is_some_and(|key| has_equal_successor(claims, owner, key)) {
        return Succession::Certain;
    }
    let lost = facts.ids.lost_by_row(owner.row);
    // An ID can only pass to a new object if it is derived from the name.
    let key = key.filter(|key| ResourceType::find(&key.resource_type).has_predictable_id());
    match key.zip(lost.and_then(|it| it.full_id.clone())) {
        Some((key, id)) if !empties_object(claims, owner) => {
            facts.succession(owner.row, &key, &LookupName::certain(id))
        }
        _ => Succession::Impossible,
    }
}

/// Drops the `users` that are unaffected by `owner`'s loss, or whose stack another finding already
/// covers. The rest are marked as uncertain if their state is empty or a successor may exist.
pub fn harmed_users(
    claims: &ClaimIndex,
    owner: RowRef,
    mut users: Vec<AffectedConsumer>,
) -> Vec<AffectedConsumer> {
    let overlaps = overlaps_caused_by(claims, owner);
    let mut named: BTreeSet<_> = overlaps.flat_map(|it| it.consumer_stacks()).collect();
    let key = removed_object(claims, owner);
    let managers = key.iter().flat_map(|key| claims.managers_of(key));
    named.extend(managers.map(|manager| manager.stack.id));
    users.retain(|user| !named.contains(&user.party.stack));

    let succession = find_succession(claims, owner);
    let needs_old_object = |user: &AffectedConsumer| {
        is_held_by(claims, owner, user) || is_bound_to(claims, owner, user)
    };
    users.retain(|user| succession != Succession::Certain || needs_old_object(user));
    if is_name_reused_in_stack(claims, owner) {
        users.retain(|user| needs_old_object(user) || has_full_id(claims, owner, user));
    }
    let successor = succession.into_uncertainty();
    for user in &mut users {
        let empty = claims.facts(user.party.stack).reader_uncertainty(None);
        let successor = successor.clone().filter(|_| !needs_old_object(user));
        user.uncertainty = empty.or(user.uncertainty.take()).or(successor);
    }
    users
}

fn has_other_mentions(change: &FactsChange) -> bool {
    let [old, new] = [&change.old, &change.new].map(|facts| {
        let mentions = facts.iter().flat_map(|it| &it.ids.mentions);
        mentions.map(|used| &used.mention)
    });
    !old.eq(new)
}

/// Returns the IDs that a resource instance loses. Returns `None` if it loses none, or if an
/// equivalent new object takes them over and works for every user.
pub fn lost_ids(claims: &ClaimIndex, owner: RowRef) -> Option<&LostIds> {
    let lost = claims.facts(owner.stack).ids.lost_by_row(owner.row)?;
    let Some(key) = removed_object(claims, owner) else {
        return Some(lost);
    };
    let can_be_held = !ResourceType::find(&key.resource_type).held_by.is_empty();
    let is_bound = || {
        let mut mentions = lost
            .ids
            .iter()
            .flat_map(|id| mentions_of(claims, owner, *id));
        mentions.any(|(_, used)| used.mention.kind == MentionKind::Binding)
    };
    (can_be_held || !has_equal_successor(claims, owner, &key) || is_bound()).then_some(lost)
}
