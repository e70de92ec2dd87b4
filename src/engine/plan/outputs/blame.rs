//! Finds the changed outputs that cause each failure of a reader.
//!
//! ```hcl
//! # The owner removes the outputs `vpc_id`, `vpc` and `zone`.
//! locals {
//!   net = data.terraform_remote_state.network.outputs
//!   vpc = try(local.net.vpc_id, local.net.vpc)
//! }
//! ```
//!
//! The first two removals cause the failure together. That of `zone` is harmless.
//!
//! Each question needs a run of the whole reader. With many changes, those that lack a selected key
//! are therefore tested together. If they do not explain all failures, a run tests half of the
//! changes: those whose position has a certain bit. A failure with one cause then spells its
//! position.

use gantrycd_base::text::Span;
use gantrycd_language::eval::Location;

use super::failures::{FailingPart, Failure, Failures};

/// Up to this number of changes, two runs for each are no more than two runs for each bit.
const FEW_CHANGES: usize = 8;

/// A failure that several changes cause needs two runs for each change. Only this many get them.
const MAX_SINGLE_TESTS: usize = 64;

/// Runs the reader with the changes whose position passes a test.
pub(super) type RunWith<'a> = &'a dyn Fn(&dyn Fn(usize) -> bool) -> Failures;

/// The failures of one change.
#[derive(Clone, Default)]
pub(super) struct Blame<'a> {
    /// In the order of their parts.
    pub failures: Vec<(&'a FailingPart, &'a Failure)>,
    /// Whether it may cause further ones.
    pub is_untested: bool,
}

/// Finds the failures that each of `count` changes causes. `new` has the failures that all of them
/// cause together. `suspects` are the positions of the changes that lack a key, each with the
/// argument that selects it.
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
        // `[x, y]` fails for each change alone, and `try(x, y)` only for both.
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

/// Blames each suspect for the failures of the argument that selects its missing key. Returns
/// `None` unless the suspects cause all failures, and the other changes cause none.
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

/// Finds the position of the only change that causes a failure. Returns `None` unless, for each
/// bit, exactly one half has the failure.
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
