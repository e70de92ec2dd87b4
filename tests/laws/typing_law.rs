//! Tests the `typed-last` invariant: incremental analysis produces the same findings and coverage
//! gaps (things that couldn't be checked) as a fresh one, whichever block the user types last. For
//! example, typing a data source must not leave a stale result for the stack whose object it reads.
//!
//! The invariant runs on each *case* (a test workspace in `tests/data/cases`), and returns that
//! case's violations, or `None` if it doesn't apply.

use std::fs;
use std::path::Path;

use gantrycd_analysis::{Analyzer, Snapshot};
use gantrycd_base::text::Source;
use gantrycd_checks as checks;
use gantrycd_inputs::settings::Settings;
use gantrycd_support::fixture::Fixture;

use super::case_run::CaseRun;
use super::law::Violations;
use super::verdict::list_gaps;

/// For each block, analyzes the case without it, adds it back, and compares the updated results
/// with those of a fresh analysis.
pub fn incremental_analysis_matches_a_fresh_one(case: &CaseRun) -> Violations {
    // Only the cases in `findings/` are tested.
    if !case.has_marks() {
        return None;
    }
    let fixture = case.write_without_plans();
    let (snapshot, _) = Analyzer::default().update(&mut fixture.workspace());
    let fresh = describe_results(&snapshot);
    // In a case's text, each `#- PATH` line starts a file.
    let files = case.files.lines().filter_map(|it| it.strip_prefix("#- "));
    let mut differences = Vec::new();
    for file in files.filter(|file| file.ends_with(".tf")) {
        let path = fixture.path(file);
        let text = fs::read_to_string(&path).unwrap();
        // A top-level block ends with an unindented `}`.
        for block in text.split_inclusive("\n}\n") {
            let before = text.replacen(block, "", 1);
            let edited = describe_results_after_edit(&fixture, &path, &before);
            if edited != fresh {
                differences.push(format!(
                    "typing {block} last produces {edited:#?}, not {fresh:#?}"
                ));
            }
        }
    }
    Some(differences)
}

/// Describes each finding, with its position and message, and each gap.
fn describe_results(snapshot: &Snapshot) -> Vec<String> {
    let mut lines = Vec::new();
    for finding in checks::run(snapshot, &Settings::default()) {
        let (location, severity) = (&finding.location, finding.severity.as_str());
        let (path, start) = (snapshot.relative(&location.path), location.span.start);
        lines.push(format!("{path}@{start} {severity} {}", finding.message()));
    }
    let gaps = list_gaps(snapshot).into_iter();
    lines.extend(gaps.map(|(gap, causes)| format!("{gap}: {causes}")));
    lines
}

/// Analyzes the workspace with `before` as the contents of `path`, then switches to the contents on
/// disk, and describes the incrementally updated results.
fn describe_results_after_edit(fixture: &Fixture, path: &Path, before: &str) -> Vec<String> {
    let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
    workspace.open_document(path, Source::new(before));
    // Fill the caches that the edit has to invalidate.
    describe_results(&analyzer.update(&mut workspace).0);
    workspace.close_document(path);
    describe_results(&analyzer.update(&mut workspace).0)
}
