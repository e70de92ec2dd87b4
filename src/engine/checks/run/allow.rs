//! Decides whether `gantrycd-ls: allow` comments suppress ("accept") a finding.
//!
//! A destructive finding is only accepted by comments that name each of its losses.
//!
//! Any other finding can be shown in several places, such as the resource block, a module call that
//! leads to it, or the variable that caused the change. Each place is an [`Anchor`] where a comment
//! can go, so the user can write it above whichever line shows the problem:
//!
//! ```hcl
//! # gantrycd-ls: allow same-slot
//! module "policy" { source = "../modules/policy" }
//! ```
//!
//! A finding can involve several *parties* (resource instances or stacks). A comment on a module
//! call or a cause only applies to the party there, so each of them needs its own.

use gantrycd_analysis::{Snapshot, find_acceptance, is_comment_added};
use gantrycd_claims::{AffectedConsumers, ConflictSubject, RowOrStack};
use gantrycd_inputs::config::{AllowComment, ConfigFile};
use gantrycd_inputs::project::StackId;
use gantrycd_language::eval::Location;

use super::ignored_calls::{ignorable_conflict, is_ignored_at_call};
use crate::evidence::anchors::{Anchor, Role};
use crate::evidence::calls::is_shown_at_calls;
use crate::model::Finding;

/// Whether comments suppress the finding entirely.
pub(crate) fn is_accepted(snapshot: &Snapshot, finding: &Finding) -> bool {
    let is_named = |loss| find_acceptance(snapshot, loss, finding.has_new_losses).is_ok();
    if !finding.losses.is_empty() && finding.losses.iter().all(is_named) {
        return true;
    }
    if finding.is_destructive() {
        return false;
    }
    is_accepted_at_block(snapshot, finding)
        || is_shown_at_calls(finding)
            && Anchor::calls(finding).all(|call| has_comment(snapshot, &call))
        || is_accepted_at_causes(snapshot, finding)
        || is_accepted_by_consumers(snapshot, finding)
        || is_accepted_at_other_side(snapshot, finding)
        || is_ignored_at_call(snapshot, finding, &finding.parties)
}

/// Whether a comment suppresses a finding for the party at one anchor. The finding may still be
/// reported for its other parties.
pub(crate) fn is_accepted_for(snapshot: &Snapshot, anchor: &Anchor) -> bool {
    let finding = anchor.finding;
    match anchor.role {
        _ if finding.is_destructive() => false,
        Role::Cause(site) => has_comment_at_cause(snapshot, finding, site.party),
        Role::Call(call) => {
            has_comment(snapshot, anchor)
                || is_ignored_at_call(snapshot, finding, &[call.row.into()])
        }
        Role::Own | Role::Edit => has_comment(snapshot, anchor),
    }
}

/// Whether a comment in another file could suppress the finding.
pub(super) fn may_be_accepted_elsewhere(finding: &Finding) -> bool {
    finding.causes.locations().next().is_some()
        || finding.causes.deleted.is_some()
        || !finding.losses.is_empty()
        || finding.asks_for_scope()
        || list_consumers(finding).is_some()
        || find_other_side(finding).is_some()
        || finding.cycle.is_some()
        || ignorable_conflict(finding).is_some()
}

fn is_accepted_at_block(snapshot: &Snapshot, finding: &Finding) -> bool {
    // A comment on a module call only applies to that caller.
    if Anchor::calls(finding).any(|call| call.location == finding.location) {
        return false;
    }
    // Without `--since`, `check` shows a finding about a deleted block at the backend, so a comment
    // there has to work too.
    let is_deleted = finding.causes.deleted.is_some() && finding.location.span.is_empty();
    // An unknown scope concerns the whole stack, so one comment on the backend covers all its
    // resources.
    if (is_deleted || finding.asks_for_scope())
        && let Some(backend) = finding
            .stack()
            .and_then(|stack| locate_backend(snapshot, stack))
        && is_allowed_at(snapshot, finding, &backend)
    {
        return true;
    }
    has_comment(snapshot, &Anchor::own(finding))
}

/// Whether every party that causes the finding has an `allow` comment at one of its cause sites,
/// such as a module call or variable file.
fn is_accepted_at_causes(snapshot: &Snapshot, finding: &Finding) -> bool {
    let causes = &finding.causes;
    !causes.sites.is_empty()
        && causes
            .changing_parties
            .iter()
            .map(|changing| changing.party)
            .chain(causes.sites.iter().map(|site| site.party))
            .all(|party| has_comment_at_cause(snapshot, finding, party))
}

