//! Tests the `allow` invariant: an `allow` comment above the reported line suppresses the problem.
//! For example, `# gantrycd-ls: allow breaks-reader` must be enough to delete a topic that another
//! stack reads, without the problem reappearing somewhere else.
//!
//! The test inserts a comment at each problem of a case's edit, and then looks for those problems
//! in the editor and in `check --since` (the *gate*), both before and after a simulated apply.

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

/// The codes under which one removal can be reported, depending on whether the finding is in the
/// upstream or the downstream stack, and on whether the removal has been applied.
const REMOVALS: [&str; 3] = ["breaks-reader", "destroys-parent", "missing-output"];

/// The codes to allow, keyed by relative file path and the byte offset at which the line starts.
type Comments = BTreeMap<(Box<str>, u32), BTreeSet<&'static str>>;

pub fn a_comment_above_the_shown_line_accepts_the_problem(case: &CaseRun) -> Violations {
    let mut trials = Vec::new();
    for (position, reviewed) in case.views()?.into_iter().enumerate() {
        if reviewed.findings.is_empty() || reviewed.findings.iter().any(is_duplicate) {
            continue;
        }
        // In an editor, users only look at the files that they edited.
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
            // Write a fresh copy of this variant of the edit. The order is that of `VIEWS`.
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

/// Whether several resources manage the same object. These findings are exempt, because they need a
/// comment on every block, and even then the object's destruction is still reported.
fn is_duplicate(finding: &Finding) -> bool {
    finding
        .conflict
        .as_ref()
        .is_some_and(|it| it.is_about_managed_object())
}

/// Works out which comments would suppress `problems`. Returns `None` if there are no problems, or
/// if one is in a file that can't contain comments.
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

/// Inserts the comments as part of the edit, from last to first so that the offsets stay valid.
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

/// Describes each finding that is still reported although it belongs to an `accepted` problem.
fn list_remaining(edit: &Edit, accepted: &[Problem]) -> Vec<String> {
    let is_accepted = |finding: &Finding| {
        let is_same = |old: &Finding| {
            old.address == finding.address
                && (old.code == finding.code
                    || REMOVALS.contains(&old.code) && REMOVALS.contains(&finding.code))
                && old.involved_stacks().any(|id| Some(id) == finding.stack())
        };
        accepted.iter().any(|problem| match problem.main().code {
            // Once an unfinished move is suppressed, its impact on a third stack is rightly
            // reported as a separate problem.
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
