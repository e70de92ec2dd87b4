//! Tests the `remedy` invariant: advice and fixes offered with partial information are still safe
//! once everything is known. For example, when a stack's state is missing, we must not advise
//! copying another state over it without checking first.
//!
//! The test collects the advice and quick fixes from each [`View`] of an edit (a `part`), and
//! judges them against the `whole` case, which has all of its state.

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

/// A fix that inserts one of these strings either changes the state, or opts a resource out of
/// being compared with others.
const RISKY_TEXTS: [&str; 3] = ["destroy = false", "import {", "ignore=true"];

/// The contents of each file after a fix, keyed by relative path.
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
                && let Some(harm) = find_damage_from_step(*view, step, problem.main(), whole)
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
                // The fix edits a file that only this view has, namely in the copy of the stacks
                // that is deployed to another account.
                if fix.title.starts_with("Finish the move") {
                    report(
                        &fix.title,
                        vec!["moves an object to another account".to_owned()],
                    );
                }
            } else if let Some(files) = apply_to_whole_case(&fix, part, whole)
                && tried.insert((files.clone(), is_own_edit))
            {
                let may_abandon = is_own_edit && fix.title.starts_with("Keep the object");
                report(&fix.title, list_damage_from_fix(case, &files, may_abandon));
            }
        }
    }
    join(trials)
}

/// Returns the damage that a piece of advice offered in `view` would do in the whole case, or
/// `None` if it is safe.
fn find_damage_from_step(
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
    let is_offered_in_whole_case =
        || list_problems(&whole.editor).any(|it| it.text.step() == Some(step));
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
            if finding.involved_stacks().all(has_resources) && !is_offered_in_whole_case() =>
        {
            Some("leaves a state behind")
        }
        _ => None,
    }
}

/// Whether to skip a problem's fixes to save time. The replays (cases exported from recorded
/// applies) all contain the same fifty duplicates, and every fix needs its own review, so only one
/// replay tries those.
fn is_tried_in_another_case(case: &CaseRun, problem: &Problem) -> bool {
    let is_old_duplicate =
        |it: &Finding| it.code == "duplicate-identity" && it.caused_harm().is_none();
    case.name.starts_with("replay/")
        && case.name != "replay/tofu-tags"
        && problem.findings().all(is_old_duplicate)
}

/// Lists the quick fixes that the editor offers for the problems in `part`.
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

/// Applies a fix offered in a view to the files of the whole case. Returns `None` if a file's
/// length differs between the two, since the fix's offsets wouldn't line up.
fn apply_to_whole_case(fix: &Fix, part: &ReviewedEdit, whole: &ReviewedEdit) -> Option<FixedFiles> {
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

/// Writes the fixed files into a fresh copy of the case, and describes the damage: objects that are
/// newly destroyed, newly left unmanaged, or still destroyed but no longer warned about.
///
/// `may_abandon` is true for a fix whose stated purpose is to keep an object without managing it.
fn list_damage_from_fix(case: &CaseRun, files: &FixedFiles, may_abandon: bool) -> Vec<String> {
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

/// Lists the resources that cause an error or warning, as `ADDRESS of STACK`.
fn list_warned_removals(findings: &[Finding]) -> BTreeSet<String> {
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
