//! Combines the messages of findings that say the same thing about several resources or stacks.
//!
//! For example, if three stacks report the same finding at a block in a shared module, the user
//! sees a single message whose title ends with "(also in 2 more stacks)". The input is a list of
//! *anchors*, each a finding paired with a location at which it is shown.

use std::collections::{BTreeSet, HashSet};

use gantrycd_base::text::{MAX_NAMES, count_noun, describe_stacks_up_to};

use crate::evidence::anchors::Anchor;
use crate::model::{MAX_NOTES, NoteVisibility, RelatedLocation, Text, limit_related};

/// Returns the first anchor's message, extended with the stacks, related locations and notes of the
/// others. `anchors` must not be empty.
pub(super) fn join_texts(anchors: &[Anchor]) -> Text {
    let first = &anchors[0];
    let others = &anchors[1..];
    let mut text = first.text();

    let stack = |anchor: &Anchor| anchor.party().map(|party| party.stack);
    let mut resources: BTreeSet<_> = others
        .iter()
        .filter(|other| stack(other) == stack(first))
        .map(Anchor::address)
        .collect();
    resources.remove(&first.address());
    if !resources.is_empty() {
        text.title += &format!(" (and {})", count_noun(resources.len(), "more resource"));
    }
    let mut stacks: BTreeSet<_> = others
        .iter()
        .flat_map(Anchor::parties)
        .map(|party| party.stack)
        .collect();
    for party in first.parties() {
        stacks.remove(&party.stack);
    }
    if !stacks.is_empty() {
        text.title += &format!(" (also in {})", count_noun(stacks.len(), "more stack"));
        let names = describe_stacks_up_to(MAX_NAMES, stacks);
        text.add_notes(
            NoteVisibility::Reports,
            [format!("the same applies to {names}")],
        );
    }

    let notes: BTreeSet<_> = others
        .iter()
        // Notes about other resources would appear to describe this one.
        .filter(|other| other.address() == first.address())
        .flat_map(|other| &other.finding.text.notes)
        .filter(|note| {
            use NoteVisibility::{All, Caveat, Essential};
            matches!(note.visibility, All | Essential | Caveat)
        })
        .filter(|note| !text.notes.contains(note))
        .collect();
    text.notes
        .extend(notes.into_iter().take(MAX_NOTES).cloned());

    let reads = others
        .iter()
        .filter(|other| other.location != first.location)
        .map(|other| RelatedLocation::new("it is also read here", other.location.clone()));
    let mut seen = HashSet::new();
    let related = anchors
        .iter()
        .flat_map(Anchor::related)
        .chain(reads)
        .filter(|related| seen.insert((related.location.clone(), related.message.clone())));
    text.related = limit_related(related, |related| related);
    text
}
