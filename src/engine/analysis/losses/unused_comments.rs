//! Finds the `allow` comments that were written for a loss but accept none.
//!
//! ```hcl
//! # gantrycd-ls: allow data-loss shop/aws_s3_bucket.logs delete
//! ```
//!
//! Once the state no longer contains the bucket, the comment is *spent*. If the change deletes
//! `aws_s3_bucket.log` instead, it is mistyped. Without state, a comment that matches nothing may
//! still be needed, so it isn't reported.

use std::ptr;

use gantrycd_base::text::nearest::nearest;
use gantrycd_identity::output_address;
use gantrycd_language::eval::Location;
use gantrycd_plan::{Action, LazyStack};
use rustc_hash::FxHashSet;

use crate::model::NamedLoss;
use crate::revision::code_losses::{has_current_state, is_undecided};
use crate::snapshot::Snapshot;
use crate::snapshot::acceptances::{Acceptance, Acceptances, NamePattern};

/// The codes that only have destructive findings, so that a comment without a name can't use them.
const DESTRUCTIVE_CODES: [&str; 2] = ["data-loss", "abandoned-state"];

/// Why an `allow` comment accepts nothing.
pub enum UnusedAcceptance {
    /// The comment lists no object.
    Unnamed,
    /// The first name matches no loss. The others, each with its cause, are those that it resembles.
    Mistyped(String, Vec<String>),
    /// The states show that none of the named objects is about to be lost.
    Spent,
}

/// Lists the unused comments, given the losses of all findings, whether or not they are accepted.
pub fn find_unused_acceptances<'a>(
    snapshot: &Snapshot,
    losses: impl Iterator<Item = &'a NamedLoss>,
) -> Vec<(Location, UnusedAcceptance)> {
    let comments = Acceptances::of(snapshot);
    if comments.all.is_empty() {
        return Vec::new();
    }
    let (mut used, mut open) = (FxHashSet::default(), Vec::new());
    for loss in losses {
        let names = comments.for_stack(loss.stack).flat_map(|comment| {
            (comment.names.iter()).filter(|name| comment.refers_to(name, loss))
        });
        let names: Vec<_> = names.map(ptr::from_ref).collect();
        open.extend(names.is_empty().then_some(loss));
        used.extend(names);
    }
    let is_used = |name: &NamePattern| used.contains(&ptr::from_ref(name));
    let unused = comments.all.iter().filter_map(|comment| {
        let mut unused = comment.names.iter().filter(|name| !is_used(name));
        let reason = if comment.names.is_empty() {
            let mut codes = comment.list_words(&comment.comment().codes).peekable();
            (codes.peek().is_some() && codes.all(|it| DESTRUCTIVE_CODES.contains(&it)))
                .then_some(UnusedAcceptance::Unnamed)
        } else if comment.comment().causes.is_empty() {
            // `malformed-allow` reports this.
            None
        } else {
            let mut names = comment.names.iter();
            (unused.find_map(|name| find_meant(snapshot, comment, name, &open))).or_else(|| {
                (names.all(|name| !is_used(name) && is_spent(snapshot, comment, name)))
                    .then_some(UnusedAcceptance::Spent)
            })
        };
        Some((comment.location(), reason?))
    });
    unused.collect()
}

/// Looks for the losses that `name` was probably meant for, among the `open` ones that no comment
/// names.
fn find_meant(
    snapshot: &Snapshot,
    comment: &Acceptance,
    name: &NamePattern,
    open: &[&NamedLoss],
) -> Option<UnusedAcceptance> {
    let written = format!("{}/{}", name.stack, name.address);
    let similar = open.iter().filter_map(|loss| {
        let stack = comment.stack_names.spell(loss.stack);
        let own = format!("{stack}/{}", loss.address);
        let is_similar = name.matches_address(&loss.address)
            || nearest(&written, [&*own]).is_some()
            || name.matches_stack(&stack) && comment.is_added(snapshot);
        is_similar.then(|| format!("{own} {}", loss.causes[0]))
    });
    let mut similar: Vec<_> = similar.collect();
    similar.sort();
    similar.dedup();
    let causes = Vec::from_iter(comment.list_words(&comment.comment().causes)).join(", ");
    (!similar.is_empty())
        .then(|| UnusedAcceptance::Mistyped(format!("{written} {causes}"), similar))
}

fn is_spent(snapshot: &Snapshot, comment: &Acceptance, name: &NamePattern) -> bool {
    let stacks = snapshot.stacks.iter_lazy();
    let mut stacks = stacks
        .filter(|it| name.matches_stack(&comment.stack_names.spell(it.id)))
        .peekable();
    stacks.peek().is_some()
        && stacks.all(|it| has_current_state(snapshot, it) && !may_be_pending(it, name))
}

/// Whether a stack's next apply may remove an object or output that `name` matches.
fn may_be_pending(stack: &LazyStack, name: &NamePattern) -> bool {
    let plan = stack.force();
    let mut rows = plan.rows.unpack_all().iter().take(stack.record_count());
    let mut outputs = plan.outputs.actions.iter();
    rows.any(|row| {
        (row.change.action.removes_object() || is_undecided(row))
            && name.matches_address(&row.address.to_string())
    }) || outputs.any(|(output, action)| {
        matches!(action, Action::Destroy | Action::Unknown)
            && name.matches_address(&output_address(output))
    })
}
