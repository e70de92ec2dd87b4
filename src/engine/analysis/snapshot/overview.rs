//! Results about all stacks that many findings and fixes need. Each is computed once, when it is
//! first needed.
//!
//! An example is the list of all resources that move from one stack to another.

use std::collections::BTreeMap;
use std::sync::OnceLock;

use gantrycd_claims::{ConfiguredUses, Link, broken_reads_of};
use gantrycd_identity::Realm;
use gantrycd_inputs::project::StackId;
use rustc_hash::FxHashSet;

use crate::harm::changed_values::find_value_harms;
use crate::harm::cut_searches::{CutSearches, SearchResult, find_cut_searches};
use crate::harm::stack_moves::find_stack_moves;
use crate::harm::uses::find_second_matches;
use crate::revision::retirements::Retirements;
use crate::{FormerObject, Snapshot, StackMove, ValueHarm};

/// The results that were needed so far. Each update of a snapshot starts with an empty one.
#[derive(Default)]
pub(crate) struct Overview {
    pub(crate) configured_uses: OnceLock<ConfiguredUses>,
    stack_moves: OnceLock<SearchResult<StackMove>>,
    value_harms: OnceLock<SearchResult<ValueHarm>>,
    second_matches: OnceLock<SearchResult<Link>>,
    cut_searches: OnceLock<CutSearches>,
    /// The limits that have ended the search for the assumed rows of a revision.
    pub(crate) cut_assumptions: CutSearches,
    pub(crate) retirements: Retirements,
    pub(crate) former_objects: OnceLock<Vec<FormerObject>>,
    realms: OnceLock<BTreeMap<Realm, usize>>,
    stacks_with_harm: OnceLock<FxHashSet<StackId>>,
}

impl Overview {
    pub(crate) fn for_revision(cut_assumptions: CutSearches, retirements: Retirements) -> Self {
        Self {
            cut_assumptions,
            retirements,
            ..Self::default()
        }
    }
}

/// Fills a cell like `get_or_init`, but does not lock it during parallel work. While a thread of
/// the pool waits for that work, it takes other tasks, which may need the same cell.
pub(crate) fn get_or_compute<T>(cell: &OnceLock<T>, compute: impl FnOnce() -> T) -> &T {
    cell.get().unwrap_or_else(|| {
        let result = compute();
        cell.get_or_init(|| result)
    })
}

impl Snapshot {
    /// The objects that go from one stack to another, sorted by the old and the new stack.
    pub fn stack_moves(&self) -> &[StackMove] {
        &self.move_search().found
    }

    pub(crate) fn move_search(&self) -> &SearchResult<StackMove> {
        let search = || SearchResult::new(|cuts| find_stack_moves(self, cuts));
        self.overview.stack_moves.get_or_init(search)
    }

    /// The failures and losses that changed outputs and parameters cause. See [`find_value_harms`].
    pub fn value_harms(&self) -> &SearchResult<ValueHarm> {
        let search = || SearchResult::new(|cuts| find_value_harms(self, cuts));
        get_or_compute(&self.overview.value_harms, search)
    }

    /// The searches of data sources that get a second result. See [`find_second_matches`].
    pub fn second_matches(&self) -> &SearchResult<Link> {
        let search = || SearchResult::new(|cuts| find_second_matches(self, cuts));
        get_or_compute(&self.overview.second_matches, search)
    }

    /// The searches for harm that have ended at a limit.
    pub fn cut_searches(&self) -> &CutSearches {
        get_or_compute(&self.overview.cut_searches, || find_cut_searches(self))
    }

    /// The number of stacks for each realm that is used after the next apply.
    pub fn realms(&self) -> &BTreeMap<Realm, usize> {
        self.overview.realms.get_or_init(|| {
            let mut counts = BTreeMap::new();
            for realm in self.stacks.iter_lazy().flat_map(|it| &it.outline.realms) {
                *counts.entry(realm.clone()).or_default() += 1;
            }
            counts
        })
    }

    /// Whether a stack may remove an object, read a removed one, or be a party of one-sided harm.
    /// It needs no plan.
    pub fn may_have_harm(&self, stack: StackId) -> bool {
        let stacks = &self.overview.stacks_with_harm;
        stacks
            .get_or_init(|| self.find_stacks_with_harm())
            .contains(&stack)
    }

    fn find_stacks_with_harm(&self) -> FxHashSet<StackId> {
        let with_removal = self.stacks.iter_lazy().filter(|stack| {
            stack.outline.removes_objects
                || broken_reads_of(&self.claims, stack.id).next().is_some()
        });
        let mut stacks: FxHashSet<_> = with_removal.map(|stack| stack.id).collect();
        for claims in self.claim_indexes() {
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
}
