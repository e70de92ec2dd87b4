//! Lists the searches for breaking changes that stopped at a limit, so that they can be reported as
//! not checked.
//!
//! For example, an output's next value is only followed through a few intermediate stacks. The
//! impact on a consumer further downstream would be missed, so that search is recorded as
//! truncated.
//!
//! Each per-stack result records the limits it exceeded, even in the cache, and they are only
//! reported while a search needs that result. The list therefore doesn't depend on earlier edits or
//! runs.

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_base::limits::Limit;
use gantrycd_claims::{is_searched, list_losses};
use gantrycd_inputs::project::StackId;

use super::outputs::add_truncated_reads;
use crate::harm::overview::{move_search, second_matches, value_harms};
use crate::model::TruncatedSearches;
use crate::snapshot::Snapshot;

impl TruncatedSearches {
    /// Adds the stacks whose arguments weren't fully scanned because of a limit, and so might use
    /// an ID from a different stack in `owners`.
    pub(crate) fn add_users(&mut self, snapshot: &Snapshot, owners: &BTreeSet<StackId>) {
        for stack in snapshot.stacks.iter_lazy() {
            if owners.iter().any(|owner| *owner != stack.id) {
                self.add(stack.id, &stack.argument_ids().limits);
            }
        }
    }
}

/// Collects the truncations from all searches, running any search that no check has needed yet.
pub(crate) fn find_truncated_searches(snapshot: &Snapshot) -> TruncatedSearches {
    let mut truncated = TruncatedSearches::default();
    let mut owners: BTreeSet<_> = list_losses(&snapshot.claims)
        .map(|(owner, _)| owner.stack)
        .collect();
    for stack in snapshot.stacks.ids() {
        add_truncated_reads(snapshot, stack, &mut truncated);
        if is_searched(&snapshot.claims, stack) {
            let leaving = &snapshot.stacks.lazy(stack).search_changes().leaving;
            truncated.add(stack, &leaving.limits);
            if !leaving.found.is_empty() {
                owners.insert(stack);
            }
        }
    }
    truncated.add_users(snapshot, &owners);
    if let Some(revision) = &snapshot.revision {
        truncated
            .0
            .extend(revision.truncated_assumptions.0.iter().cloned());
    }
    for others in [
        &move_search(snapshot).truncated,
        &value_harms(snapshot).truncated,
        &second_matches(snapshot).truncated,
    ] {
        truncated.0.extend(others.0.iter().cloned());
    }
    truncated
}

/// Returns, for each limit, the stacks in whose arguments it may have hidden IDs or names.
pub fn find_truncated_links(snapshot: &Snapshot) -> BTreeMap<Limit, Vec<StackId>> {
    let mut stacks = BTreeMap::<_, Vec<_>>::new();
    for stack in snapshot.stacks.iter_lazy() {
        let limits = stack.argument_ids().limits.keys();
        for limit in limits.filter(|limit| limit.hides_values()) {
            stacks.entry(*limit).or_default().push(stack.id);
        }
    }
    stacks
}

/// The results of a workspace-wide search, and where it was truncated by a limit.
pub struct SearchResult<T> {
    pub found: Vec<T>,
    pub(crate) truncated: TruncatedSearches,
}

impl<T> SearchResult<T> {
    pub(crate) fn new(search: impl FnOnce(&mut TruncatedSearches) -> Vec<T>) -> Self {
        let mut truncated = TruncatedSearches::default();
        Self {
            found: search(&mut truncated),
            truncated,
        }
    }
}
