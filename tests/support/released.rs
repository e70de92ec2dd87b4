//! Helpers for testing compatibility with the files in `tests/released`, which were written by
//! released versions.

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;

use serde_json::{Value, json};

use super::example::Example;
use super::paths;
use super::terraform::write_files;

/// The releases that have results for the repositories in `organization`.
pub const RELEASES_WITH_INDEX: [&str; 7] = [
    "1aa028a", "8bb9138", "5e8e99f", "8ba7de5", "16be018", "7d8fcae", "c967cdc",
];

/// The releases that also have their codes, fingerprints, modules and the answers of their server.
pub const RELEASES_WITH_SERVER: [&str; 6] = [
    "8bb9138", "5e8e99f", "8ba7de5", "16be018", "7d8fcae", "c967cdc",
];

/// The releases that also have consent files, and the commands and settings of their editor plugins.
pub const RELEASES_WITH_EDITORS: [&str; 3] = ["16be018", "7d8fcae", "c967cdc"];

pub fn released(path: &str) -> PathBuf {
    paths::repository().join("tests/released").join(path)
}

/// Writes the stacks of `shop`, `platform` or `types`, and returns the paths of their files.
pub fn write_repository(workspace: &Example, name: &str) -> Vec<PathBuf> {
    let files = fs::read_to_string(released(&format!("organization/{name}.txt"))).unwrap();
    write_files(workspace.root(), &files)
}

/// `a` and `b` share a bucket, a topic of Google and a log group with `skip_destroy`. `b` has deleted
/// the block of the log group.
pub fn stored_by(release: &str) -> Example {
    let workspace = Example::copy_of(&released("mixed"));
    Example::copy_of(&released(&format!("{release}/stored"))).copy_to(&workspace.path(".gantrycd"));
    workspace
}

pub fn read_json(path: &str) -> Value {
    serde_json::from_slice(&fs::read(released(path)).unwrap()).unwrap()
}

fn collect_fields(value: &Value, path: &str, fields: &mut BTreeSet<String>) {
    fields.insert(path.to_owned());
    for item in value.as_array().into_iter().flatten() {
        collect_fields(item, path, fields);
    }
    for (key, value) in value.as_object().into_iter().flatten() {
        collect_fields(value, &format!("{path}.{key}"), fields);
    }
}

/// Asserts that today's JSON has each field of a recorded output.
#[track_caller]
pub fn assert_has_fields(output: &Value, recorded: &str) {
    let [mut old_fields, mut new_fields] = [const { BTreeSet::new() }; 2];
    collect_fields(&read_json(recorded), "", &mut old_fields);
    collect_fields(output, "", &mut new_fields);
    // A fix exists only for proven harm.
    old_fields.retain(|field| !new_fields.contains(field) && !field.contains(".fixes."));
    assert_eq!(old_fields, BTreeSet::new(), "{recorded}");
}

/// The findings of a report without their sentences.
fn findings(report: &Value) -> BTreeSet<String> {
    let summarize = |finding: &Value| {
        let own = ["severity", "code", "harm", "stack", "address"].map(|key| &finding[key]);
        let others = finding["elsewhere"].as_array().into_iter().flatten();
        let others = others.map(|other| ["repository", "stack", "address"].map(|key| &other[key]));
        json!([own, Vec::from_iter(others)]).to_string()
    };
    let findings = report["findings"].as_array().unwrap();
    findings.iter().map(summarize).collect()
}

/// Asserts that today's `check` reports the findings of a recorded one, with all their fields.
#[track_caller]
pub fn assert_same_findings(report: &Value, recorded: &str) {
    let (new, old) = (findings(report), findings(&read_json(recorded)));
    let (lost, added) = (Vec::from_iter(&old - &new), Vec::from_iter(&new - &old));
    assert!(new == old, "lost: {lost:#?}, added: {added:#?}");
    assert_has_fields(report, recorded);
}
