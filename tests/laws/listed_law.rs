//! Tests the invariant that an edit which produces a finding given full information never passes
//! silently with less. It must still produce a finding, or be listed as not checked.

use gantrycd_analysis::ChangeReach;
use gantrycd_checks::Review;
use gantrycd_support::review::{OlderFiles, list_new, review_for_gate};
use gantrycd_views::setup::{Advisor, CoverageReport, UncheckedLines};

use crate::case_run::CaseRun;
use crate::edit::Edit;
use crate::law::Violations;
use crate::views::View;

pub fn each_view_has_a_finding_or_lists_the_edit(case: &CaseRun) -> Violations {
    let whole = case.whole()?;
    let finding = whole.findings.iter().max_by_key(|it| it.severity)?;
    let mut silent = Vec::new();
    for (view, part) in case.parts() {
        // After a colleague's apply, the user has no edit to list.
        if !part.edit.older.is_empty() && is_silent(&part.edit, &part.gate) {
            silent.push(*view);
        }
    }
    for view in [View::WITH_UNKNOWN_VALUES, View::WITH_MORE_DEPLOYED].concat() {
        if let Some(edit) = view.write(case, whole)
            && is_silent(
                &edit,
                &review_for_gate(&edit.fixture, &edit.older, &OlderFiles::new()),
            )
        {
            silent.push(view);
        }
    }
    let violation = format!(
        "{silent:?} says nothing about {}: {}",
        finding.code, finding.text.title
    );
    Some(Vec::from_iter((!silent.is_empty()).then_some(violation)))
}

/// Whether `check --since` prints neither a finding nor a line about something it didn't check.
fn is_silent(edit: &Edit, review: &Review) -> bool {
    if !list_new(review).is_empty() || !review.gaps.is_empty() {
        return false;
    }
    let snapshot = edit.fixture.snapshot();
    let advisor = Advisor::new(&snapshot);
    let change = ChangeReach::find(&review.snapshot).unwrap();
    let coverage = CoverageReport::for_review(&advisor, &review.snapshot, Some(&change));
    let unchecked = UncheckedLines::new(&advisor, &review.snapshot, &change, false);
    unchecked.lines.is_empty() && coverage.lines_for_change(&change).is_empty()
}
