//! Tests the `remedy` invariant: advice and fixes offered with partial information are still safe
//! once everything is known. For example, when a stack's state is missing, we must not advise
//! copying another state over it without checking first.
//!
//! The invariant runs on each *case* (a test workspace with an unapplied edit, in
//! `tests/data/cases`), and returns that case's violations, or `None` if it doesn't apply. It
//! collects the advice and quick fixes from each *view*, a variant of the case that withholds some
//! information. It then judges them against the *complete* case, which has all of its state.
//!
//! A *review* ([`ReviewedEdit`]) holds what the editor and `check --since` report for the edit.
//! Throughout, `partial` is the review of a view, and `complete` is that of the complete case. A
//! *row* is the analysis's record of one resource instance.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use gantrycd_analysis::Snapshot;
use gantrycd_checks::steps::{Backend, Step, TakeFix};
use gantrycd_checks::{Finding, Fix, Problem, Severity};
use gantrycd_plan::{Action, ResolvedRow, Stack};
use gantrycd_views::ide;

use crate::case_run::CaseRun;
use crate::edit::{Edit, ReviewedEdit};
use crate::editor_view::list_problems;
use crate::law::{Violations, combine_attempts};
use crate::views::View;

/// A fix that inserts one of these strings either changes the state, or opts a resource out of
/// being compared with others.
const RISKY_TEXTS: [&str; 3] = ["destroy = false", "import {", "ignore=true"];

/// The contents of each file after a fix, keyed by relative path.
type FixedFiles = BTreeMap<Box<str>, String>;

