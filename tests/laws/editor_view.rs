//! Reduces the problems shown in an editor to the parts that the invariants compare.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_checks::{EditorProblems, Finding, Problem, Severity};

/// The code of a finding, its stack, and one stack that has a part in it.
type Verdict = (&'static str, String, String);

pub fn list_verdicts(snapshot: &Snapshot, finding: &Finding) -> Vec<Verdict> {
    let name = |id| {
        snapshot
            .stacks
            .get_lazy(id)
            .map(|it| snapshot.name_in_repository(it))
    };
    let own = finding.stack().and_then(name).unwrap_or_default();
    let others = finding
        .involved_stacks()
        .filter_map(name)
        .chain([own.clone()]);
    others
        .map(|other| (finding.code, own.clone(), other))
        .collect()
}

/// The verdicts of all problems, each with the file and the severity of its diagnostic.
pub type EditorView = BTreeSet<(Verdict, Arc<Path>, Severity)>;

pub fn list_problems(editor: &EditorProblems) -> impl Iterator<Item = Problem<'_>> {
    editor
        .files()
        .into_iter()
        .flat_map(|path| editor.in_file(path))
        .flat_map(|file| file.problems)
}

pub fn show(editor: &EditorProblems) -> EditorView {
    let mut shown = BTreeSet::new();
    for problem in list_problems(editor) {
        let severity = problem.severity.max(problem.main().severity);
        let verdicts = problem
            .findings()
            .flat_map(|it| list_verdicts(&editor.snapshot, it));
        shown.extend(verdicts.map(|it| (it, problem.location.path.clone(), severity)));
    }
    shown
}
