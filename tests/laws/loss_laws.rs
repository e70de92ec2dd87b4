//! Tests the invariants behind the promise that a passing check means no known loss:
//!
//! - `loss`: an edit that destroys data or a key according to the state fails `check --since`,
//!   whatever else is in doubt.
//! - `accept`: the comments that a report asks for accept the loss, even after they are merged
//!   or the state is fetched.
//! - `old-allow`: comments that the base revision already has never hide a new destructive finding.
//!
//! Each invariant runs on a *case* (a test workspace in `tests/data/cases`), and returns that
//! case's violations, or `None` if it doesn't apply.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use gantrycd_analysis::{ChangeReach, EditEffect, Snapshot, is_removed_in_base};
use gantrycd_base::files::FileVersion;
use gantrycd_checks::{self as checks, Finding, ReportProblems, Severity};
use gantrycd_claims::RowRef;
use gantrycd_identity::ResourceType;
use gantrycd_inputs::project::StackId;

use super::case_run::{CaseRun, Setup};
use super::doubts::{Doubt, Loss};
use super::edit::{Edit, ReviewedEdit};
use super::editor_view::list_problems;
use super::law::{Violations, combine_attempts};
use super::verdict::list_missing;

const OLD_COMMENT: &str = "# gantrycd-ls: allow data-loss, breaks-reader */* * for *\n";

pub fn loss_of_data_fails_the_check_in_every_view(case: &CaseRun) -> Violations {
    let mut attempts = Vec::new();
    if case.files.contains("gantrycd-ls: allow") {
        return None;
    }
    let complete = &case.complete_review()?.check_since.snapshot;
    for loss in list_losses(complete) {
        if is_in_missing_module(complete, &loss) {
            for (setup, reviewed) in case.reviews_by_setup()? {
                let is_silent = !mentions_data(reviewed, loss.stack);
                let violation =
                    format!("{setup:?}: nothing says that {} may be lost", loss.address);
                attempts.push(Vec::from_iter(is_silent.then_some(violation)));
            }
            continue;
        }
        let mut require = |view: String, findings: &[Finding], least: Severity| {
            let mut severe = findings.iter().filter(|it| it.severity >= least);
            let is_reported = severe
                .any(|it| it.is_destructive() && it.involved_stacks().any(|id| id == loss.stack));
            let Loss { stack, address } = &loss;
            let violation = format!("{view}: {stack} loses {address}, but the check passes");
            attempts.push(Vec::from_iter((!is_reported).then_some(violation)));
        };
        for (setup, reviewed) in case.reviews_by_setup()? {
            // On a first run, nothing may show that the stack is deployed.
            let least = match setup {
                Setup::FirstRun => Severity::Information,
                Setup::WithState | Setup::WithoutState => Severity::Warning,
            };
            require(format!("{setup:?}"), &reviewed.new_findings, least);
        }
        for doubt in Doubt::ALL {
            if let Some(edit) = doubt.write(case, &loss) {
                require(
                    format!("{doubt:?}"),
                    &edit.new_findings(),
                    Severity::Warning,
                );
            }
        }
    }
    combine_attempts(attempts)
}

/// Whether only a saved plan or a state knows the object, because its module wasn't downloaded.
fn is_in_missing_module(complete: &Snapshot, loss: &Loss) -> bool {
    let base = complete
        .revision
        .as_ref()
        .and_then(|it| it.find_edited(loss.stack));
    let tree = base.and_then(|it| it.tree.as_ref());
    tree.is_some_and(|it| it.find(&loss.address.module).is_none())
}

/// Whether a finding or an unchecked edit says that `stack` loses data, or at least may.
fn mentions_data(reviewed: &ReviewedEdit, stack: StackId) -> bool {
    let findings = reviewed.new_findings.iter();
    let mut findings = findings.filter(|it| it.is_destructive() || it.is_unchecked_module());
    let edits = ChangeReach::find(&reviewed.check_since.snapshot)
        .unwrap()
        .unchecked;
    let effects = [EditEffect::MayDeleteData, EditEffect::MayReachData];
    findings.any(|it| it.involved_stacks().any(|id| id == stack))
        || (edits.iter()).any(|it| it.stack == Some(stack) && effects.contains(&it.effect))
}

/// Lists one object per stack whose data the edit destroys, according to the stack's real state. A
/// stack that the edit points at another's state is left to `shared-state`.
fn list_losses(complete: &Snapshot) -> Vec<Loss> {
    let stacks = complete.stacks.iter_lazy();
    let losses = stacks.filter(|it| it.assumed.is_none()).filter_map(|it| {
        let stack = it.id;
        let mut rows = it
            .force()
            .rows_that_lose_data()
            .map(|row| RowRef { stack, row });
        let lost = rows.find(|row| {
            ResourceType::find(&complete.address(*row).resource_type).is_irreplaceable()
                && !is_removed_in_base(complete, *row)
                && !(complete.revision.iter()).any(|it| it.is_new_stack(stack))
        })?;
        let address = complete.address(lost).clone();
        Some(Loss { stack, address })
    });
    losses.collect()
}

