//! Chooses a finding's *marks*, the locations that an editor underlines. The resource that a
//! finding is about often isn't what the user edited, so we prefer to underline the cause:
//!
//! ```hcl
//! module "jobs" {
//!   source = "../modules/queue"
//!   name   = "tasks" # Marked, because another stack reads the queue by its old name "jobs".
//! }
//! ```
//!
//! If there is a base revision to compare with, we mark the edited lines. Otherwise we mark each
//! likely cause, and leave a hint on the resource inside the module in case that is what the user
//! edited.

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

/// A location at which an editor presents a finding.
#[derive(Clone)]
pub(super) struct Mark<'a> {
    pub(super) anchor: Anchor<'a>,
    /// The severity to display. `None` if other marks already tell the whole picture, in which case
    /// this location only offers quick fixes.
    pub(super) severity: Option<Severity>,
    /// Whether this is the most likely location for its resource or stack. Only that one is
    /// included in totals.
    pub(super) is_counted: bool,
}

/// Lists a finding's marks across all files. `edit` is the location chosen by the comparison with
/// the base revision, if any.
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
    let suspects = LikelyCauses::find(snapshot, finding);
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
            // We can't rule out that the module itself was edited, so leave a hint there.
            block.severity = Some(Severity::Hint);
        }
    }
    marks.insert(0, block);
    marks
}

/// Lists the module calls that lead to a finding, except those with an `allow` comment. A call
/// shared by several instances or workspaces is listed once.
pub(super) fn list_calls<'a>(snapshot: &Snapshot, finding: &'a Finding) -> Vec<Anchor<'a>> {
    let mut seen = HashSet::new();
    Anchor::calls(finding)
        .filter(|call| seen.insert(call.location.clone()) && !is_accepted_for(snapshot, call))
        .collect()
}

/// Whether a finding is shown at module calls with no resource block behind them, as when the
/// module hasn't been downloaded.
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

/// The causes of a finding that may be the user's edit, most likely first.
struct LikelyCauses<'a> {
    finding: &'a Finding,
    causes: Vec<Anchor<'a>>,
    /// Whether the comparison with the base revision shows that the causes were edited.
    are_edited: bool,
}

impl<'a> LikelyCauses<'a> {
    fn find(snapshot: &Snapshot, finding: &'a Finding) -> Self {
        let candidates = Candidate::list(snapshot, finding);
        let are_edited = candidates.iter().any(|candidate| candidate.is_edited);
        let causes = if are_edited {
            let mut parties = HashSet::new();
            candidates
                .into_iter()
                // If the block itself was edited, drop the causes that rank below it.
                .take_while(|candidate| !candidate.anchor.is_own())
                .filter(|candidate| parties.insert(candidate.anchor.party()))
                .map(|candidate| Anchor {
                    location: candidate.line,
                    ..candidate.anchor
                })
                .collect()
        } else {
            // No edit since the base revision explains the finding, so rely on what the state
            // suggests.
            Anchor::causes(finding).filter(is_likely).collect()
        };
        Self {
            finding,
            causes,
            are_edited,
        }
    }

    /// Lists the causes that aren't at the finding's own location. The two can coincide for an
    /// installed module, whose findings are already reported at the module call.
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

    /// Whether the marks on the causes make a mark on the resource's own block redundant.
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