pub fn advice_based_on_partial_information_is_safe(case: &CaseRun) -> Violations {
    let complete = case.complete_review()?;
    let mut attempts = Vec::new();
    // Many views offer the same fix, which only needs to be applied once.
    let mut tried = BTreeSet::new();
    for (view, partial) in case.view_reviews() {
        // Records that a piece of advice was tested, with a violation for each kind of damage.
        let mut report = |advice: &str, damages: Vec<String>| {
            attempts.push(
                damages
                    .iter()
                    .map(|damage| format!(r#"{view:?}: "{advice}" {damage}"#))
                    .collect(),
            );
        };
        // First judge the help text of each problem, and then the quick fixes.
        for problem in list_problems(&partial.editor) {
            if let Some(step) = problem.text.step()
                && let Some(damage) = find_damage_from_step(*view, step, problem.main(), complete)
            {
                report(&step.describe().to_string(), vec![damage.to_owned()]);
            }
        }
        for fix in list_risky_fixes(case, partial) {
            // In `AppliedByColleague`, the state reflects a change that isn't in the user's code.
            let is_own_edit = *view != View::AppliedByColleague;
            // This fix moves a resource's state from one stack to another.
            let is_move = fix.title.starts_with("Finish the move");
            // Some views add a copy of the stacks that is deployed to another account. The complete
            // case lacks those files, so a fix that edits them can't be applied there, and is only
            // rejected if it is a move.
            let edits_other_account = fix.edits.iter().any(|it| {
                let name = partial.snapshot.relative(&it.location.path);
                !complete.edit.fixture.path(&name).exists()
            });
            if !is_own_edit && is_move {
                report(&fix.title, vec!["undoes a colleague's move".to_owned()]);
            } else if edits_other_account {
                if is_move {
                    report(
                        &fix.title,
                        vec!["moves an object to another account".to_owned()],
                    );
                }
            } else if let Some(files) = apply_to_complete_case(&fix, partial, complete)
                && tried.insert((files.clone(), is_own_edit))
            {
                // "Keep the object" is meant to leave an object unmanaged.
                let may_abandon = is_own_edit && fix.title.starts_with("Keep the object");
                report(&fix.title, list_damage_from_fix(case, &files, may_abandon));
            }
        }
    }
    combine_attempts(attempts)
}

/// Returns the damage that a piece of advice offered in `view` would do in the complete case, or
/// `None` if it is safe. A [`Step`] is the structured form of a finding's help text.
fn find_damage_from_step(
    view: View,
    step: &Step,
    finding: &Finding,
    complete: &ReviewedEdit,
) -> Option<&'static str> {
    let has_resources = |id| {
        complete
            .snapshot
            .stacks
            .get_lazy(id)
            .is_some_and(|it| it.outline.keeps_objects)
    };
    let is_offered_in_complete_case =
        || list_problems(&complete.editor).any(|it| it.text.step() == Some(step));
    match step {
        // Finishing a move or reverting an edit assumes that the change is the user's own.
        Step::TakeFix(TakeFix::FinishMove { .. }) | Step::Revise(_)
            if view == View::AppliedByColleague =>
        {
            Some("undoes a colleague's work")
        }
        // This advises copying a state to a stack's new backend, without checking that it is empty.
        Step::Backend(Backend::Copy {
            relocated_stack,
            check: None,
        }) if has_resources(*relocated_stack) => Some("overwrites a state"),
        // This advises giving a stack a new backend key, where it would start with an empty state.
        Step::Backend(Backend::OwnKey { .. })
            if finding.involved_stacks().all(has_resources) && !is_offered_in_complete_case() =>
        {
            Some("leaves a state behind")
        }
        // No other kind of advice is checked here.
        _ => None,
    }
}

/// Whether to skip a problem's fixes to save time. The cases under `replay/` all contain the same
/// fifty preexisting duplicates, and every fix needs its own review, so only `replay/tofu-tags`
/// tries those.
fn is_tried_in_another_case(case: &CaseRun, problem: &Problem) -> bool {
    // A preexisting duplicate is one that the stack's next apply does no harm to.
    let is_old_duplicate =
        |it: &Finding| it.code == "duplicate-identity" && it.caused_harm().is_none();
    case.name.starts_with("replay/")
        && case.name != "replay/tofu-tags"
        && problem.findings().all(is_old_duplicate)
}

/// Lists the quick fixes that the editor offers for the problems in `partial`.
pub fn list_fixes(case: &CaseRun, partial: &ReviewedEdit) -> Vec<Fix> {
    let mut fixes = Vec::new();
    for file in partial
        .editor
        .files()
        .into_iter()
        .flat_map(|path| partial.editor.in_file(path))
    {
        for problem in &file.problems {
            if is_tried_in_another_case(case, problem) {
                continue;
            }
            let offered = ide::actions(&partial.snapshot, &file, problem.location.span, &[]);
            fixes.extend(offered.into_iter().map(|action| action.fix));
        }
    }
    fixes
}

/// Lists the quick fixes that insert one of [`RISKY_TEXTS`].
fn list_risky_fixes(case: &CaseRun, partial: &ReviewedEdit) -> Vec<Fix> {
    let mut fixes = list_fixes(case, partial);
    fixes.retain(|fix| {
        fix.edits
            .iter()
            .any(|edit| RISKY_TEXTS.iter().any(|text| edit.new_text.contains(text)))
    });
    fixes
}

/// Applies a fix offered in a view to the files of the complete case. Returns `None` if a file's
/// length differs between the two, since the fix's offsets wouldn't line up.
fn apply_to_complete_case(
    fix: &Fix,
    partial: &ReviewedEdit,
    complete: &ReviewedEdit,
) -> Option<FixedFiles> {
    let mut files = FixedFiles::new();
    for path in fix.edits.iter().map(|edit| &edit.location.path) {
        let name = partial.snapshot.relative(path);
        let target = complete.edit.fixture.path(&name);
        if target.metadata().unwrap().len() != path.metadata().unwrap().len() {
            return None;
        }
        let edits = fix
            .edits
            .iter()
            .filter(|edit| edit.location.path == *path)
            .collect();
        let fixed = gantrycd_checks::Edit::apply_all(&fs::read(target).unwrap(), edits).unwrap();
        files.insert(name, String::from_utf8(fixed).unwrap());
    }
    Some(files)
}

/// Writes the fixed files into a fresh copy of the case, and describes the damage: objects that are
/// newly destroyed, newly left unmanaged, or still destroyed but no longer warned about.
///
/// `may_abandon` is true for a fix whose stated purpose is to keep an object without managing it.
fn list_damage_from_fix(case: &CaseRun, files: &FixedFiles, may_abandon: bool) -> Vec<String> {
    let before = case.complete_review().unwrap();
    let mut edit = Edit::new(case).unwrap();
    for (name, text) in files {
        edit.write_file(name, text);
    }
    let after = edit.fixture.snapshot();
    let destroyed = list_destroyed(&after);
    let mut damages: Vec<_> = destroyed
        .difference(&list_destroyed(&before.snapshot))
        .map(|it| format!("destroys {it}"))
        .collect();
    if !may_abandon {
        damages.extend(
            list_abandoned(&after)
                .difference(&list_abandoned(&before.snapshot))
                .map(|it| format!("leaves {it} unmanaged")),
        );
    }
    // If an object that was warned about is still destroyed, the check must still fail.
    let warned = &list_warned_resources(&before.new_findings) & &destroyed;
    if !warned.is_empty()
        && !edit
            .new_findings()
            .iter()
            .any(|it| it.severity >= Severity::Warning)
    {
        damages.extend(
            warned
                .iter()
                .map(|it| format!("hides the destruction of {it}")),
        );
    }
    damages
}

/// Lists the resources that cause an error or warning, as `ADDRESS of STACK`.
fn list_warned_resources(findings: &[Finding]) -> BTreeSet<String> {
    findings
        .iter()
        .filter(|it| it.severity >= Severity::Warning && it.is_cause())
        .filter_map(|it| Some(format!("{} of {}", it.address.as_ref()?, it.stack()?)))
        .collect()
}

/// Lists the resources whose object the next apply removes, as `ADDRESS of STACK`.
fn list_destroyed(snapshot: &Snapshot) -> BTreeSet<String> {
    let mut destroyed = BTreeSet::new();
    for stack in snapshot.stacks.plan_all() {
        for row in stack
            .rows
            .unpack_all()
            .iter()
            .filter(|row| row.change.action.removes_object())
        {
            destroyed.insert(format!("{} of {}", row.address, stack.id));
        }
    }
    destroyed
}

/// Lists the objects that the next apply removes from the state without destroying them, and that
/// no stack keeps or imports.
fn list_abandoned(snapshot: &Snapshot) -> BTreeSet<String> {
    // Returns the type and ID that the state records for a row's object.
    let recorded_id = |stack: &Stack, row: &ResolvedRow| {
        stack
            .records()
            .find(|it| it.row.address == row.address)
            .map(|it| {
                (
                    it.row.address.resource_type.clone(),
                    it.row.attributes.full_id().map(ToString::to_string),
                )
            })
    };
    let rows = || {
        snapshot
            .stacks
            .plan_all()
            .flat_map(|stack| stack.rows.unpack_all().iter().map(move |row| (stack, row)))
    };
    let mut abandoned = BTreeSet::new();
    for (stack, row) in rows().filter(|(_, row)| row.change.action == Action::Forget) {
        let is_kept = rows().any(|(owner, other)| {
            other.keeps_object() && recorded_id(owner, other) == recorded_id(stack, row)
        });
        // This is approximate: any import of the same resource type counts.
        let is_imported = snapshot
            .stacks
            .plan_all()
            .flat_map(|it| it.imports.by_address.keys())
            .any(|it| it.resource_type == row.address.resource_type);
        if !is_kept && !is_imported {
            abandoned.insert(format!("{} of {}", row.address, stack.id));
        }
    }
    abandoned
}
