//! Tests three invariants which require that missing information causes no false positives. Each is
//! described on its function: `stateless`, `other-account` and `unread`.
//!
//! For example, an encrypted `main.tf` must not be mistaken for the deletion of all its resources.
//! The tests compare the *whole* case, which has complete information, with its *views* (or
//! `parts`), each of which withholds some. `views.rs` defines them.

use std::collections::BTreeSet;

use gantrycd_analysis::ChangeReach;
use gantrycd_checks::{Finding, Severity};

use crate::case_run::CaseRun;
use crate::edit::ReviewedEdit;
use crate::law::{Violations, join};
use crate::views::COPY;

/// Whether a finding fails `check`. `unreadable-file` is excluded, because one view causes it on
/// purpose.
fn is_failure(finding: &Finding) -> bool {
    finding.severity >= Severity::Warning && finding.code != "unreadable-file"
}

/// `stateless`: an edit that passes `check --since` with all state also passes in every view.
pub fn an_edit_that_passes_also_passes_in_each_view(case: &CaseRun) -> Violations {
    if case.whole()?.findings.iter().any(is_failure) {
        return None;
    }
    let mut failures = Vec::new();
    for (view, part) in case.parts() {
        for finding in part.findings.iter().filter(|it| is_failure(it)) {
            failures.push(format!("{view:?}: {}", finding.message()));
        }
    }
    Some(failures)
}

/// `other-account`: in the views that add a copy of all stacks in another account, the editor never
/// claims that the edit affects that copy.
pub fn no_finding_blames_an_edit_for_another_account(case: &CaseRun) -> Violations {
    let mut trials = Vec::new();
    for (view, part) in case
        .parts()
        .iter()
        .filter(|(_, part)| part.edit.fixture.path(COPY).exists())
    {
        let mut violations = BTreeSet::new();
        for problem in crate::editor_view::list_problems(&part.editor) {
            let Some(conflict) = &problem.main().conflict else {
                continue;
            };
            let is_copy = |stack: &str| stack.starts_with(COPY);
            if !is_copy(conflict.causes[0].stack.name())
                && conflict
                    .consumer_stacks()
                    .iter()
                    .any(|stack| is_copy(stack.name()))
            {
                violations.insert(format!("{view:?}: {}", problem.text.message()));
            }
        }
        trials.push(violations.into_iter().collect());
    }
    join(trials)
}

/// Lists what `check --since` concludes about an edit: the stacks that it deletes, the objects that
/// it touches, and the stacks involved in a failure or in data loss.
fn list_conclusions(edit: &ReviewedEdit) -> BTreeSet<String> {
    let snapshot = &edit.gate.snapshot;
    let mut claims = BTreeSet::new();
    for stack in snapshot.revision.iter().flat_map(|it| it.deleted_stacks()) {
        claims.insert(format!("{stack} is deleted"));
    }
    for object in ChangeReach::find(snapshot).unwrap().touched {
        claims.insert(format!("{} touches {}", object.stack, object.address));
    }
    for finding in edit
        .findings
        .iter()
        .filter(|it| is_failure(it) || it.is_data_loss())
    {
        claims.extend(
            finding
                .involved_stacks()
                .map(|stack| format!("{stack} has a part in some harm")),
        );
    }
    claims
}

/// `unread`: an unreadable file or a missing module never leads to a conclusion that the whole case
/// doesn't support.
pub fn what_was_not_read_is_not_deleted(case: &CaseRun) -> Violations {
    let truth = list_conclusions(case.whole()?);
    let trials = case
        .parts()
        .iter()
        .filter(|(view, _)| view.has_unread_code())
        .map(|(view, part)| {
            list_conclusions(part)
                .difference(&truth)
                .map(|claim| format!("{view:?}: {claim}"))
                .collect()
        });
    join(trials.collect())
}
