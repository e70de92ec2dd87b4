//! Tests the `listed` and `toggle` invariants: an edit that produces a finding given full
//! information never passes silently with less. For example, if deleting a topic breaks another
//! stack, then without that stack's state `check --since` must still report a finding, or list the
//! edit as not checked.
//!
//! The tests compare the *whole* case with its [`View`]s, each of which withholds some information.

use gantrycd_analysis::ChangeReach;
use gantrycd_checks::{Finding, Review};
use gantrycd_support::review::list_new;
use gantrycd_views::setup::{Advisor, CoverageReport, UncheckedLines};

use crate::case_run::CaseRun;
use crate::edit::Edit;
use crate::law::Violations;
use crate::toggles::Toggle;
use crate::views::View;

/// `listed`: no view of an edit with a finding is silent.
pub fn each_view_has_a_finding_or_lists_the_edit(case: &CaseRun) -> Violations {
    let whole = case.whole()?;
    let finding = whole.findings.iter().max_by_key(|it| it.severity)?;
    let mut silent = Vec::new();
    for (view, part) in case.parts() {
        // In the view where a colleague applied the change, the user has no edit to list.
        if !part.edit.older.is_empty() && is_silent(&part.edit, &part.gate) {
            silent.push(*view);
        }
    }
    for view in [View::WITH_UNKNOWN_VALUES, View::WITH_MORE_DEPLOYED].concat() {
        if let Some(edit) = view.write(case, whole)
            && is_silent(&edit, &edit.review_for_gate())
        {
            silent.push(view);
        }
    }
    Some(describe_silence(&silent, finding))
}

/// `toggle`: an edit isn't silent either if it switches a block off, for example with `count`,
/// instead of deleting it.
pub fn switching_a_block_off_has_a_finding_or_lists_the_edit(case: &CaseRun) -> Violations {
    let whole = case.whole()?;
    let finding = whole.findings.iter().max_by_key(|it| it.severity)?;
    // Skip the case unless it deletes a block that could be switched off.
    Toggle::Count.apply(Edit::new(case)?, &whole.snapshot)?;
    let mut silent = Vec::new();
    let views = View::WITH_FEWER_STATES.into_iter().flatten().map(Some);
    // `None` stands for the whole case.
    for view in views.chain([None]) {
        for toggle in Toggle::ALL {
            let edit = view.map_or_else(|| Edit::new(case), |it| it.write(case, whole));
            if let Some(edit) = edit.and_then(|it| toggle.apply(it, &whole.snapshot))
                && is_silent(&edit, &edit.review_for_gate())
            {
                silent.push((toggle, view));
            }
        }
    }
    Some(describe_silence(&silent, finding))
}

/// Returns one violation that lists the variants in which `finding` went unmentioned, if any.
fn describe_silence(silent: &[impl std::fmt::Debug], finding: &Finding) -> Vec<String> {
    let violation = format!(
        "{silent:?} says nothing about {}: {}",
        finding.code, finding.text.title
    );
    Vec::from_iter((!silent.is_empty()).then_some(violation))
}

/// Returns the "Not checked" lines about the edits in a change, with every edit named.
pub fn list_unchecked(edit: &Edit, review: &Review, change: &ChangeReach) -> Vec<String> {
    if change.unchecked.is_empty() && change.unassigned_files.is_empty() {
        return Vec::new();
    }
    let snapshot = edit.fixture.snapshot();
    UncheckedLines::new(&Advisor::new(&snapshot), &review.snapshot, change, true).lines
}

/// Whether `check --since` prints neither a finding nor a line about something it didn't check.
fn is_silent(edit: &Edit, review: &Review) -> bool {
    if !list_new(review).is_empty() || !review.gaps.is_empty() {
        return false;
    }
    let change = ChangeReach::find(&review.snapshot).unwrap();
    if !list_unchecked(edit, review, &change).is_empty() {
        return false;
    }
    let snapshot = edit.fixture.snapshot();
    let advisor = Advisor::new(&snapshot);
    let coverage = CoverageReport::for_review(&advisor, &review.snapshot, Some(&change));
    coverage.lines_for_report(Some(&change)).is_empty()
}
