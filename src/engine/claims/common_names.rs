//! Finds the mentions that can mean an object whose name many others have.
//!
//! An equal text then says nothing, so only an attribute that points to the type of the object counts.
//! 100,000 rows can have such a text, and thousands of objects can lose it. So each name and type is
//! searched once.

use std::sync::Arc;

use dashmap::DashMap;
use gantrycd_identity::IdHash;
use gantrycd_identity::mention::{Fit, TypeWords};
use gantrycd_plan::uses::{ObjectName, RowMention};
use rustc_hash::FxBuildHasher;

use super::table::ClaimEntry;
use super::{ClaimIndex, RowRef};

/// The results so far. Snapshots share them until a mention changes.
pub(super) type PointingMentions =
    Arc<DashMap<(IdHash, TypeWords), Arc<[ClaimEntry]>, FxBuildHasher>>;

impl ClaimIndex {
    /// The part of [`Self::rows_mentioning`] whose attribute points to the type of an object.
    pub(super) fn rows_pointing_to(&self, name: &ObjectName) -> Vec<(RowRef, &RowMention)> {
        let points_to_type = |entry: &&ClaimEntry| {
            let pointer = self.mention_at(entry).1.mention.pointer;
            pointer.is_none_or(|it| it.fit(name.words) > Fit::None)
        };
        let search = || {
            let all = self.mention_entries(name.id).iter();
            all.filter(points_to_type).copied().collect()
        };
        let known = self.pointing_mentions.entry((name.id, name.words));
        let entries = known.or_insert_with(search).clone();
        Vec::from_iter(entries.iter().map(|entry| self.mention_at(entry)))
    }
}
