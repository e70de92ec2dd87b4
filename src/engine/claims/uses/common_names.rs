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
use gantrycd_identity::IdHash;
use gantrycd_identity::mention::{Fit, TypeWords};
use gantrycd_plan::uses::{LinkedBlock, ObjectName, RowMention};
use rustc_hash::FxBuildHasher;

use crate::index::table::ClaimEntry;
use crate::uses::names::{Grade, NameOwner, NameUse};
use crate::{ClaimIndex, ConfiguredUses, RowOrStack, RowRef};

/// The results so far. Snapshots share them until a mention changes.
pub(crate) type PointingMentions =
    Arc<DashMap<(IdHash, TypeWords), Arc<[ClaimEntry]>, FxBuildHasher>>;

/// With more objects of one name, the meaning of each mention is kept. Each of them asks for it.
const FEW_NAMESAKES: usize = 16;

/// The objects that a mention means in the index of the workspace, by the address of the mention.
pub(crate) type KnownMeanings = DashMap<usize, Vec<(RowOrStack, Option<Arc<LinkedBlock>>, Grade)>>;

impl ClaimIndex {
    /// Whether an object of this index has a name that many others have too.
    pub(crate) fn has_many_namesakes(
        &self,
        owner: &NameOwner,
        configured: &ConfiguredUses,
    ) -> bool {
        let name = owner.name.id;
        let stack = owner.facts.id;
        let count = self.name_entries.with_hash(name.into()).len()
            + configured.names_with(name).take(FEW_NAMESAKES + 1).count();
        count > FEW_NAMESAKES
        && !self.is_between_repositories
        && self.has_stack(stack)
        && std::ptr::eq(self.facts(stack), owner.facts)
        // An older revision can have equal facts, but other blocks.
        && owner.block.is_none_or(|block| configured.names_in(stack, name).any(|it| it.block == *block))
    }

    pub(crate) fn find_grade_among_many(
        &self,
        used: &NameUse,
        owner: &NameOwner,
        configured: &ConfiguredUses,
    ) -> Option<Grade> {
        let to_party = |owner: &NameOwner| RowOrStack {
            stack: owner.facts.id,
            row: owner.row,
        };
        let meant = configured
            .meanings
            .entry(std::ptr::from_ref(used.mention).addr())
            .or_insert_with(|| {
                self.find_named_objects(used, configured, None)
                    .into_iter()
                    .map(|(it, grade)| (to_party(&it), it.block.cloned(), grade))
                    .collect()
            });
        let (.., grade) = meant
            .iter()
            .find(|(party, block, _)| *party == to_party(owner) && block.as_ref() == owner.block)?;
        Some(*grade)
    }

    /// The part of [`Self::rows_mentioning`] whose attribute points to the type of an object.
    pub(crate) fn rows_pointing_to(&self, name: &ObjectName) -> Vec<(RowRef, &RowMention)> {
        let points_to_type = |entry: &&ClaimEntry| {
            let pointer = self.mention_at(entry).1.mention.pointer;
            pointer.is_none_or(|it| it.fit(name.words) > Fit::None)
        };
        let search = || {
            self.mention_entries(name.id)
                .iter()
                .filter(points_to_type)
                .copied()
                .collect()
        };
        let known = self.pointing_mentions.entry((name.id, name.words));
        let entries = known.or_insert_with(search).clone();
        entries.iter().map(|entry| self.mention_at(entry)).collect()
    }
}
