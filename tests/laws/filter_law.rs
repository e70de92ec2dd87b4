//! Tests the `filter` invariant: narrowing down the output of `check` never hides a breaking change
//! (a *harm*) that an edit introduces. For example, deleting a topic that another stack reads must
//! still fail with `--since`, with a baseline written before the edit, and when only the edited
//! file is passed to `check`.
//!
//! The test reverts one file at a time, and uses the result as the base revision if that removes a
//! breaking change.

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
use super::law::{Violations, join};
use super::older_texts::list_older_texts;
use super::verdict::{list_harms, list_missing};

/// Treats `older` as the base revision of `file`, and lists the new breaking changes that each
/// filter hides. Returns `None` if the edit to this file introduces none.
fn check_filters(case: &CaseRun, fixture: &Fixture, file: &ConfigFile, older: &str) -> Violations {
    let (settings, paths) = (Settings::default(), [PathBuf::from(&*file.path)]);
    fs::write(&file.path, older).unwrap();
    let before = fixture.snapshot();
    let known = checks::run(&before, &settings);
    let baseline = Baseline::new(&before, &known);
    fs::write(&file.path, file.source().text()).unwrap();
    let added = &case.predict().harms - &list_harms(&known);
    if added.is_empty() {
        return None;
    }

    let snapshot = fixture.snapshot();
    let mut unknown = CheckRunner::new(&snapshot, &settings).into_vec();
    let mut selected = unknown.clone();
    baseline.remove_known(&snapshot, &mut unknown);
    let selection = PathSelection::new(&snapshot, &paths, &selected);
    selected.retain(|finding| selection.contains(finding));
    let version = FileVersion::Content(older.as_bytes().into());
    let new = review(fixture, &[(paths[0].clone(), version)].into());
    let filters = [
        ("--since", new),
        ("the baseline", unknown),
        ("the path", selected),
    ];
    let missing = filters.map(|(filter, findings)| {
        let label = format!("for {}, {filter} hides", snapshot.relative(&file.path));
        list_missing(&label, &added, &list_harms(&findings))
    });
    Some(missing.concat())
}

pub fn the_harm_of_an_edit_fails_since_a_baseline_and_the_edited_path(
    case: &CaseRun,
) -> Violations {
    if case.predict().harms.is_empty() {
        return None;
    }
    let (fixture, mut trials) = (case.write_without_plans(), Vec::new());
    let snapshot = fixture.snapshot();
    for (file, older) in list_older_texts(&snapshot) {
        trials.extend(check_filters(case, &fixture, file, &older));
    }
    join(trials)
}
