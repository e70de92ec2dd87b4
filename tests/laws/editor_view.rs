//! Reduces the problems shown in an editor to the parts that the invariants compare: the finding
//! code, the stacks involved, the file and the severity. Messages and positions are left out.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_checks::{EditorProblems, Finding, Problem, Severity};

/// A finding's code, the stack that it is reported in, and one of the stacks that it involves.
type FindingKey = (&'static str, String, String);

/// Returns one entry for each stack that `finding` involves, including its own.
pub fn list_verdicts(snapshot: &Snapshot, finding: &Finding) -> Vec<FindingKey> {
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

/// Everything that an editor shows, with the file and severity of each entry's diagnostic.
pub type EditorView = BTreeSet<(FindingKey, Arc<Path>, Severity)>;

/// Lists the problems in all files. A problem groups the findings that one edit causes.
pub fn list_problems(editor: &EditorProblems) -> impl Iterator<Item = Problem<'_>> {
    editor
        .files()
        .into_iter()
        .flat_map(|path| editor.in_file(path))
        .flat_map(|file| file.problems)
}

/// Reduces the problems in all files to an [`EditorView`].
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
