//! Tests the invariant that advice and fixes offered with partial information, such as missing
//! state, are still safe in the complete case.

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
use crate::law::{Violations, join};
use crate::views::View;

/// A fix with one of these texts changes a state, or ends a comparison.
const RISKY_TEXTS: [&str; 3] = ["destroy = false", "import {", "ignore=true"];

/// The new text of each file, by its relative path.
type FixedFiles = BTreeMap<Box<str>, String>;

pub fn the_advice_of_a_view_is_safe_in_the_whole_case(case: &CaseRun) -> Violations {
    let whole = case.whole()?;
    let mut trials = Vec::new();
    let mut tried = BTreeSet::new();
    for (view, part) in case.parts() {
        let mut report = |advice: &str, harms: Vec<String>| {
            trials.push(
                harms
                    .iter()
                    .map(|harm| format!(r#"{view:?}: "{advice}" {harm}"#))
                    .collect(),
            );
        };
        for problem in list_problems(&part.editor) {
            if let Some(step) = problem.text.step()
                && let Some(harm) = judge_step(*view, step, problem.main(), whole)
            {
                report(&step.describe().to_string(), vec![harm.to_owned()]);
            }
        }
        for fix in list_risky_fixes(case, part) {
            let is_own_edit = *view != View::AppliedByColleague;
            if !is_own_edit && fix.title.starts_with("Finish the move") {
                report(
                    &fix.title,
                    vec!["undoes the move of a colleague".to_owned()],
                );
            } else if fix.edits.iter().any(|it| {
                !whole
                    .edit
                    .fixture
                    .path(&part.snapshot.relative(&it.location.path))
                    .exists()
            }) {
                if fix.title.starts_with("Finish the move") {
                    report(
                        &fix.title,
                        vec!["moves an object to another account".to_owned()],
                    );
                }
            } else if let Some(files) = transfer(&fix, part, whole)
                && tried.insert((files.clone(), is_own_edit))
            {
                let may_abandon = is_own_edit && fix.title.starts_with("Keep the object");
                report(&fix.title, judge_fix(case, &files, may_abandon));
            }
        }
    }
    join(trials)
}

fn judge_step(
    view: View,
    step: &Step,
    finding: &Finding,
    whole: &ReviewedEdit,
) -> Option<&'static str> {
    let has_resources = |id| {
        whole
            .snapshot
            .stacks
            .get_lazy(id)
            .is_some_and(|it| it.outline.keeps_objects)
    };
    let is_true = || list_problems(&whole.editor).any(|it| it.text.step() == Some(step));
    match step {
        Step::TakeFix(TakeFix::FinishMove { .. }) | Step::Revise(_)
            if view == View::AppliedByColleague =>
        {
            Some("undoes the work of a colleague")
        }
        Step::Backend(Backend::Copy {
            relocated_stack,
            check: None,
        }) if has_resources(*relocated_stack) => Some("overwrites a state"),
        Step::Backend(Backend::OwnKey { .. })
            if finding.involved_stacks().all(has_resources) && !is_true() =>
        {
            Some("leaves a state behind")
        }
        _ => None,
    }
}

/// The replays have the same fifty duplicates, and each fix of them needs a review. So only one
/// replay tries those.
fn is_tried_in_another_case(case: &CaseRun, problem: &Problem) -> bool {
    let is_old_duplicate =
        |it: &Finding| it.code == "duplicate-identity" && it.caused_harm().is_none();
    case.name.starts_with("replay/")
        && case.name != "replay/tofu-tags"
        && problem.findings().all(is_old_duplicate)
}

pub fn list_fixes(case: &CaseRun, part: &ReviewedEdit) -> Vec<Fix> {
    let mut fixes = Vec::new();
    for file in part
        .editor
        .files()
        .into_iter()
        .flat_map(|path| part.editor.in_file(path))
    {
        for problem in &file.problems {
            if is_tried_in_another_case(case, problem) {
                continue;
            }
            let offered = ide::actions(&part.snapshot, &file, problem.location.span, &[]);
            fixes.extend(offered.into_iter().map(|action| action.fix));
        }
    }
    fixes
}

fn list_risky_fixes(case: &CaseRun, part: &ReviewedEdit) -> Vec<Fix> {
    let mut fixes = list_fixes(case, part);
    fixes.retain(|fix| {
        fix.edits
            .iter()
            .any(|edit| RISKY_TEXTS.iter().any(|text| edit.new_text.contains(text)))
    });
    fixes
}

/// Applies the fix of a view to the texts of the whole case. `None` if its offsets do not fit there.
fn transfer(fix: &Fix, part: &ReviewedEdit, whole: &ReviewedEdit) -> Option<FixedFiles> {
    let mut files = FixedFiles::new();
    for path in fix.edits.iter().map(|edit| &edit.location.path) {
        let name = part.snapshot.relative(path);
        let target = whole.edit.fixture.path(&name);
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

fn judge_fix(case: &CaseRun, files: &FixedFiles, may_abandon: bool) -> Vec<String> {
    let before = case.whole().unwrap();
    let mut edit = Edit::new(case).unwrap();
    for (name, text) in files {
        edit.write_file(name, text);
    }
    let after = edit.fixture.snapshot();
    let destroyed = list_destroyed(&after);
    let mut harms: Vec<_> = destroyed
        .difference(&list_destroyed(&before.snapshot))
        .map(|it| format!("destroys {it}"))
        .collect();
    if !may_abandon {
        harms.extend(
            list_abandoned(&after)
                .difference(&list_abandoned(&before.snapshot))
                .map(|it| format!("leaves {it} in no state")),
        );
    }
    let warned = &list_warned_removals(&before.findings) & &destroyed;
    if !warned.is_empty()
        && !edit
            .review()
            .iter()
            .any(|it| it.severity >= Severity::Warning)
    {
        harms.extend(
            warned
                .iter()
                .map(|it| format!("hides the destruction of {it}")),
        );
    }
    harms
}

fn list_warned_removals(findings: &[Finding]) -> BTreeSet<String> {
    findings
        .iter()
        .filter(|it| it.severity >= Severity::Warning && it.is_cause())
        .filter_map(|it| Some(format!("{} of {}", it.address.as_ref()?, it.stack()?)))
        .collect()
}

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

/// The forgotten objects that no stack keeps or imports.
fn list_abandoned(snapshot: &Snapshot) -> BTreeSet<String> {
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
