//! Tests the `typed-last` invariant: incremental analysis produces the same findings and coverage
//! gaps as a fresh one, whichever block the user types last. For example, typing a data source must
//! not leave a stale result for the stack whose object it reads.
//!
//! For each block, the test analyzes the case without it, adds it back, and compares the updated
//! results with those of a fresh analysis.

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

/// Describes each finding, with its position and message, and each gap.
fn describe_verdict(snapshot: &Snapshot) -> Vec<String> {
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
fn describe_verdict_after_edit(fixture: &Fixture, path: &Path, before: &str) -> Vec<String> {
    let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
    workspace.open_document(path, Source::new(before));
    // Fill the caches that the edit has to invalidate.
    describe_verdict(&analyzer.update(&mut workspace).0);
    workspace.close_document(path);
    describe_verdict(&analyzer.update(&mut workspace).0)
}

pub fn a_case_has_the_same_verdict_if_any_block_is_typed_last(case: &CaseRun) -> Violations {
    if !case.has_marks() {
        return None;
    }
    let fixture = case.write_without_plans();
    let fresh = describe_verdict(&Analyzer::default().update(&mut fixture.workspace()).0);
    let files = case.files.lines().filter_map(|it| it.strip_prefix("#- "));
    let mut differences = Vec::new();
    for file in files.filter(|file| file.ends_with(".tf")) {
        let path = fixture.path(file);
        let text = fs::read_to_string(&path).unwrap();
        for block in text.split_inclusive("\n}\n") {
            let before = text.replacen(block, "", 1);
            let edited = describe_verdict_after_edit(&fixture, &path, &before);
            if edited != fresh {
                differences.push(format!("{block} gives {edited:#?}, not {fresh:#?}"));
            }
        }
    }
    Some(differences)
}