pub fn following_the_report_accepts_a_loss_until_it_is_applied(case: &CaseRun) -> Violations {
    let mut attempts = Vec::new();
    for (setup, reviewed) in case.reviews_by_setup()? {
        let snapshot = &reviewed.check_since.snapshot;
        let in_report = ReportProblems::new(snapshot, &reviewed.new_findings).list();
        let in_editor = list_problems(&reviewed.editor).filter(|it| it.severity > Severity::Hint);
        for (surface, mut problems) in [("report", in_report), ("editor", in_editor.collect())] {
            // An object that another stack also manages can't be given up with a comment.
            if reviewed.new_findings.iter().any(is_about_shared_object) {
                continue;
            }
            problems.retain(|it| it.findings().any(is_failing_loss));
            let new: BTreeSet<_> = describe(
                reviewed
                    .new_findings
                    .iter()
                    .filter(|it| is_failing_loss(it)),
            );
            if problems.is_empty() || new.is_empty() {
                continue;
            }
            let notes = problems.iter().map(|it| it.acceptance_note(false));
            let Some(notes) = notes.collect::<Option<Vec<_>>>() else {
                attempts.push(vec![format!(
                    "{setup:?}: the {surface} suggests no comment"
                )]);
                continue;
            };
            let comments = notes.iter().flat_map(|it| &it.comments);
            let comments = String::from_iter(comments.map(|it| format!("{it}\n")));
            let paste = |mut edit: Edit| {
                let path = edit.fixture.path("accepted.tf");
                fs::write(&path, &comments).unwrap();
                edit.base_files.insert(path, FileVersion::Missing);
                edit
            };
            let fixes = problems.iter().map(|it| it.acceptance_fix(snapshot));
            let mut edit = setup.write(case)?;
            match fixes.collect::<Option<Vec<_>>>() {
                Some(fixes) => apply_fixes(&mut edit, reviewed, &fixes),
                None => edit = paste(edit),
            }
            let mut remaining = vec![("in the pull request", edit.new_findings())];
            if matches!(setup, Setup::WithState) {
                // Once the change is merged, no diff shows the edit or the comment anymore.
                edit.base_files.clear();
                let findings = edit.check_since().findings.into_iter();
                remaining.push(("after the merge", findings.map(|it| it.finding).collect()));
            } else {
                let complete = paste(Setup::WithState.write(case)?);
                remaining.push(("once the state is known", complete.new_findings()));
            }
            let violations = remaining.iter().flat_map(|(moment, findings)| {
                let losses = describe(findings.iter().filter(|it| it.is_data_loss()));
                let losses = Vec::from_iter(losses.intersection(&new).cloned());
                let prefix = format!("{setup:?}, following the {surface}, {moment}");
                losses.into_iter().map(move |it| format!("{prefix}: {it}"))
            });
            attempts.push(violations.collect());
        }
    }
    combine_attempts(attempts)
}

pub fn old_allow_comment_does_not_hide_a_new_loss(case: &CaseRun) -> Violations {
    let mut attempts = Vec::new();
    for (setup, reviewed) in case.reviews_by_setup()? {
        let list =
            |all: &[Finding]| describe(all.iter().filter(|it| it.is_destructive() && fails(it)));
        let expected = list(&reviewed.new_findings);
        if expected.is_empty() {
            continue;
        }
        let mut edit = setup.write(case)?;
        comment_on_old_blocks(&mut edit);
        let label = format!("{setup:?}: an old comment hides");
        attempts.push(list_missing(&label, &expected, &list(&edit.new_findings())));
    }
    combine_attempts(attempts)
}

fn fails(finding: &Finding) -> bool {
    finding.severity >= Severity::Warning
}

fn is_failing_loss(finding: &Finding) -> bool {
    finding.is_data_loss() && fails(finding)
}

fn is_about_shared_object(finding: &Finding) -> bool {
    (finding.conflict.as_ref()).is_some_and(|it| it.is_about_managed_object())
}

fn describe<'a>(findings: impl Iterator<Item = &'a Finding>) -> BTreeSet<String> {
    let describe = |it: &Finding| format!("{} {:?} {:?}", it.code, it.stack_name(), it.address);
    findings.map(describe).collect()
}

/// Makes `fixes`, which were built for `reviewed`, part of another copy of that edit.
fn apply_fixes(edit: &mut Edit, reviewed: &ReviewedEdit, fixes: &[checks::Fix]) {
    let mut by_file = BTreeMap::<_, Vec<&checks::Edit>>::new();
    for change in fixes.iter().flat_map(|fix| &fix.edits) {
        let name = reviewed.snapshot.relative(&change.location.path);
        by_file.entry(name).or_default().push(change);
    }
    for (name, changes) in by_file {
        let mut text = fs::read_to_string(edit.fixture.path(&name)).unwrap();
        // Several fixes may append to the same file, so insert their text without replacing any.
        let mut changes: Vec<_> = changes
            .iter()
            .map(|it| (it.location.span, &it.new_text))
            .collect();
        changes.sort();
        for (span, new_text) in changes.into_iter().rev() {
            text.insert_str(span.range().start, new_text);
        }
        edit.write_file(&name, &text);
    }
}

/// Puts [`OLD_COMMENT`] above every block that the base revision has, in both revisions.
fn comment_on_old_blocks(edit: &mut Edit) {
    let old_texts: BTreeMap<_, _> = (edit.base_files.iter())
        .map(|(path, version)| match version {
            FileVersion::Content(bytes) => {
                (path.clone(), String::from_utf8_lossy(bytes).into_owned())
            }
            _ => (path.clone(), String::new()),
        })
        .collect();
    edit.rewrite_code(|path, text| {
        let old = old_texts.get(path).map_or(text, String::as_str);
        let lines = text.split_inclusive('\n').map(|line| {
            let is_header = [
                "resource ",
                "module ",
                "data ",
                "locals ",
                "terraform ",
                "variable ",
            ]
            .iter()
            .any(|keyword| line.starts_with(keyword));
            // A block that the edit adds must not get a comment, because that would be new too.
            let is_old = is_header && old.matches(line).count() >= text.matches(line).count();
            [if is_old { OLD_COMMENT } else { "" }, line].concat()
        });
        lines.collect()
    });
}
