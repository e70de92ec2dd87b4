//! Tests the `allow` invariant: a comment above the reported line suppresses the problem. For
//! example, the comment that the report suggests must be enough to delete a topic that another stack
//! reads, without the problem reappearing somewhere else.
//!
//! The test inserts a comment at each *problem* (the group of findings that one edit causes). It
//! then looks for those findings in the editor and in `check --since`, both before and after a
//! simulated apply.
//!
//! The invariant runs on each *case* (a test workspace in `tests/data/cases`), and returns that
//! case's violations, or `None` if it doesn't apply.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use gantrycd_base::files::FileVersion;
use gantrycd_checks::{Finding, Problem, ReportProblems, Severity};

use super::case_run::CaseRun;
use super::deployed_laws::apply_destructions;
use super::edit::{Edit, ReviewedEdit};
use super::editor_view::list_problems;
use super::law::{Violations, combine_attempts};

/// The codes under which removing an object or output can be reported, depending on whether the
/// finding is in the upstream or the downstream stack, and on whether the removal has been applied.
const REMOVALS: [&str; 3] = ["breaks-reader", "destroys-parent", "missing-output"];

/// The comments, keyed by relative file path and the byte offset at which the line starts.
type Comments = BTreeMap<(Box<str>, u32), BTreeSet<String>>;

pub fn allow_comment_above_the_reported_line_suppresses_the_problem(case: &CaseRun) -> Violations {
    let mut attempts = Vec::new();
    // Try the edit with state, without state, and without any setup. `reviewed` holds what the
    // editor and `check --since` report for it.
    for (setup, reviewed) in case.reviews_by_setup()? {
        if reviewed.new_findings.is_empty() || reviewed.new_findings.iter().any(is_duplicate) {
            continue;
        }
        // In an editor, users only look at the files that they edited.
        let in_editor = list_problems(&reviewed.editor).filter(|it| {
            it.severity > Severity::Hint
                && !is_duplicate(it.main())
                && reviewed.edit.base_files.contains_key(&*it.location.path)
        });
        let in_report =
            ReportProblems::new(&reviewed.check_since.snapshot, &reviewed.new_findings).list();
        // The editor and `check --since` may show a problem on different lines, so try the comments
        // for each, unless they are the same.
        let mut tried = BTreeSet::new();
        for problems in [in_editor.collect(), in_report] {
            let Some(comments) =
                place_comments(reviewed, &problems).filter(|it| tried.insert(it.clone()))
            else {
                continue;
            };
            let mut edit = setup.write(case)?;
            write_comments(&mut edit, &comments);
            let violations = list_remaining_findings(&edit, &problems).into_iter();
            attempts.push(
                violations
                    .map(|it| format!("{setup:?}, with {comments:?}: {it}"))
                    .collect(),
            );
        }
    }
    combine_attempts(attempts)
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
        // A problem's findings are split into parts, each led by a main finding. Those that destroy
        // nothing only need their code.
        let mains = problem.parts.iter().map(|part| part.main);
        let harmless = mains.filter(|it| !it.is_destructive());
        let harmless = harmless.map(|it| format!("# gantrycd-ls: allow {}", it.code));
        let note = problem.acceptance_note(true);
        // The report refuses to suggest a comment for an object in another stack's state.
        if note.is_none() && problem.main().is_destructive() {
            return None;
        }
        let named = note.into_iter().flat_map(|it| it.comments.clone());
        comments
            .entry(line)
            .or_default()
            .extend(harmless.chain(named));
    }
    (!comments.is_empty()).then_some(comments)
}

/// Inserts the comments as part of the edit, from last to first so that the offsets stay valid.
fn write_comments(edit: &mut Edit, comments: &Comments) {
    for ((name, offset), lines) in comments.iter().rev() {
        let path = edit.fixture.path(name);
        let mut text = fs::read_to_string(&path).unwrap();
        edit.base_files
            .entry(path.clone())
            .or_insert_with(|| FileVersion::Content(text.as_bytes().into()));
        let lines = lines.iter().map(|line| format!("{line}\n"));
        text.insert_str(*offset as usize, &String::from_iter(lines));
        fs::write(path, text).unwrap();
    }
}

/// Describes each finding that is still reported although it belongs to a `suppressed` problem.
fn list_remaining_findings(edit: &Edit, suppressed: &[Problem]) -> Vec<String> {
    let is_suppressed = |finding: &Finding| {
        // Whether `finding` is the suppressed finding `old` again, perhaps reported in the other
        // stack or under another removal code.
        let is_same = |old: &Finding| {
            old.address == finding.address
                && (old.code == finding.code
                    || REMOVALS.contains(&old.code) && REMOVALS.contains(&finding.code))
                && old.involved_stacks().any(|id| Some(id) == finding.stack())
        };
        suppressed.iter().any(|problem| match problem.main().code {
            // An unfinished move of a resource between two stacks may also break a third. That is
            // rightly reported once the move is suppressed, so only the problem's first part must
            // go.
            "unfinished-move" => problem.parts[0].findings().any(is_same),
            _ => (problem.findings())
                // The suggested comments leave the notes next to a warning visible.
                .filter(|it| it.severity >= problem.main().severity.min(Severity::Warning))
                .any(is_same),
        })
    };
    let mut remaining = Vec::new();
    // Reviews the edit, collects the findings that should be gone, and returns the analysis.
    let mut collect_remaining = |moment: &str| {
        let editor = edit.open_in_editor();
        let reported = edit.new_findings();
        let shown = list_problems(&editor).map(|problem| ("the editor", problem.main()));
        for (source_name, finding) in shown.chain(reported.iter().map(|it| ("`check --since`", it)))
        {
            if is_suppressed(finding) {
                remaining.push(format!(
                    "{moment}, {source_name} still shows {}: {}",
                    finding.code, finding.text.title
                ));
            }
        }
        editor.snapshot
    };
    let snapshot = collect_remaining("before the apply");
    // Simulate the apply in each stack that causes a problem, and look again if that destroyed
    // anything.
    let causes = suppressed
        .iter()
        .flat_map(Problem::findings)
        .filter(|it| it.is_cause());
    let mut causing_stacks: BTreeSet<_> = causes.filter_map(Finding::stack).collect();
    causing_stacks.retain(|stack| apply_destructions(snapshot.stacks.plan(*stack)));
    if !causing_stacks.is_empty() {
        collect_remaining("after the apply");
    }
    remaining
}
