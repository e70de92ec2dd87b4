//! Tests the binary against `tests/data/cases/incidents`. Each `KIND.txt` is a workspace in which
//! one stack is about to break another, so `check` must fail with the findings under `#- EXPECT`.
//! `KIND-quiet.txt` is a harmless lookalike, which expects `quiet` and must pass.

use std::path::Path;
use std::process::Command;

use gantrycd_support::incidents::{is_sampled, list_incidents, read_incident};
use gantrycd_support::paths;
use gantrycd_support::states::SECRET;
use libtest_mimic::Trial;
use serde_json::Value;

use super::case::elements;
use super::failures::catch_panic;

/// Creates one `incident::NAME` test per file. Those outside the default sample are ignored.
pub fn list_trials() -> Vec<Trial> {
    let mut trials = Vec::new();
    for file in list_incidents() {
        let name = format!("incident::{}", file.trim_end_matches(".txt"));
        let is_ignored = !is_sampled(&file);
        let run = move || Ok(catch_panic(|| assert_incident(&file))?);
        trials.push(Trial::test(name, run).with_ignored_flag(is_ignored));
    }
    trials
}

fn assert_incident(file: &str) {
    let (workspace, expectations) = read_incident(file);
    let (code, report) = run_check(workspace.root());
    if expectations.trim() == "quiet" {
        assert_eq!(code, Some(0), "{report:#}");
        return;
    }
    assert_eq!(code, Some(1), "{report:#}");
    for expected in expectations.lines() {
        let is_found =
            elements(&report["findings"]).any(|finding| matches_expectation(finding, expected));
        assert!(is_found, "no {expected} in {report:#}");
    }
}

/// Runs `check`, and returns its exit code and JSON report. Also asserts that it neither panics nor
/// prints a secret from the state.
fn run_check(root: &Path) -> (Option<i32>, Value) {
    let output = Command::new(paths::binary())
        .args(["check", "--format", "json"])
        .current_dir(root)
        .env("GANTRYCD_LS_NO_CACHE", "1")
        .output()
        .unwrap();
    for stream in [&output.stdout, &output.stderr] {
        let text = str::from_utf8(stream).unwrap();
        assert!(!text.contains(SECRET), "a secret of a state");
        assert!(!text.contains("panicked"), "{text}");
    }
    let report = serde_json::from_slice(&output.stdout)
        .unwrap_or_else(|error| panic!("{error}: {output:?}"));
    (output.status.code(), report)
}

/// Whether `finding` is an error or warning that matches an expectation of the form
/// `finding in DIRECTORY naming "TEXT"`. Each quoted text must appear in the message or the related
/// locations, and the directory `.` matches any path.
fn matches_expectation(finding: &Value, expected: &str) -> bool {
    let expected = expected.strip_prefix("finding in ").unwrap();
    let (directory, quoted) = expected.split_once(" naming ").unwrap();
    let mut names = quoted.split('"').skip(1).step_by(2);
    let texts = format!("{} {}", finding["message"], finding["related"]);
    matches!(finding["severity"].as_str(), Some("error" | "warning"))
        && (directory == "." || Path::new(finding["path"].as_str().unwrap()).starts_with(directory))
        && names.all(|name| texts.contains(name))
}
