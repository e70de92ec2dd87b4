//! Gathers the result of `check` into a `CheckReport`, which every output format renders.
//!
//! Besides the findings, the report says what couldn't be checked, so that a clean result isn't
//! mistaken for a complete one. With `--since`, the report focuses on the gaps that are relevant to
//! the user's change, and lists the edits that weren't checked.

use std::collections::HashSet;

use gantrycd_analysis::{ChangeReach, EditObstacle, Snapshot, TouchedObject};
use gantrycd_base::text::count_noun;
use gantrycd_checks::{Finding, Fix, Problem, ReportProblems, Severity, list_fixes};
use gantrycd_identity::output_address;
use gantrycd_plan::GapReason;
use gantrycd_views::setup::{
    Advisor, CoverageReport, Recommendation, UncheckedLines, is_lone_directory,
};
use serde::Serialize;

use super::accepted::{self, AcceptedLoss};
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
    pub(super) accepted: Vec<AcceptedLoss<'a>>,
    /// With `--since`, describes the edits that weren't checked.
    pub(super) unchecked: UncheckedLines,
    /// Describes the gaps that may hide the effect of an apply, or all of them with `--details`.
    gap_lines: Vec<String>,
    /// Whether a gap or an unchecked edit may be hiding a problem.
    pub(super) has_gaps: bool,
    /// Whether a gap, such as an unreadable file or a limit, may have kept some of the change's
    /// edits from being noticed.
    pub(super) hides_edits: bool,
    /// Whether to list everything instead of summarizing (`--details`).
    pub(super) has_details: bool,
    pub(super) touched: Vec<TouchedObject>,
    pub(super) summary: CheckSummary,
}

impl<'a> CheckReport<'a> {
    pub(crate) fn new(
        workspace: &'a LoadedWorkspace,
        findings: &'a [Finding],
        accepted: &'a [Finding],
        outside_paths: ProblemCounts,
        has_details: bool,
    ) -> Self {
        let snapshot = workspace.checked_snapshot();
        let advisor = Advisor::new(&workspace.snapshot);
        let mut change = ChangeReach::find(snapshot);
        if let Some(change) = &mut change {
            drop_reported_edits(change, findings);
            drop_reported_edits(change, accepted);
        }
        let coverage = CoverageReport::for_review(&advisor, snapshot, None);
        let reviewed = change.as_ref().filter(|_| workspace.review.is_some());
        let concerning =
            reviewed.map(|it| CoverageReport::for_review(&advisor, snapshot, Some(it)));
        let concerning = concerning.as_ref().unwrap_or(&coverage);
        let unchecked =
            reviewed.map_or_default(|change| UncheckedLines::new(&advisor, snapshot, change));
        let since_gaps = workspace.review.iter().flat_map(|it| &it.summary.gaps);
        let mut gap_lines: Vec<_> = since_gaps.clone().cloned().collect();
        gap_lines.extend(concerning.lines_for_report(reviewed));
        let hides_edits = reviewed.is_some() && !gap_lines.is_empty();
        let has_gaps = !concerning.gaps.is_empty() || hides_edits || unchecked.edit_count > 0;
        if has_details {
            gap_lines.truncate(since_gaps.count());
            gap_lines.extend(concerning.messages().map(str::to_owned));
        } else if let Some((review, change)) = workspace.review.as_ref().zip(reviewed) {
            // An edit to a missing module already says that it has to be downloaded.
            let missing = EditObstacle::Gap(GapReason::ModuleNotInstalled);
            if findings.iter().any(Finding::is_unchecked_module)
                || change.unchecked.iter().any(|it| it.obstacle == missing)
            {
                gap_lines.retain(|line| !review.module_gaps.contains(line));
            }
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
            accepted: accepted::list(snapshot, accepted),
            unchecked,
            gap_lines,
            has_gaps,
            hides_edits,
            has_details,
            touched: change.map_or_default(|change| change.touched),
            summary,
        }
    }

    /// Lists what wasn't checked, starting with the most dangerous edit.
    pub(super) fn list_unchecked(&self) -> impl Iterator<Item = &str> {
        let edits = if self.has_details {
            &self.unchecked.lines
        } else {
            &self.unchecked.summary
        };
        edits.iter().chain(&self.gap_lines).map(String::as_str)
    }

    /// Returns the one step that would do most to close the gaps, as an imperative clause.
    pub(super) fn find_next_step(&self) -> Option<String> {
        if self.summary.since.is_some() {
            return self
                .unchecked
                .next_step
                .clone()
                .filter(|_| !self.has_details);
        }
        let coverage = &self.summary.coverage;
        // In a lone directory, the summary already says to run `check` in its parent.
        if !coverage.has_setup_gaps() || is_lone_directory(self.snapshot) {
            return None;
        }
        let step = coverage.recommend(&Advisor::new(&self.workspace.snapshot));
        let step = step.filter(|_| !coverage.has_only_unsupported_providers());
        Some(match step.and_then(Recommendation::into_clause) {
            Some(step) if coverage.gaps.len() == 1 => step,
            Some(step) => format!("{step}. To see what else is missing, run `gantrycd-ls status`"),
            None => "run `gantrycd-ls status` to see what wasn't compared, and why".to_owned(),
        })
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

/// Removes from the list of unchecked edits those that already have a warning or error, or a note
/// that says they weren't checked.
fn drop_reported_edits(change: &mut ChangeReach, findings: &[Finding]) {
    let mut reported = HashSet::new();
    for finding in findings.iter().filter(|it| it.is_unchecked_module()) {
        let stacks = finding.parties.iter().map(|it| Some(it.stack));
        reported.extend(stacks.map(|stack| (stack, finding.address.clone())));
    }
    let failing = findings
        .iter()
        .filter(|it| it.severity >= Severity::Warning);
    for finding in failing {
        reported.insert((finding.stack(), finding.address.clone()));
        let output = finding.conflict.as_ref().and_then(|it| it.missing_output());
        reported.extend(output.map(|it| (Some(it.owner), Some(output_address(&it.name)))));
    }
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
