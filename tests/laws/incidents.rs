//! Runs the `gantrycd-ls` binary on the *incidents* in `tests/data/cases/incidents`. Each
//! `KIND.txt` is a workspace in which one stack is about to break another, so `check` must fail.
//! The file ends with the expected findings. For example, this section requires an error or warning
//! under `live/search` that mentions `live/payments`:
//!
//! ```text
//! #- EXPECT
//! finding in live/search naming "live/payments"
//! ```
//!
//! `KIND-quiet.txt` is a harmless lookalike. Its `EXPECT` section contains just the word `quiet`,
//! and `check` must pass.

use std::path::Path;
use std::process::Command;

use gantrycd_support::incidents::{is_sampled, list_incidents, read_incident};
use gantrycd_support::paths;
use gantrycd_support::states::SECRET;
use libtest_mimic::Trial;
use serde_json::Value;

use super::case::elements;
use super::failures::catch_panic;

/// Creates one `incident::NAME` test per file. A plain `cargo test` only runs a sample of them, and
/// ignores the rest.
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
    let (exit_code, report) = run_check(workspace.root());
    if expectations.trim() == "quiet" {
        assert_eq!(exit_code, Some(0), "{report:#}");
        return;
    }
    assert_eq!(exit_code, Some(1), "{report:#}");
    // The edit leaves other stacks alone, but deletes something of its own that holds data.
    if expectations.trim() == "quiet apart from data-loss" {
        let failing = elements(&report["findings"]).filter(|it| it["severity"] != "information");
        let others: Vec<_> = failing.filter(|it| it["code"] != "data-loss").collect();
        assert!(others.is_empty(), "{others:#?}");
        return;
    }
    for expected in expectations.lines() {
        let is_found =
            elements(&report["findings"]).any(|finding| matches_expectation(finding, expected));
        assert!(is_found, "no {expected} in {report:#}");
    }
}

/// Runs `check`, and returns its exit code and JSON report. Also asserts that it neither panics nor
/// prints [`SECRET`], the placeholder for secrets in test states.
fn run_check(root: &Path) -> (Option<i32>, Value) {
    let output = Command::new(paths::binary())
        .args(["check", "--format", "json"])
        .current_dir(root)
        .env("GANTRYCD_LS_NO_CACHE", "1")
        .output()
        .unwrap();
    for stream in [&output.stdout, &output.stderr] {
        let text = str::from_utf8(stream).unwrap();
        assert!(
            !text.contains(SECRET),
            "the output contains a secret from the state"
        );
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
    // Every other piece is between quotes.
    let mut quoted_texts = quoted.split('"').skip(1).step_by(2);
    let reported = format!("{} {}", finding["message"], finding["related"]);
    matches!(finding["severity"].as_str(), Some("error" | "warning"))
        && (directory == "." || Path::new(finding["path"].as_str().unwrap()).starts_with(directory))
        && quoted_texts.all(|text| reported.contains(text))
}
