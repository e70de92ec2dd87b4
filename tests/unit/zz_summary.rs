//! Lists the tests that `cargo test` skipped, because they are slow or lack a tool.
//!
//! Cargo runs the packages and their test programs in alphabetical order, so this one comes last.

use gantrycd_support::tools;

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::Write as _;

/// A line has at most this many names of features.
const MAX_NAMES: usize = 2;

/// One line for each need, from pairs of a feature and its needs.
fn summarize(skipped: &[(String, String)]) -> String {
    let mut by_need = BTreeMap::<&str, BTreeSet<&str>>::new();
    for (feature, needs) in skipped {
        for need in needs.split(", ") {
            by_need.entry(need).or_default().insert(feature);
        }
    }
    let mut text = String::new();
    for (need, features) in by_need {
        let names = Vec::from_iter(features.iter().copied().take(MAX_NAMES)).join(", ");
        text += &match features.len().saturating_sub(MAX_NAMES) {
            0 => format!("  {need}: {names}\n"),
            more => format!("  {need}: {names} and {more} more\n"),
        };
    }
    text
}

#[test]
fn each_need_has_one_line() {
    let skipped = [("c", "tmux"), ("b", "jq, tmux"), ("a", "tmux")];
    let skipped = skipped.map(|(feature, needs)| (feature.into(), needs.into()));
    assert_eq!(summarize(&skipped), "  jq: b\n  tmux: a, b and 1 more\n");
}

#[test]
fn list_skipped_tests() {
    let Ok(files) = fs::read_dir(tools::skipped_tests()) else {
        return;
    };
    let mut skipped = Vec::new();
    for file in files.map(Result::unwrap) {
        let feature = file.file_name().into_string().unwrap();
        skipped.push((feature, fs::read_to_string(file.path()).unwrap()));
    }
    if !skipped.is_empty() {
        let title = "Skipped tests, by what they need (`.ci/run` provides all of it on Debian):";
        // unlike `println!`, this is visible although the test passes
        write!(std::io::stdout(), "\n{title}\n\n{}\n", summarize(&skipped)).unwrap();
    }
}
