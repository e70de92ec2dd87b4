//! Finds the mentions that can mean an object whose name many others have.
//!
//! A mention is an id or a name in an attribute. If hundreds of objects are called `worker`, an
//! equal text says nothing. So only an attribute that points to the type of the object counts, as
//! `role = "worker"` does for an IAM role.
//!
//! 100,000 rows can have such a text, and thousands of objects can lose it. So each name and type
//! is searched once.

use std::sync::Arc;

use dashmap::DashMap;
use gantrycd_identity::mention::Fit;
use gantrycd_plan::uses::{LinkedBlock, ObjectName, RowMention};

use crate::index::ClaimIndex;
use crate::index::table::ClaimEntry;
use crate::model::{Confidence, RowOrStack, RowRef};
use crate::uses::configured::ConfiguredUses;
use crate::uses::mentions::{mention_at, mention_entries};
use crate::uses::names::{NameOwner, NameUse, find_named_objects};

/// With more objects of one name, the meaning of each mention is kept. Each of them asks for it.
const COMMON_NAME_THRESHOLD: usize = 16;

/// The objects that a mention means in the index of the workspace, by the address of the mention.
pub(crate) type KnownMeanings =
    DashMap<usize, Vec<(RowOrStack, Option<Arc<LinkedBlock>>, Confidence)>>;

/// Whether an object of this index has a name that many others have too.
pub(crate) fn has_common_name(
    claims: &ClaimIndex,
    owner: &NameOwner,
    configured: &ConfiguredUses,
) -> bool {
    let name = owner.name.id;
    let stack = owner.facts.id;
    let count = claims.name_entries.with_hash(name.into()).len()
        + configured
            .names_with(name)
            .take(COMMON_NAME_THRESHOLD + 1)
            .count();
    count > COMMON_NAME_THRESHOLD
    && !claims.is_between_repositories
    && claims.has_stack(stack)
    && std::ptr::eq(claims.facts(stack), owner.facts)
    // An older revision can have equal facts, but other blocks.
    && owner.block.is_none_or(|block| configured.names_in(stack, name).any(|it| it.block == *block))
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
            find_named_objects(claims, used, configured, None)
                .into_iter()
                .map(|(it, confidence)| (to_party(&it), it.block.cloned(), confidence))
                .collect()
        });
    let (.., confidence) = meant
        .iter()
        .find(|(party, block, _)| *party == to_party(owner) && block.as_ref() == owner.block)?;
    Some(*confidence)
}

/// The part of [`rows_mentioning`] whose attribute points to the type of an object.
pub(crate) fn rows_pointing_to<'a>(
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
