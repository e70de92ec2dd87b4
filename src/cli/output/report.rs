//! Gathers the result of `check` into a `CheckReport`, which every output format renders.
//!
//! Besides the findings, the report says what couldn't be checked, so that a clean result isn't
//! mistaken for a complete one. A *gap* is a reason why some resources couldn't be compared, such
//! as missing state. With `--since`, the report focuses on the gaps that are relevant to the user's
//! change, and lists the edits that weren't checked.

use std::collections::HashSet;

use gantrycd_analysis::{ChangeReach, Snapshot, TouchedObject};
use gantrycd_base::text::count_noun;
use gantrycd_checks::{Finding, Fix, Problem, ReportProblems, Severity, list_fixes};
use gantrycd_views::setup::{Advisor, CoverageReport, Recommendation, UncheckedLines};
use serde::Serialize;

use super::problem_counts::ProblemCounts;
use crate::index::lookup::IndexSummary;
use crate::plans::remove_sensitive_fixes;
use crate::since::SinceSummary;
use crate::{LoadedWorkspace, print_message};

/// Everything that the output formats need to know about one run of `check`.
pub(crate) struct CheckReport<'a> {
    workspace: &'a LoadedWorkspace,
    pub(super) snapshot: &'a Snapshot,
    pub(super) findings: &'a [Finding],
    /// The `findings`, grouped by the edit that causes them.
    pub(super) problems: Vec<Problem<'a>>,
    pub(super) anchors: ReportProblems<'a>,
    /// With `--since`, describes the edits that weren't checked.
    pub(super) unchecked: UncheckedLines,
    /// Human-readable descriptions of the gaps. With `--since`, only gaps that are relevant to the
    /// change are included.
    pub(super) gap_lines: Vec<String>,
    /// Whether a gap or an unchecked edit may be hiding a problem.
    pub(super) has_gaps: bool,
    /// Whether a gap, such as an unreadable file or a limit, may have kept some of the change's
    /// edits from being noticed.
    pub(super) hides_edits: bool,
    /// Whether the report is about a change (`--since`) rather than the whole workspace.
    is_review: bool,
    /// Whether to list everything instead of summarizing (`--details`).
    pub(super) has_details: bool,
    pub(super) touched: Vec<TouchedObject>,
    pub(super) summary: CheckSummary,
}

impl<'a> CheckReport<'a> {
    pub(crate) fn new(
        workspace: &'a LoadedWorkspace,
        findings: &'a [Finding],
        outside_paths: ProblemCounts,
        has_details: bool,
    ) -> Self {
        let snapshot = workspace.checked_snapshot();
        let advisor = Advisor::new(&workspace.snapshot);
        let mut change = ChangeReach::find(snapshot);
        if let Some(change) = &mut change {
            drop_reported_edits(change, findings);
        }
        let coverage = CoverageReport::for_review(&advisor, snapshot, None);
        let mut hides_edits = false;
        let mut unchecked = UncheckedLines::default();
        let (mut gap_lines, mut has_gaps) = match &change {
            Some(change) if workspace.review.is_some() => {
                let concerning = CoverageReport::for_review(&advisor, snapshot, Some(change));
                unchecked = UncheckedLines::new(&advisor, snapshot, change, has_details);
                let mut lines = concerning.lines_for_change(change);
                hides_edits = !lines.is_empty();
                if has_details {
                    lines = concerning.messages().map(str::to_owned).collect();
                }
                (lines, !concerning.gaps.is_empty())
            }
            _ => (coverage.summary_lines(), !coverage.gaps.is_empty()),
        };
        if let Some(review) = &workspace.review {
            gap_lines.splice(..0, review.summary.gaps.iter().cloned());
            hides_edits |= !review.summary.gaps.is_empty();
            has_gaps |= hides_edits || unchecked.edit_count > 0;
        }
        let mut summary = CheckSummary::new(
            workspace,
            coverage,
            ProblemCounts::new(findings),
            outside_paths,
        );
        if let Some(since) = &mut summary.since {
            since.unchecked.clone_from(&unchecked.lines);
        }
        let anchors = ReportProblems::new(snapshot, findings);
        Self {
            workspace,
            snapshot,
            findings,
            problems: anchors.list(),
            anchors,
            unchecked,
            gap_lines,
            has_gaps,
            hides_edits,
            has_details,
            is_review: change.is_some() && workspace.review.is_some(),
            touched: change.map_or_else(Vec::new, |change| change.touched),
            summary,
        }
    }

