//! Gives each old object at most one destination, and each new resource at most one origin.
//!
//! ```hcl
//! # This block leaves dev/app and prod/app, and arrives in dev/network and prod/network.
//! resource "aws_vpc" "main" { cidr_block = "10.0.0.0/16" }
//! ```
//!
//! That gives four candidates. If their evidence is equal, the stacks whose names share the most
//! words form a pair: `prod/app` and `prod/network`.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use gantrycd_base::limits::Limit;
use gantrycd_identity::Address;
use gantrycd_inputs::project::StackId;
use rustc_hash::FxHashMap;

/// An old object, and a new resource that may stand for it.
pub(crate) struct Candidate<'a, Rank> {
    /// The old end comes first.
    pub ends: [(StackId, &'a Address); 2],
    /// The greatest wins. Among equals, the nearest stacks do.
    pub rank: Rank,
}

/// The positions of the chosen candidates, each with a third stack that fits equally well.
pub(crate) fn choose_candidates(
    candidates: &[Candidate<impl Ord>],
) -> FxHashMap<usize, Option<StackId>> {
    let nearness: Vec<_> = candidates
        .iter()
        .map(|candidate| {
            let [(old, _), (new, _)] = candidate.ends;
            let is_shared = |word: &&str| split_name(new).any(|other| other == *word);
            split_name(old).filter(is_shared).count()
        })
        .collect();
    let mut order: Vec<_> = (0..candidates.len()).collect();
    order.sort_by_key(|&at| Reverse((&candidates[at].rank, nearness[at])));
    let keys = |at: usize| [0, 1].map(|side| (side, candidates[at].ends[side]));
    let mut chosen = FxHashMap::default();
    let mut winners = FxHashMap::default();
    let mut losers = Vec::new();
    for at in order {
        if keys(at).iter().any(|key| winners.contains_key(key)) {
            losers.push(at);
        } else {
            winners.extend(keys(at).map(|key| (key, at)));
            chosen.insert(at, None);
        }
    }
    for at in losers {
        let [old, new] = keys(at);
        for (shared, other @ (_, (rival, _))) in [(old, new), (new, old)] {
            // Names of stacks are too weak for a fix, unless they give the rival a partner too.
            if let Some(&winner) = winners.get(&shared)
                && candidates[winner].rank == candidates[at].rank
                && (nearness[winner] <= nearness[at] || !winners.contains_key(&other))
            {
                chosen.insert(winner, Some(rival));
            }
        }
    }
    chosen
}

/// The words in the name of a stack. Two stacks of one environment mostly share one.
fn split_name(stack: StackId) -> impl Iterator<Item = &'static str> {
    stack.name().split(['/', '@', '-', '_'])
}

/// Narrows a list of origins that exceeds the limit, by the words in the names of their stacks.
pub(crate) struct StacksByNameWord<Origin>(FxHashMap<&'static str, Vec<Origin>>);

impl<Origin: Copy> StacksByNameWord<Origin> {
    pub(crate) fn new(origins: &[Origin], stack: impl Fn(Origin) -> StackId) -> Self {
        let mut by_word = FxHashMap::<_, Vec<_>>::default();
        for &origin in origins {
            for word in split_name(stack(origin)).collect::<BTreeSet<_>>() {
                by_word.entry(word).or_default().push(origin);
            }
        }
        Self(by_word)
    }

    /// The origins that share the rarest word of a stack: those in `prod/app` for `prod/db`.
    pub(crate) fn find(&self, stack: StackId) -> &[Origin] {
        let groups = split_name(stack).filter_map(|word| self.0.get(word));
        match groups.min_by_key(|group| group.len()) {
            Some(nearest) if Limit::MoveOrigins.allows(nearest.len()) => nearest,
            _ => &[],
        }
    }
}
