//! Tests the invariants that missing information, such as absent state or an unreadable file,
//! doesn't cause false positives for an edit.

use std::collections::BTreeSet;

use gantrycd_analysis::ChangeReach;
use gantrycd_checks::{Finding, Severity};

use crate::case_run::CaseRun;
use crate::edit::ReviewedEdit;
use crate::law::{Violations, join};
use crate::views::COPY;

fn is_failure(finding: &Finding) -> bool {
    finding.severity >= Severity::Warning && finding.code != "unreadable-file"
}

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

/// What a report says about the change: its deleted stacks, its touched objects, and the stacks that fail.
fn list_claims(edit: &ReviewedEdit) -> BTreeSet<String> {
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

pub fn what_was_not_read_is_not_deleted(case: &CaseRun) -> Violations {
    let truth = list_claims(case.whole()?);
    let trials = case
        .parts()
        .iter()
        .filter(|(view, _)| view.has_unread_code())
        .map(|(view, part)| {
            list_claims(part)
                .difference(&truth)
                .map(|claim| format!("{view:?}: {claim}"))
                .collect()
        });
    join(trials.collect())
}
