//! Decides whether `gantrycd-ls: allow` comments accept a finding.
//!
//! A comment counts at each [`Anchor`] of the finding, so it works above any line that shows the
//! problem:
//!
//! ```hcl
//! resource "aws_kinesis_stream" "events" {
//!   # gantrycd-ls: allow breaks-reader
//!   count = 0
//! }
//! ```

use gantrycd_analysis::{Snapshot, locate_edit};
use gantrycd_base::text::Span;
use gantrycd_claims::{AffectedConsumers, ConflictSubject, RowOrStack};
use gantrycd_inputs::config::AllowComment;
use gantrycd_inputs::project::StackId;
use gantrycd_language::eval::Location;

use super::ignored_calls::{ignorable_conflict, is_ignored_at_call};
use crate::evidence::anchors::{Anchor, Role};
use crate::evidence::calls::is_shown_at_calls;
use crate::model::{Finding, codes};

pub(crate) fn is_accepted(snapshot: &Snapshot, finding: &Finding) -> bool {
    // An allowed duplicate is still reported if an apply destroys or renames its object.
    if finding.is_loss_of_shared_object() {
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

/// Whether a comment accepts a finding for the party of one location. Other parties may still have
/// it.
pub(crate) fn is_accepted_for(snapshot: &Snapshot, anchor: &Anchor) -> bool {
    let finding = anchor.finding;
    if finding.is_loss_of_shared_object() {
        return false;
    }
    match anchor.role {
        Role::Cause(site) => has_comment_at_cause(snapshot, finding, site.party),
        Role::Call(call) => {
            has_comment(snapshot, anchor)
                || is_ignored_at_call(snapshot, finding, &[call.row.into()])
        }
        Role::Own | Role::Edit => has_comment(snapshot, anchor),
    }
}

/// Whether comments in other files can accept a finding.
pub(super) fn may_be_accepted_elsewhere(finding: &Finding) -> bool {
    finding.causes.locations().next().is_some()
        || finding.causes.deleted.is_some()
        || finding.asks_for_scope()
        || list_consumers(finding).is_some()
        || find_other_side(finding).is_some()
        || finding.cycle.is_some()
        || ignorable_conflict(finding).is_some()
}

fn is_accepted_at_block(snapshot: &Snapshot, finding: &Finding) -> bool {
    // A comment at a call speaks only for that caller.
    if Anchor::calls(finding).any(|call| call.location == finding.location) {
        return false;
    }
    // Plain `check` shows a deleted block at the backend.
    let is_deleted = finding.causes.deleted.is_some() && finding.location.span.is_empty();
    // An unknown scope concerns the whole stack, so one comment there covers all its resources.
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

/// Whether each party that is to blame has a comment.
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

/// Whether each reader or resource that an apply harms has a comment.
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
    // Without a state, the removal of an output has victims, but no proven harm.
    let removes_output = conflict
        .missing_output()
        .is_some_and(|output| !output.is_recorded && finding.stack() == Some(output.owner));
    (removes_output || finding.is_cause() && finding.listed_consumers().is_some())
        .then_some(&conflict.consumers)
}

/// Whether the change accepts a move, a shared state or a cycle in another stack. An older comment
/// there was written for another problem.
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
        .any(|line| {
            list_comments_beside(snapshot, &[finding.code], line)
                .iter()
                .any(|comment| is_new(snapshot, comment))
        })
}

/// The other stack, if two stacks each have a finding for one problem.
fn find_other_side(finding: &Finding) -> Option<StackId> {
    let conflict = finding.conflict.as_ref()?;
    if conflict.subject != ConflictSubject::State && !finding.is_single_move() {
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
    anchor
        .list_lines(snapshot)
        .iter()
        .any(|line| is_allowed_at(snapshot, anchor.finding, line))
}

fn is_allowed_at(snapshot: &Snapshot, finding: &Finding, line: &Location) -> bool {
    let Some(file) = snapshot.file(&line.path) else {
        return false;
    };
    let is_deletion =
        line.span.is_empty() && (finding.conflict.is_some() || finding.is_data_loss());
    let codes = list_codes(finding, is_deletion);
    if !is_deletion {
        return codes.iter().any(|code| file.allows(code, line.span.start));
    }
    // Another block takes the line of a deleted one. Its old comment must not accept the deletion,
    // unless it is the same block with a new label.
    list_comments_beside(snapshot, codes, line)
        .iter()
        .any(|comment| {
            is_new(snapshot, comment)
                || file.block_at(line.span.start).is_some_and(|block| {
                    let label = Span {
                        start: block.header.start + 1,
                        ..block.header
                    };
                    block.header.start == line.span.start
                        && is_new(snapshot, &Location::new(&line.path, label))
                })
        })
}

/// The comments with one of the codes that no code separates from a line.
fn list_comments_beside(snapshot: &Snapshot, codes: &[&str], line: &Location) -> Vec<Location> {
    let Some(file) = snapshot.file(&line.path) else {
        return Vec::new();
    };
    let source = file.source();
    let is_beside = |comment: &AllowComment| {
        let start = source.line_start(comment.keyword.start.min(line.span.start));
        let end = source
            .line_start(comment.keyword.start)
            .max(line.span.start);
        // A finding between stacks can be older than the text.
        source
            .text()
            .get(start as usize..end as usize)
            .is_some_and(|between| {
                between
                    .lines()
                    .all(|text| text.trim().is_empty() || text.trim_start().starts_with(['#', '/']))
            })
    };
    file.allow_comments()
        .iter()
        .filter(|comment| {
            comment
                .codes
                .iter()
                .any(|code| codes.contains(&source.slice(*code)))
                && is_beside(comment)
        })
        .map(|comment| Location::new(&line.path, comment.keyword))
        .collect()
}

/// Whether the change has written a text.
fn is_new(snapshot: &Snapshot, text: &Location) -> bool {
    snapshot.is_typed(text) || locate_edit(snapshot, text).is_some()
}

/// The codes with which a comment can name a finding. The owner's apply changes the code of some
/// harm.
pub(crate) fn list_codes(finding: &Finding, is_deletion: bool) -> &[&'static str] {
    match finding.conflict.as_ref().map(|it| &it.subject) {
        Some(ConflictSubject::Output(_)) if is_deletion => {
            &[codes::BREAKS_READER, codes::MISSING_OUTPUT]
        }
        Some(ConflictSubject::FormerObject) => &[codes::BREAKS_READER, codes::DESTROYS_PARENT],
        _ => std::slice::from_ref(&finding.code),
    }
}
