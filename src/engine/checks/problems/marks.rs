//! Chooses the marks of a finding: the locations that an editor underlines.
//!
//! ```hcl
//! module "jobs" {
//!   source = "../modules/queue"
//!   name   = "tasks" # The mark is here: the state has "jobs", which another stack reads.
//! }
//! ```
//!
//! With a base (an older revision), the marks are the edits. Otherwise each likely cause gets one,
//! and the resource in the module keeps a hint, because the user may have edited the module.

use std::collections::HashSet;

use gantrycd_analysis::Snapshot;
use gantrycd_language::eval::Location;

use crate::evidence::anchors::{Anchor, Role};
use crate::evidence::calls::is_shown_at_calls;
use crate::evidence::candidates::{
    Candidate, is_cascaded_change, is_caused_elsewhere, is_confirmed, is_likely,
};
use crate::model::{Check, Finding, Severity};
use crate::run::allow::is_accepted_for;

/// A location in an editor.
#[derive(Clone)]
pub(super) struct Mark<'a> {
    pub(super) anchor: Anchor<'a>,
    /// `None` if other locations say everything. The location then only offers the fixes.
    pub(super) severity: Option<Severity>,
    /// Whether it is the likeliest location of its party. Totals count only that one.
    pub(super) is_counted: bool,
}

/// The marks of a finding, in all files. `edit` comes from the review.
pub(super) fn list_marks<'a>(
    snapshot: &Snapshot,
    finding: &'a Finding,
    edit: Option<&Location>,
) -> Vec<Mark<'a>> {
    let severity = severity_in_editor(finding);
    let mark = |anchor, is_counted| Mark {
        anchor,
        severity: Some(severity),
        is_counted,
    };
    let mut block = mark(Anchor::own(finding), true);
    if let Some(edit) = edit {
        block.severity = None;
        return vec![block, mark(Anchor::new(finding, edit, Role::Edit), true)];
    }
    let suspects = Suspects::find(snapshot, finding);
    let causes = suspects
        .distant()
        .filter(|cause| !is_accepted_for(snapshot, cause));
    let mut marks: Vec<_> = list_calls(snapshot, finding)
        .into_iter()
        .map(|call| mark(call, false))
        .chain(causes.map(|cause| mark(cause.clone(), suspects.is_likeliest(cause))))
        .collect();
    if !marks.is_empty() {
        block.is_counted = suspects.is_likeliest(&block.anchor);
        if suspects.replace_block(snapshot) || has_only_calls(finding) {
            block.severity = None;
        } else if suspects.explain_all() || is_shown_at_calls(finding) {
            // Without the history, an edit of the module cannot be ruled out. So a hint stays
            // there.
            block.severity = Some(Severity::Hint);
        }
    }
    marks.insert(0, block);
    marks
}

/// The calls of a finding that have no comment. Several instances or workspaces can share one.
pub(super) fn list_calls<'a>(snapshot: &Snapshot, finding: &'a Finding) -> Vec<Anchor<'a>> {
    let mut seen = HashSet::new();
    Anchor::calls(finding)
        .filter(|call| seen.insert(call.location.clone()) && !is_accepted_for(snapshot, call))
        .collect()
}

/// Whether the calls of a finding lead to no block, as for a module that is not downloaded.
fn has_only_calls(finding: &Finding) -> bool {
    is_shown_at_calls(finding)
        && !finding
            .causes
            .calls
            .iter()
            .flat_map(|call| &call.related)
            .any(|related| related.is_declaration)
}

fn severity_in_editor(finding: &Finding) -> Severity {
    match Check::by_code(finding.code) {
        Some(check)
            if !finding.has_custom_severity && check.severity_in_editor() < check.severity =>
        {
            finding.severity.min(check.severity_in_editor())
        }
        _ => finding.severity,
    }
}

/// The causes of a finding that may be the user's edit, the likeliest first.
struct Suspects<'a> {
    finding: &'a Finding,
    causes: Vec<Anchor<'a>>,
    /// Whether the base shows that they are edited.
    are_edited: bool,
}

impl<'a> Suspects<'a> {
    fn find(snapshot: &Snapshot, finding: &'a Finding) -> Self {
        let candidates = Candidate::list(snapshot, finding);
        let are_edited = candidates.iter().any(|candidate| candidate.is_edited);
        let causes = if are_edited {
            let mut parties = HashSet::new();
            candidates
                .into_iter()
                // If the block itself is edited, the remaining causes are less likely.
                .take_while(|candidate| !candidate.anchor.is_own())
                .filter(|candidate| parties.insert(candidate.anchor.party()))
                .map(|candidate| Anchor {
                    location: candidate.line,
                    ..candidate.anchor
                })
                .collect()
        } else {
            // The harm is older than the base, so only the state can show its cause.
            Anchor::causes(finding).filter(is_likely).collect()
        };
        Self {
            finding,
            causes,
            are_edited,
        }
    }

    /// Lists the causes, except one at the location of the finding. For an installed module, that
    /// location is the call already.
    fn distant(&self) -> impl Iterator<Item = &Anchor<'a>> {
        self.causes
            .iter()
            .filter(|cause| cause.location != self.finding.location)
    }

    fn is_likeliest(&self, anchor: &Anchor) -> bool {
        let first = self
            .causes
            .iter()
            .find(|cause| cause.party() == anchor.party());
        first.is_none_or(|cause| cause.location == anchor.location)
    }

    fn explain_all(&self) -> bool {
        let confirmed = self
            .causes
            .iter()
            .filter(|cause| self.are_edited || is_confirmed(cause));
        is_caused_elsewhere(self.finding, confirmed)
    }

    /// Whether the block of the resource needs no mark beside theirs.
    fn replace_block(&self, snapshot: &Snapshot) -> bool {
        let own = &self.finding.location;
        let is_in_file = |cause: &Anchor| cause.location.path == own.path;
        if is_cascaded_change(self.finding, &self.causes) {
            return true;
        }
        if self.explain_all() {
            return self.are_edited || self.causes.iter().all(is_in_file);
        }
        snapshot.block_at(own).is_some_and(|block| {
            self.distant()
                .any(|cause| is_in_file(cause) && block.block().span.contains(cause.location.span))
        })
    }
}
