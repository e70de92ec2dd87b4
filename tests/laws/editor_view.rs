//! Reduces the problems shown in an editor to the parts that the tests in this folder compare: the
//! finding code, the stacks involved, the file and the severity. Messages and positions are left
//! out. A *problem* groups the findings that one edit causes.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_checks::{EditorProblems, Finding, Problem, Severity};

/// A finding's code, the stack that it is reported in, and one of the stacks that it involves.
type FindingKey = (&'static str, String, String);

/// Returns one key for each stack that `finding` involves, including the one that it is reported
/// in. Stacks are named relative to their repository, so that the keys don't depend on what else is
/// open in the editor.
pub fn list_finding_keys(snapshot: &Snapshot, finding: &Finding) -> Vec<FindingKey> {
    let name = |id| {
        snapshot
            .stacks
            .get_lazy(id)
            .map(|it| snapshot.name_in_repository(it))
    };
    let reported_in = finding.stack().and_then(name).unwrap_or_default();
    let involved = finding
        .involved_stacks()
        .filter_map(name)
        .chain([reported_in.clone()]);
    involved
        .map(|stack| (finding.code, reported_in.clone(), stack))
        .collect()
}

/// Everything that an editor shows, with the file and severity of each entry's diagnostic.
pub type ShownProblems = BTreeSet<(FindingKey, Arc<Path>, Severity)>;

/// Lists the problems in all files.
pub fn list_problems(editor: &EditorProblems) -> impl Iterator<Item = Problem<'_>> {
    editor
        .files()
        .into_iter()
        .flat_map(|path| editor.in_file(path))
        .flat_map(|file| file.problems)
}

/// Reduces the problems in all files to their keys, files and severities.
pub fn summarize_problems(editor: &EditorProblems) -> ShownProblems {
    let mut shown = BTreeSet::new();
    for problem in list_problems(editor) {
        // The editor may show a problem less severely than its main finding, so keep the higher of
        // the two.
        let severity = problem.severity.max(problem.main().severity);
        let keys = problem
            .findings()
            .flat_map(|it| list_finding_keys(&editor.snapshot, it));
        shown.extend(keys.map(|it| (it, problem.location.path.clone(), severity)));
    }
    shown
}
