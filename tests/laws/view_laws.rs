//! Tests that missing information causes no false positives. For example, an encrypted `main.tf`
//! must not be mistaken for the deletion of all its resources. The three `pub` functions are the
//! invariants.
//!
//! Each one runs on every *case* (a test workspace with an unapplied edit, in `tests/data/cases`),
//! and returns that case's violations, or `None` if it doesn't apply.
//!
//! A *review* holds what the editor and `check --since` report for the edit. The *complete* review
//! has all the information. Each `partial` one is for a *view*: a variant of the case that
//! withholds something, such as state, account IDs or a module. `views.rs` defines the views.

use std::collections::BTreeSet;

use gantrycd_analysis::ChangeReach;
use gantrycd_checks::{Finding, Severity};

use crate::case_run::CaseRun;
use crate::edit::ReviewedEdit;
use crate::editor_view::list_problems;
use crate::law::{Violations, combine_attempts};
use crate::views::COPY_DIRECTORY;

/// Whether a finding fails `check`. `unreadable-file` is excluded, because one view causes it on
/// purpose.
fn is_failure(finding: &Finding) -> bool {
    finding.severity >= Severity::Warning && finding.code != "unreadable-file"
}

/// `stateless`: an edit that passes `check --since` with all state also passes in every view.
pub fn harmless_edit_also_passes_with_less_information(case: &CaseRun) -> Violations {
    if case.complete_review()?.new_findings.iter().any(is_failure) {
        return None;
    }
    let mut failures = Vec::new();
    for (view, partial) in case.view_reviews() {
        for finding in partial.new_findings.iter().filter(|it| is_failure(it)) {
            failures.push(format!("{view:?}: {}", finding.message()));
        }
    }
    Some(failures)
}

/// `other-account`: some views add a copy of all stacks under [`COPY_DIRECTORY`], deployed to
/// another account. The editor never says that an edit to the original stacks affects that copy.
pub fn edit_is_not_reported_as_affecting_another_account(case: &CaseRun) -> Violations {
    let mut attempts = Vec::new();
    for (view, partial) in case
        .view_reviews()
        .iter()
        .filter(|(_, partial)| partial.edit.fixture.path(COPY_DIRECTORY).exists())
    {
        let mut violations = BTreeSet::new();
        for problem in list_problems(&partial.editor) {
            let Some(conflict) = &problem.main().conflict else {
                continue;
            };
            let is_copy = |stack: &str| stack.starts_with(COPY_DIRECTORY);
            let is_caused_by_original = !is_copy(conflict.causes[0].stack.name());
            let affects_copy = conflict
                .consumer_stacks()
                .iter()
                .any(|stack| is_copy(stack.name()));
            if is_caused_by_original && affects_copy {
                violations.insert(format!("{view:?}: {}", problem.text.message()));
            }
        }
        attempts.push(violations.into_iter().collect());
    }
    combine_attempts(attempts)
}

/// Lists what `check --since` concludes about an edit: the stacks that it deletes, the objects that
/// it touches, and the stacks involved in a failure or in data loss.
fn list_conclusions(edit: &ReviewedEdit) -> BTreeSet<String> {
    let snapshot = &edit.check_since.snapshot;
    let mut conclusions = BTreeSet::new();
    for stack in snapshot.revision.iter().flat_map(|it| it.deleted_stacks()) {
        conclusions.insert(format!("{stack} is deleted"));
    }
    for object in ChangeReach::find(snapshot).unwrap().touched {
        conclusions.insert(format!("{} touches {}", object.stack, object.address));
    }
    for finding in edit
        .new_findings
        .iter()
        .filter(|it| is_failure(it) || it.is_data_loss())
    {
        conclusions.extend(
            finding
                .involved_stacks()
                .map(|stack| format!("{stack} is involved in a failure or data loss")),
        );
    }
    conclusions
}

/// `unread`: an unreadable file or a missing module never leads to a conclusion that the complete
/// case doesn't support.
pub fn unreadable_code_is_not_mistaken_for_a_deletion(case: &CaseRun) -> Violations {
    let supported = list_conclusions(case.complete_review()?);
    let attempts = case
        .view_reviews()
        .iter()
        .filter(|(view, _)| view.has_unread_code())
        .map(|(view, partial)| {
            list_conclusions(partial)
                .difference(&supported)
                .map(|conclusion| format!("{view:?}: {conclusion}"))
                .collect()
        });
    combine_attempts(attempts.collect())
}