    /// Recommends the next setup step. Returns `None` when reviewing a change, because its author
    /// isn't the one setting up the workspace.
    pub(super) fn recommend(&self) -> Option<Recommendation> {
        if self.is_review {
            return None;
        }
        self.summary
            .coverage
            .recommend(&Advisor::new(&self.workspace.snapshot))
    }

    /// Returns the fixes that may be printed for each finding, and the number of possible fixes
    /// that were omitted because validating them would take too long. Prints a note if any were
    /// omitted.
    pub(super) fn list_fixes(&self) -> (Vec<Vec<Fix>>, usize) {
        let listed = list_fixes(self.snapshot, self.findings);
        if listed.untried_count > 0 {
            print_message(format!(
                "note: the report omits {}, because verifying every fix would take too long. To \
                 see the rest, use the editor or run `check` on fewer paths",
                count_noun(listed.untried_count, "possible fix")
            ));
        }
        let mut all = listed.by_finding;
        remove_sensitive_fixes(self.snapshot, self.findings, &mut all);
        for fixes in &mut all {
            fixes.retain(|fix| fix.to_checkout(self.snapshot).is_some());
        }
        (all, listed.untried_count)
    }
}

/// Removes from the list of unchecked edits those that already have a warning or error.
fn drop_reported_edits(change: &mut ChangeReach, findings: &[Finding]) {
    let failing = findings
        .iter()
        .filter(|it| it.severity >= Severity::Warning);
    let reported: HashSet<_> = failing.map(|it| (it.stack(), it.address.clone())).collect();
    change
        .unchecked
        .retain(|it| !reported.contains(&(it.stack, Some(it.subject.clone()))));
}

/// The totals for a run of `check`, serialized as the JSON `summary`. Unlike in the text output,
/// findings that share a cause or a cycle are counted separately.
#[derive(Serialize)]
pub(super) struct CheckSummary {
    pub(super) stacks: usize,
    pub(super) files: usize,
    pub(super) rows: usize,
    pub(super) stacks_without_state: usize,
    pub(super) stacks_never_applied: usize,
    pub(super) stacks_with_older_inventory: usize,
    pub(super) rows_not_compared: usize,
    pub(super) units_not_predicted: usize,
    pub(super) unread_stack_files: usize,
    pub(super) errors: usize,
    pub(super) warnings: usize,
    #[serde(skip_serializing_if = "ProblemCounts::is_empty")]
    pub(super) outside_paths: ProblemCounts,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) since: Option<SinceSummary>,
    pub(super) coverage: CoverageReport,
    pub(super) index: IndexSummary,
}

impl CheckSummary {
    fn new(
        read: &LoadedWorkspace,
        coverage: CoverageReport,
        problems: ProblemCounts,
        outside_paths: ProblemCounts,
    ) -> Self {
        let stacks = || read.snapshot.stacks.iter_lazy();
        let never_applied = stacks().filter(|stack| stack.is_never_applied()).count();
        let predicted = stacks().filter(|stack| stack.plan.is_none());
        Self {
            stacks: stacks().len(),
            files: read.files,
            rows: stacks().map(|stack| stack.record_count()).sum(),
            stacks_without_state: stacks().filter(|stack| stack.state.is_none()).count()
                - never_applied,
            stacks_never_applied: never_applied,
            stacks_with_older_inventory: stacks()
                .filter_map(|stack| stack.state.as_ref())
                .filter(|state| state.file.is_from_older_release())
                .count(),
            rows_not_compared: stacks().map(|it| it.outline.rows_not_compared).sum(),
            units_not_predicted: predicted.filter_map(|it| it.unit.as_ref()?.gap).count(),
            unread_stack_files: read.snapshot.unread_stack_files().len(),
            errors: problems.errors,
            warnings: problems.warnings,
            outside_paths,
            since: read.review.as_ref().map(|review| review.summary.clone()),
            coverage,
            index: read.index,
        }
    }
}
