//! Works out which changed outputs of an upstream stack cause each failure in a downstream stack.
//!
//! ```hcl
//! # The upstream stack removes the outputs `vpc_id`, `vpc` and `zone`.
//! locals {
//!   net = data.terraform_remote_state.network.outputs
//!   vpc = try(local.net.vpc_id, local.net.vpc)
//! }
//! ```
//!
//! Here the first two removals cause the failure together, while removing `zone` is harmless.
//!
//! Testing a set of changes means evaluating the whole downstream stack, so we test them in groups
//! when there are many. First come the suspects: outputs that lack a key which some expression
//! selects. If they don't explain every failure, we split the changes in half by each bit of their
//! index. For a failure with a single cause, the halves that fail spell out that index. Any
//! remaining failures are tested against one change at a time.

use gantrycd_base::text::Span;
use gantrycd_language::eval::Location;

use super::failures::{FailingPart, Failure, Failures};

/// With up to this many changes, each is tested individually instead of in groups.
const FEW_CHANGES: usize = 8;

/// The maximum number of changes that are tested individually, at two runs each. Failures with
/// several causes require these tests.
const MAX_SINGLE_TESTS: usize = 64;

/// Evaluates the downstream stack with only the changes whose index satisfies a predicate.
pub(super) type RunWith<'a> = &'a dyn Fn(&dyn Fn(usize) -> bool) -> Failures;

/// The failures attributed to one changed output.
#[derive(Clone, Default)]
pub(super) struct Blame<'a> {
    /// The failures, sorted by `FailingPart`.
    pub failures: Vec<(&'a FailingPart, &'a Failure)>,
    /// Whether the change wasn't tested individually, and so may cause further failures.
    pub is_untested: bool,
}

/// Attributes failures to each of `count` changes.
///
/// `new` contains the failures caused by all changes together. `suspects` yields the index of each
/// changed output that lacks a key, along with the argument that selects the key.
pub(super) fn blame_changes<'a>(
    new: &'a Failures,
    count: usize,
    suspects: impl Iterator<Item = (usize, &'a Location)>,
    run: RunWith,
) -> Vec<Blame<'a>> {
    let mut blames = vec![Blame::default(); count];
    let mut open: Vec<_> = new.expressions.iter().collect();
    if open.is_empty() {
        return blames;
    }
    if let [only] = &mut blames[..] {
        only.failures = open;
        return blames;
    }
    if count > FEW_CHANGES {
        if let Some(blames) = blame_suspects(new, count, suspects, run) {
            return blames;
        }
        let bits = 0..count.next_power_of_two().ilog2();
        let halves: Vec<_> = bits
            .map(|bit| [0, 1].map(|side| run(&|position| (position >> bit) & 1 == side)))
            .collect();
        open.retain(|&(part, failure)| {
            let cause = find_single_cause(&halves, part, failure).and_then(|it| blames.get_mut(it));
            cause
                .map(|blame| blame.failures.push((part, failure)))
                .is_none()
        });
    }
    if open.is_empty() {
        return blames;
    }
    for (tested, blame) in blames.iter_mut().enumerate() {
        if tested >= MAX_SINGLE_TESTS {
            blame.is_untested = true;
            continue;
        }
        // Both runs are needed: `[x, y]` fails with either change alone, but `try(x, y)` only fails
        // with both.
        let alone = run(&|position| position == tested);
        let others = run(&|position| position != tested);
        let own = open
            .iter()
            .filter(|(part, failure)| alone.has(part, failure) || !others.has(part, failure));
        blame.failures.extend(own);
        blame.failures.sort_by_key(|(part, _)| *part);
    }
    blames
}

/// Blames each suspect for the failures in the argument that selects its missing key. Returns
/// `None` unless the suspects reproduce all of the failures and the other changes reproduce none.
fn blame_suspects<'a>(
    new: &'a Failures,
    count: usize,
    suspects: impl Iterator<Item = (usize, &'a Location)>,
    run: RunWith,
) -> Option<Vec<Blame<'a>>> {
    let mut blames = vec![Blame::default(); count];
    for (position, argument) in suspects {
        let rest = new
            .expressions
            .range((argument.clone(), Span::empty_at(0))..);
        blames[position]
            .failures
            .extend(rest.take_while(|((own, _), _)| own == argument));
    }
    let is_suspect = |position: usize| !blames[position].failures.is_empty();
    if !(0..count).all(is_suspect) {
        let alone = run(&is_suspect);
        let others = run(&|position| !is_suspect(position));
        let mut failures = new.expressions.iter();
        if failures.any(|(part, failure)| !alone.has(part, failure) || others.has(part, failure)) {
            return None;
        }
    }
    Some(blames)
}

/// Finds the index of the single change that causes a failure. Returns `None` unless, for each bit,
/// the failure occurs in exactly one half.
fn find_single_cause(
    halves: &[[Failures; 2]],
    part: &FailingPart,
    failure: &Failure,
) -> Option<usize> {
    let mut position = 0;
    for (bit, sides) in halves.iter().enumerate() {
        match sides.each_ref().map(|side| side.has(part, failure)) {
            [true, false] => {}
            [false, true] => position |= 1 << bit,
            _ => return None,
        }
    }
    Some(position)
}
