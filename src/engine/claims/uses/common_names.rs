//! Efficiently finds the references to an object whose name many other objects share.
//!
//! A *mention* is an ID or name in an attribute. If hundreds of objects are called `worker`, a
//! matching string alone means nothing. We therefore only consider attributes that refer to the
//! object's type, as `role = "worker"` does for an IAM role.
//!
//! Such a name can appear in 100,000 resource instances, and thousands of objects with that name
//! can be removed at once. To avoid repeating the search for each of them, results are cached per
//! name and type, and per mention.

use std::sync::Arc;

use dashmap::DashMap;
use gantrycd_identity::mention::Fit;
use gantrycd_plan::uses::{LinkedBlock, ObjectName, RowMention};

use crate::index::ClaimIndex;
use crate::index::keys::KeyKind;
use crate::index::table::ClaimEntry;
use crate::model::{Confidence, RowOrStack, RowRef};
use crate::uses::configured::ConfiguredUses;
use crate::uses::mentions::{mention_at, mention_entries};
use crate::uses::names::{NameOwner, NameUse, find_named_objects};

/// A name is common if more objects than this have it. Each of them would resolve the same mentions
/// again, so the results are cached.
const COMMON_NAME_THRESHOLD: usize = 16;

/// Caches the objects that each mention refers to, keyed by the mention's memory address. Only
/// valid for the workspace's own index.
pub(crate) type KnownMeanings =
    DashMap<usize, Vec<(RowOrStack, Option<Arc<LinkedBlock>>, Confidence)>>;

/// Whether `owner`'s name is common and the cached results apply to it. They only apply to the
/// workspace's own index.
pub(crate) fn has_common_name(
    claims: &ClaimIndex,
    owner: &NameOwner,
    configured: &ConfiguredUses,
) -> bool {
    let name = owner.name.id;
    let count = claims.keys[KeyKind::Name].with_hash(name.into()).len()
        + configured
            .names_with(name)
            .take(COMMON_NAME_THRESHOLD + 1)
            .count();
    count > COMMON_NAME_THRESHOLD && !claims.is_between_repositories
}

pub(crate) fn find_confidence_among_many(
    claims: &ClaimIndex,
    used: &NameUse,
    owner: &NameOwner,
    configured: &ConfiguredUses,
) -> Option<Confidence> {
    let to_party = |owner: &NameOwner| RowOrStack {
        stack: owner.facts.id,
        row: owner.row,
    };
    let meant = configured
        .meanings
        .entry(std::ptr::from_ref(used.mention).addr())
        .or_insert_with(|| {
            find_named_objects(claims, used, configured)
                .into_iter()
                .map(|(it, confidence)| (to_party(&it), it.block.cloned(), confidence))
                .collect()
        });
    let (.., confidence) = meant
        .iter()
        .find(|(party, block, _)| *party == to_party(owner) && block.as_ref() == owner.block)?;
    Some(*confidence)
}

/// Like [`rows_mentioning`], but skips plain names whose attribute doesn't refer to the object's
/// type. The result is cached.
pub(crate) fn mentions_targeting_type<'a>(
    claims: &'a ClaimIndex,
    name: &ObjectName,
) -> Vec<(RowRef, &'a RowMention)> {
    let points_to_type = |entry: &&ClaimEntry| {
        let target_types = mention_at(claims, entry).1.mention.target_types;
        target_types.is_none_or(|it| it.fit(name.words) > Fit::None)
    };
    let search = || {
        mention_entries(claims, name.id)
            .iter()
            .filter(points_to_type)
            .copied()
            .collect()
    };
    let known = claims.pointing_mentions.entry((name.id, name.words));
    let entries = known.or_insert_with(search).clone();
    entries
        .iter()
        .map(|entry| mention_at(claims, entry))
        .collect()
}
