//! Tests the invariant that an `allow` comment above the reported line suppresses the problem, in
//! the editor and in `check --since`, both before and after the apply.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use gantrycd_base::files::FileVersion;
use gantrycd_checks::{Finding, Problem, ReportProblems, Severity};

use super::case_run::CaseRun;
use super::deployed_laws::apply_destructions;
use super::edit::{Edit, ReviewedEdit};
use super::editor_laws::VIEWS;
use super::editor_view::list_problems;
use super::law::{Violations, join};

/// One harm has these codes at its owner and at its reader, before and after the apply.
const REMOVALS: [&str; 3] = ["breaks-reader", "destroys-parent", "missing-output"];

/// The codes to allow, by the name of the file and the start of the line.
type Comments = BTreeMap<(Box<str>, u32), BTreeSet<&'static str>>;

pub fn a_comment_above_the_shown_line_accepts_the_problem(case: &CaseRun) -> Violations {
    let mut trials = Vec::new();
    for (position, reviewed) in case.views()?.into_iter().enumerate() {
        if reviewed.findings.is_empty() || reviewed.findings.iter().any(is_duplicate) {
            continue;
        }
        // The user of an editor looks only at the edited files.
        let in_editor = list_problems(&reviewed.editor).filter(|it| {
            it.severity > Severity::Hint
                && !is_duplicate(it.main())
                && reviewed.edit.older.contains_key(&*it.location.path)
        });
        let in_report = ReportProblems::new(&reviewed.gate.snapshot, &reviewed.findings).list();
        let mut tried = BTreeSet::new();
        for problems in [in_editor.collect(), in_report] {
            let Some(comments) =
                place_comments(reviewed, &problems).filter(|it| tried.insert(it.clone()))
            else {
                continue;
            };
            let mut edit = match position {
                0 => Edit::new(case)?,
                1 => Edit::new(case)?.without_states(),
                _ => Edit::without_setup(case)?,
            };
            write_comments(&mut edit, &comments);
            let violations = list_remaining(&edit, &problems).into_iter();
            trials.push(
                violations
                    .map(|it| format!("{}, with {comments:?}: {it}", VIEWS[position]))
                    .collect(),
            );
        }
    }
    join(trials)
}

/// A duplicate needs a comment at each block, and none hides the loss of its object.
fn is_duplicate(finding: &Finding) -> bool {
    finding
        .conflict
        .as_ref()
        .is_some_and(|it| it.is_about_managed_object())
}

/// `None` without problems, or if one is in a file that takes no comment.
fn place_comments(reviewed: &ReviewedEdit, problems: &[Problem]) -> Option<Comments> {
    let mut comments = Comments::new();
    for problem in problems {
        let location = &problem.location;
        let source = reviewed.snapshot.file(&location.path)?.syntax()?.source();
        let line = (
            reviewed.snapshot.relative(&location.path),
            source.line_start(location.span.start),
        );
        comments
            .entry(line)
            .or_default()
            .extend(problem.parts.iter().map(|part| part.main.code));
    }
    (!comments.is_empty()).then_some(comments)
}

fn write_comments(edit: &mut Edit, comments: &Comments) {
    for ((name, offset), codes) in comments.iter().rev() {
        let path = edit.fixture.path(name);
        let mut text = fs::read_to_string(&path).unwrap();
        edit.older
            .entry(path.clone())
            .or_insert_with(|| FileVersion::Content(text.as_bytes().into()));
        let codes: Vec<_> = codes.iter().copied().collect();
        text.insert_str(
            *offset as usize,
            &format!("# gantrycd-ls: allow {}\n", codes.join(", ")),
        );
        fs::write(path, text).unwrap();
    }
}

fn list_remaining(edit: &Edit, accepted: &[Problem]) -> Vec<String> {
    let is_accepted = |finding: &Finding| {
        let is_same = |old: &Finding| {
            old.address == finding.address
                && (old.code == finding.code
                    || REMOVALS.contains(&old.code) && REMOVALS.contains(&finding.code))
                && old.involved_stacks().any(|id| Some(id) == finding.stack())
        };
        accepted.iter().any(|problem| match problem.main().code {
            // If the user gives up a move, the harm to a third stack becomes a problem of its own.
            "unfinished-move" => problem.parts[0].findings().any(is_same),
            _ => problem.findings().any(is_same),
        })
    };
    let mut remaining = Vec::new();
    let mut search = |moment: &str| {
        let editor = edit.open_in_editor();
        let gate = edit.review();
        let shown = list_problems(&editor).map(|problem| ("the editor", problem.main()));
        for (medium, finding) in shown.chain(gate.iter().map(|it| ("the gate", it))) {
            if is_accepted(finding) {
                remaining.push(format!(
                    "{moment}, {medium} has {}: {}",
                    finding.code, finding.text.title
                ));
            }
        }
        editor.snapshot
    };
    let snapshot = search("before the apply");
    let causes = accepted
        .iter()
        .flat_map(Problem::findings)
        .filter(|it| it.is_cause());
    let mut owners: BTreeSet<_> = causes.filter_map(Finding::stack).collect();
    owners.retain(|owner| apply_destructions(snapshot.stacks.plan(*owner)));
    if !owners.is_empty() {
        search("after the apply");
    }
    remaining
}
