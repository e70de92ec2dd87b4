//! Tests the `listed` and `toggle` invariants: an edit that produces a finding given full
//! information never passes silently with less. For example, if deleting a topic breaks another
//! stack, then without that stack's state `check --since` must still report a finding, or list the
//! edit as not checked.
//!
//! The tests compare the *complete* case with its *views*: variants that withhold some information,
//! such as state, account IDs or a variable's value. A *review* is the result of `check --since`.
//!
//! An invariant runs on each *case* (a test workspace in `tests/data/cases`), and returns that
//! case's violations, or `None` if it doesn't apply.

use gantrycd_analysis::ChangeReach;
use gantrycd_checks::{Finding, Review};
use gantrycd_support::review::list_new;
use gantrycd_views::setup::{Advisor, CoverageReport, UncheckedLines};

use crate::case_run::CaseRun;
use crate::edit::Edit;
use crate::law::Violations;
use crate::toggles::Toggle;
use crate::views::View;

/// `listed`: if the complete case has a finding, every view has one too, or lists the edit as not
/// checked.
pub fn harmful_edit_is_reported_or_listed_as_not_checked(case: &CaseRun) -> Violations {
    let complete = case.complete_review()?;
    let finding = complete.new_findings.iter().max_by_key(|it| it.severity)?;
    let mut silent_variants = Vec::new();
    for (view, partial) in case.view_reviews() {
        // One view has no edited files, because it pretends that a colleague made the change. There
        // is nothing to list in that one.
        if !partial.edit.base_files.is_empty()
            && passes_silently(&partial.edit, &partial.check_since)
        {
            silent_variants.push(*view);
        }
    }
    // `view_reviews` leaves out the views with unknown variable values or extra deployments, so
    // review those here.
    for view in [View::WITH_UNKNOWN_VALUES, View::WITH_MORE_DEPLOYED].concat() {
        if let Some(edit) = view.write(case, complete)
            && passes_silently(&edit, &edit.check_since())
        {
            silent_variants.push(view);
        }
    }
    Some(describe_silence(&silent_variants, finding))
}

/// `toggle`: if deleting a block causes a finding, then switching it off instead, for example with
/// `count = 0`, must also be reported or listed as not checked. Each [`Toggle`] is one way to do
/// so.
pub fn switched_off_block_is_reported_or_listed_as_not_checked(case: &CaseRun) -> Violations {
    let complete = case.complete_review()?;
    let finding = complete.new_findings.iter().max_by_key(|it| it.severity)?;
    // Skip the case unless it deletes a block that could be switched off.
    Toggle::Count.apply(Edit::new(case)?, &complete.snapshot)?;
    let mut silent_variants = Vec::new();
    let views = View::WITH_FEWER_STATES.into_iter().flatten().map(Some);
    // `None` stands for the complete case.
    for view in views.chain([None]) {
        for toggle in Toggle::ALL {
            let edit = view.map_or_else(|| Edit::new(case), |it| it.write(case, complete));
            if let Some(edit) = edit.and_then(|it| toggle.apply(it, &complete.snapshot))
                && passes_silently(&edit, &edit.check_since())
            {
                silent_variants.push((toggle, view));
            }
        }
    }
    Some(describe_silence(&silent_variants, finding))
}

/// Returns one violation that lists the variants in which `finding` went unmentioned, if any.
fn describe_silence(silent_variants: &[impl std::fmt::Debug], finding: &Finding) -> Vec<String> {
    let violation = format!(
        "{silent_variants:?} says nothing about {}: {}",
        finding.code, finding.text.title
    );
    Vec::from_iter((!silent_variants.is_empty()).then_some(violation))
}

/// Returns the "Not checked" lines that `check --since` prints about individual edits. `change`
/// describes everything that those edits may affect.
pub fn list_unchecked(edit: &Edit, review: &Review, change: &ChangeReach) -> Vec<String> {
    if change.unchecked.is_empty() && change.unassigned_files.is_empty() {
        return Vec::new();
    }
    let snapshot = edit.fixture.snapshot();
    UncheckedLines::new(&Advisor::new(&snapshot), &review.snapshot, change).lines
}

/// Whether `check --since` prints neither a finding nor a line about something it didn't check.
fn passes_silently(edit: &Edit, review: &Review) -> bool {
    // First, look for new findings, and for anything that the review itself couldn't check.
    if !list_new(review).is_empty() || !review.gaps.is_empty() {
        return false;
    }
    // Next, look for lines about individual edits.
    let change = ChangeReach::find(&review.snapshot).unwrap();
    if !list_unchecked(edit, review, &change).is_empty() {
        return false;
    }
    let snapshot = edit.fixture.snapshot();
    let advisor = Advisor::new(&snapshot);
    // Finally, look for lines about the workspace's coverage.
    let coverage = CoverageReport::for_review(&advisor, &review.snapshot, Some(&change));
    coverage.lines_for_report(Some(&change)).is_empty()
}
