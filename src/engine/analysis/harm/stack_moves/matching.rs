//! Resolves ambiguous moves between stacks, so that each old object has at most one destination and
//! each new resource has at most one origin.
//!
//! ```hcl
//! # This block moves from `dev/app` and `prod/app` to `dev/network` and `prod/network`.
//! resource "aws_vpc" "main" { cidr_block = "10.0.0.0/16" }
//! ```
//!
//! This produces four candidates. If their evidence is equally strong, the stacks whose names share
//! the most words are paired, such as `prod/app` and `prod/network`.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use gantrycd_base::limits::Limit;
use gantrycd_identity::Address;
use gantrycd_inputs::project::StackId;
use rustc_hash::FxHashMap;

/// An old object paired with a new resource that it may be moving to.
pub(crate) struct Candidate<'a, Rank> {
    /// The old resource, followed by the new one.
    pub ends: [(StackId, &'a Address); 2],
    /// The strength of the evidence. The highest rank wins, and ties go to the stacks with the most
    /// similar names.
    pub rank: Rank,
}

/// Greedily picks the best candidates that don't share an end. Maps the index of each chosen
/// candidate to a rival stack that fits equally well, if there is one.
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
            // Similar stack names are too weak to base a fix on, unless the rival has been paired
            // up as well.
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

/// Splits a stack name into words. Stacks in the same environment usually have one in common.
fn split_name(stack: StackId) -> impl Iterator<Item = &'static str> {
    stack.name().split(['/', '@', '-', '_'])
}

/// Indexes the possible origins of a move by the words in their stack names, to narrow down a list
/// that exceeds the limit.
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

    /// Returns the origins that share the rarest word with `stack`, such as those in `prod/app` for
    /// `prod/db`. The result is empty if there are still too many.
    pub(crate) fn find(&self, stack: StackId) -> &[Origin] {
        let groups = split_name(stack).filter_map(|word| self.0.get(word));
        match groups.min_by_key(|group| group.len()) {
            Some(nearest) if Limit::MoveOrigins.allows(nearest.len()) => nearest,
            _ => &[],
        }
    }
}
