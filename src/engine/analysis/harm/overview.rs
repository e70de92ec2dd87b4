//! Caches the workspace-wide results that many findings and fixes share, such as the list of
//! resources that move from one stack to another. Each is computed on first use and kept for the
//! lifetime of the `Snapshot`.

use gantrycd_claims::{Link, broken_reads_of};
use gantrycd_inputs::project::StackId;
use rustc_hash::FxHashSet;

use crate::harm::changed_values::{ValueHarm, find_value_harms};
use crate::harm::stack_moves::{StackMove, find_stack_moves};
use crate::harm::truncated_searches::{SearchResult, find_truncated_searches};
use crate::harm::uses::find_second_matches;
use crate::model::TruncatedSearches;
use crate::snapshot::Snapshot;

/// Returns all moves of objects between stacks, sorted by source and then by destination stack.
pub fn stack_moves(snapshot: &Snapshot) -> &[StackMove] {
    &move_search(snapshot).found
}

pub(crate) fn move_search(snapshot: &Snapshot) -> &SearchResult<StackMove> {
    let search = || SearchResult::new(|truncated| find_stack_moves(snapshot, truncated));
    snapshot.query_cache.get_or_init(search)
}

/// Returns the failures and losses that changed outputs and parameters cause downstream. See
/// [`find_value_harms`].
pub fn value_harms(snapshot: &Snapshot) -> &SearchResult<ValueHarm> {
    let search = || SearchResult::new(|truncated| find_value_harms(snapshot, truncated));
    snapshot.query_cache.get_or_compute(search)
}

/// Returns the data source lookups that would match a second object. See [`find_second_matches`].
pub fn second_matches(snapshot: &Snapshot) -> &SearchResult<Link> {
    let search = || SearchResult::new(|truncated| find_second_matches(snapshot, truncated));
    snapshot.query_cache.get_or_compute(search)
}

/// Returns the searches for breaking changes that were truncated by a limit.
pub fn truncated_searches(snapshot: &Snapshot) -> &TruncatedSearches {
    snapshot
        .query_cache
        .get_or_compute(|| find_truncated_searches(snapshot))
}

/// Whether a stack may remove an object, reads a removed one, or is involved in a one-sided
/// duplicate or overlap. This is a cheap filter that doesn't plan the stack.
pub fn may_have_harm(snapshot: &Snapshot, stack: StackId) -> bool {
    snapshot
        .query_cache
        .get_or_init(|| find_stacks_with_harm(snapshot))
        .contains(&stack)
}

fn find_stacks_with_harm(snapshot: &Snapshot) -> FxHashSet<StackId> {
    let with_removal = snapshot.stacks.iter_lazy().filter(|stack| {
        stack.outline.removes_objects
            || broken_reads_of(&snapshot.claims, stack.id).next().is_some()
    });
    let mut stacks: FxHashSet<_> = with_removal.map(|stack| stack.id).collect();
    for claims in snapshot.claim_indexes() {
        let duplicates = claims.duplicates.values().flat_map(|it| &it.conflicts);
        let overlaps = claims.overlaps.values().flat_map(|it| it.iter());
        let one_sided = duplicates.chain(overlaps).filter(|it| !it.is_mutual());
        stacks.extend(
            one_sided
                .flat_map(|it| it.parties())
                .map(|party| party.stack),
        );
    }
    stacks
}
