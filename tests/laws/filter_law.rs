//! Tests the `filter` invariant: narrowing down the output of `check` never hides a conflict
//! between stacks that an edit introduces. For example, deleting a topic that another stack reads
//! must still fail with `--since`, with a baseline written before the edit, and when only the
//! edited file is passed to `check`.
//!
//! The invariant runs on each *case* (a test workspace in `tests/data/cases`), and returns that
//! case's violations, or `None` if it doesn't apply.

use std::fs;
use std::path::PathBuf;

use gantrycd_base::files::FileVersion;
use gantrycd_checks::{self as checks, Baseline, CheckRunner};
use gantrycd_cli::internals::PathSelection;
use gantrycd_inputs::config::ConfigFile;
use gantrycd_inputs::settings::Settings;
use gantrycd_support::fixture::Fixture;
use gantrycd_support::review::review;

use super::case_run::CaseRun;
use super::law::{Violations, combine_attempts};
use super::older_texts::list_older_texts;
use super::verdict::{list_conflicting_pairs, list_missing};

/// Tries each edited file in turn. Its version from before the edit is reconstructed from the
/// state.
pub fn output_filters_never_hide_a_new_conflict(case: &CaseRun) -> Violations {
    // Skip the case unless plain `check` reports an error or warning between two of its stacks.
    if case.verdict_without_plans().conflicting_pairs.is_empty() {
        return None;
    }
    let (fixture, mut attempts) = (case.write_without_plans(), Vec::new());
    let snapshot = fixture.snapshot();
    for (file, older) in list_older_texts(&snapshot) {
        attempts.extend(check_filters(case, &fixture, file, &older));
    }
    combine_attempts(attempts)
}

/// Treats `older` as the base revision of `file`, and lists the new conflicts that each filter
/// hides. Returns `None` if the edit to this file introduces none.
fn check_filters(case: &CaseRun, fixture: &Fixture, file: &ConfigFile, older: &str) -> Violations {
    let settings = Settings::default();
    let edited_paths = [PathBuf::from(&*file.path)];

    // Undo the edit just long enough to write a baseline.
    fs::write(&file.path, older).unwrap();
    let before = fixture.snapshot();
    let findings_before = checks::run(&before, &settings);
    let baseline = Baseline::new(&before, &findings_before);
    fs::write(&file.path, file.source().text()).unwrap();
    let new_conflicts =
        &case.verdict_without_plans().conflicting_pairs - &list_conflicting_pairs(&findings_before);
    if new_conflicts.is_empty() {
        return None;
    }

    let snapshot = fixture.snapshot();
    let all_findings = CheckRunner::new(&snapshot, &settings).into_vec();

    let mut not_in_baseline = all_findings.clone();
    baseline.remove_known(&snapshot, &mut not_in_baseline);

    let mut for_edited_path = all_findings;
    let selection = PathSelection::new(&snapshot, &edited_paths, &for_edited_path);
    for_edited_path.retain(|finding| selection.contains(finding));

    let base_version = FileVersion::Content(older.as_bytes().into());
    let new_since_base = review(fixture, &[(edited_paths[0].clone(), base_version)].into());

    let filters = [
        ("--since", new_since_base),
        ("the baseline", not_in_baseline),
        ("the path", for_edited_path),
    ];
    let missing = filters.map(|(filter, findings)| {
        let label = format!("for {}, {filter} hides", snapshot.relative(&file.path));
        list_missing(&label, &new_conflicts, &list_conflicting_pairs(&findings))
    });
    Some(missing.concat())
}
