//! Lists the searches for harm that have ended at a limit.
//!
//! For example, the next value of an output is followed through only a few stacks that pass it on.
//! The harm for a reader behind them would be missed, so that search counts as cut.
//!
//! Each result about a stack carries its limits, also in the cache. They count only while a search
//! needs that result. So the list does not depend on earlier edits or runs.

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_base::limits::Limit;
use gantrycd_claims::{is_searched, list_losses};
use gantrycd_inputs::project::StackId;
use gantrycd_language::eval::Location;
use gantrycd_plan::ExceededLimits;

use super::outputs::add_cut_reads;
use crate::Snapshot;

/// A limit has ended a search in a stack, so findings may be missing.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct CutSearch {
    pub stack: StackId,
    pub limit: Limit,
    /// `None` if no current expression is to blame.
    pub location: Option<Location>,
    /// Whether the search was for the destination of objects that leave the stack.
    pub is_for_move: bool,
}

/// The searches that a limit has ended, sorted by stack.
#[derive(Clone, Default)]
pub struct CutSearches(pub BTreeSet<CutSearch>);

impl CutSearches {
    pub(crate) fn add(&mut self, stack: StackId, limits: &ExceededLimits) {
        for (&limit, location) in limits {
            self.0.insert(CutSearch {
                stack,
                limit,
                location: Some(location.clone()),
                is_for_move: false,
            });
        }
    }

    pub(crate) fn add_without_location(&mut self, stack: StackId, limit: Limit) {
        self.0.insert(CutSearch {
            stack,
            limit,
            location: None,
            is_for_move: false,
        });
    }

    pub(crate) fn add_move(&mut self, stack: StackId, limit: Limit) {
        self.0.insert(CutSearch {
            stack,
            limit,
            location: None,
            is_for_move: true,
        });
    }

    /// Adds the stacks whose arguments may have an id of one of the `owners` beyond a limit.
    pub(crate) fn add_users(&mut self, snapshot: &Snapshot, owners: &BTreeSet<StackId>) {
        for stack in snapshot.stacks.iter_lazy() {
            if owners.iter().any(|owner| *owner != stack.id) {
                self.add(stack.id, &stack.argument_ids().limits);
            }
        }
    }
}

/// Collects the cuts of all searches. It runs the searches that no check has run yet.
pub(crate) fn find_cut_searches(snapshot: &Snapshot) -> CutSearches {
    let mut cuts = CutSearches::default();
    let mut owners: BTreeSet<_> = list_losses(&snapshot.claims)
        .map(|(owner, _)| owner.stack)
        .collect();
    for stack in snapshot.stacks.ids() {
        add_cut_reads(snapshot, stack, &mut cuts);
        if is_searched(&snapshot.claims, stack) {
            let leaving = &snapshot.stacks.lazy(stack).search_changes().leaving;
            cuts.add(stack, &leaving.limits);
            if !leaving.found.is_empty() {
                owners.insert(stack);
            }
        }
    }
    cuts.add_users(snapshot, &owners);
    for others in [
        &snapshot.overview.cut_assumptions,
        &snapshot.move_search().cuts,
        &snapshot.value_harms().cuts,
        &snapshot.second_matches().cuts,
    ] {
        cuts.0.extend(others.0.iter().cloned());
    }
    cuts
}

/// The stacks whose arguments may have further ids and names beyond each limit.
pub fn find_cut_links(snapshot: &Snapshot) -> BTreeMap<Limit, Vec<StackId>> {
    let mut stacks = BTreeMap::<_, Vec<_>>::new();
    for stack in snapshot.stacks.iter_lazy() {
        let limits = stack.argument_ids().limits.keys();
        for limit in limits.filter(|limit| limit.hides_values()) {
            stacks.entry(*limit).or_default().push(stack.id);
        }
    }
    stacks
}

/// The result of a search in all stacks.
pub struct SearchResult<T> {
    pub found: Vec<T>,
    pub(crate) cuts: CutSearches,
}

impl<T> SearchResult<T> {
    pub(crate) fn new(search: impl FnOnce(&mut CutSearches) -> Vec<T>) -> Self {
        let mut cuts = CutSearches::default();
        Self {
            found: search(&mut cuts),
            cuts,
        }
    }
}
