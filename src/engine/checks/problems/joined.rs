//! Joins the words of findings that say the same about several resources or stacks.

use std::collections::{BTreeSet, HashSet};
use std::iter::once;

use gantrycd_base::text::{count_noun, join_names};

use crate::conflict::MAX_NOTES;
use crate::finding::Audience;
use crate::{Finding, RelatedLocation, limit_related};

impl Finding {
    /// A copy that also has the stacks, the locations and the doubts of `others`.
    pub(super) fn joined_with(&self, others: &[&Self]) -> Self {
        let mut joined = self.clone();
        let mut stacks = BTreeSet::from_iter(
            others
                .iter()
                .flat_map(|other| &other.parties)
                .map(|party| party.stack),
        );
        for party in &self.parties {
            stacks.remove(&party.stack);
        }
        let in_stack = others.iter().filter(|other| other.stack() == self.stack());
        let mut resources = BTreeSet::from_iter(in_stack.map(|other| &other.address));
        resources.remove(&self.address);
        if !resources.is_empty() {
            joined.title += &format!(" (and {})", count_noun(resources.len(), "more resource"));
        }
        if !stacks.is_empty() {
            joined.title += &format!(" (likewise in {})", count_noun(stacks.len(), "more stack"));
            let names = join_names(stacks.iter(), ", ");
            joined = joined.with_detail(format!("the other stacks are {names}"));
        }

        // The notes about other resources would seem to describe this one.
        let alike = others.iter().filter(|other| other.address == self.address);
        let notes = alike.flat_map(|other| &other.notes);
        let notes = notes.filter(|note| {
            note.is_shown_in(Audience::Editors)
                && note.is_shown_in(Audience::Reports)
                && !self.notes.contains(note)
        });
        joined.notes.extend(
            BTreeSet::from_iter(notes)
                .into_iter()
                .take(MAX_NOTES)
                .cloned(),
        );

        let reads = others
            .iter()
            .filter(|other| other.location != self.location);
        let reads =
            reads.map(|other| RelatedLocation::new("it is also read here", other.location.clone()));
        let all = once(&self).chain(others);
        let related = all
            .flat_map(|finding| finding.related.iter().cloned())
            .chain(reads);
        let mut seen = HashSet::new();
        let distinct = related
            .filter(|related| seen.insert((related.location.clone(), related.message.clone())));
        joined.related = limit_related(distinct, |related| related);
        joined
    }
}