fn has_comment_at_cause(snapshot: &Snapshot, finding: &Finding, party: RowOrStack) -> bool {
    Anchor::causes(finding)
        .any(|cause| cause.party() == Some(party) && has_comment(snapshot, &cause))
}

/// Whether every consumer that the apply affects has an `allow` comment.
fn is_accepted_by_consumers(snapshot: &Snapshot, finding: &Finding) -> bool {
    list_consumers(finding).is_some_and(|consumers| {
        consumers.iter().all(|consumer| {
            consumer
                .location
                .as_ref()
                .is_some_and(|it| is_allowed_at(snapshot, finding, it))
        })
    })
}

fn list_consumers(finding: &Finding) -> Option<&AffectedConsumers> {
    let conflict = finding.conflict.as_ref()?;
    // Without state, removing an output still affects its consumers, although the breakage isn't
    // proven.
    let removes_output = conflict
        .missing_output()
        .is_some_and(|output| !output.is_recorded && finding.stack() == Some(output.owner));
    (removes_output || finding.is_cause() && finding.listed_consumers().is_some())
        .then_some(&conflict.consumers)
}

/// Whether the current change adds an `allow` comment in another stack involved in the same move,
/// shared state or cycle. Older comments there are ignored, because they were written for a
/// different problem.
fn is_accepted_at_other_side(snapshot: &Snapshot, finding: &Finding) -> bool {
    let other = find_other_side(finding);
    if other.is_none() && finding.cycle.is_none() {
        return false;
    }
    let backend = other.and_then(|stack| locate_backend(snapshot, stack));
    finding
        .text
        .related
        .iter()
        .map(|related| &related.location)
        .chain(&backend)
        .any(|line| has_new_comment_beside(snapshot, finding.code, line))
}

/// Returns the other stack if the finding is one of a pair that describes the same move, shared
/// state or lack of an owner from both sides.
fn find_other_side(finding: &Finding) -> Option<StackId> {
    let conflict = finding.conflict.as_ref()?;
    let subjects = [ConflictSubject::State, ConflictSubject::NoOwner];
    if !finding.is_single_move() && !subjects.contains(&conflict.subject) {
        return None;
    }
    let mut others = conflict
        .parties()
        .map(|party| party.stack)
        .filter(|stack| Some(*stack) != finding.stack());
    let first = others.next()?;
    others.all(|stack| stack == first).then_some(first)
}

pub(crate) fn locate_backend(snapshot: &Snapshot, stack: StackId) -> Option<Location> {
    Some(snapshot.written_location(snapshot.stacks.get_lazy(stack)?.backend_location()?))
}

fn has_comment(snapshot: &Snapshot, anchor: &Anchor) -> bool {
    let lines = anchor.list_lines(snapshot);
    (lines.iter()).any(|line| is_allowed_at(snapshot, anchor.finding, line))
}

fn is_allowed_at(snapshot: &Snapshot, finding: &Finding, line: &Location) -> bool {
    if line.span.is_empty() && finding.conflict.is_some() {
        // When a block is deleted, another one moves up to its line. An existing comment on that
        // block must not suppress a finding about the deleted one.
        return has_new_comment_beside(snapshot, finding.code, line);
    }
    let file = snapshot.file(&line.path);
    file.is_some_and(|it| {
        it.find_allow_comments(finding.code, line.span.start)
            .count()
            > 0
    })
}

/// Whether the user has added an `allow` comment that lists `code` next to `line`.
fn has_new_comment_beside(snapshot: &Snapshot, code: &str, line: &Location) -> bool {
    let Some(file) = snapshot.file(&line.path) else {
        return false;
    };
    file.allow_comments().iter().any(|comment| {
        let mut named = comment.codes.iter().map(|it| file.source().slice(*it));
        named.any(|it| it == code)
            && is_beside(file, comment, line.span.start)
            && is_comment_added(snapshot, file, comment)
    })
}

/// Whether nothing but blank lines and other comments separate `comment` from byte `offset`.
fn is_beside(file: &ConfigFile, comment: &AllowComment, offset: u32) -> bool {
    let source = file.source();
    let start = source.line_start(comment.keyword.start.min(offset));
    let end = source.line_start(comment.keyword.start).max(offset);
    // A cross-stack finding can be older than the file's text, so its offsets may be invalid.
    source
        .text()
        .get(start as usize..end as usize)
        .is_some_and(|between| {
            between
                .lines()
                .all(|text| text.trim().is_empty() || text.trim_start().starts_with(['#', '/']))
        })
}
