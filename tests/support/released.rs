//! Reads the files in `tests/released`, which released versions wrote, for the compatibility tests.
//!
//! Each release has a directory named after its commit, with files such as the output of its
//! commands and the state that it cached. It only has its own copy of a file if the format or
//! interface changed, and otherwise inherits the file from the previous release.

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;

use serde_json::{Value, json};

use super::example::Example;
use super::paths;
use super::terraform::write_files;

/// The commit of each release, from oldest to newest.
const RELEASES: [Release; 12] = [
    Release("e04a8bb"),
    Release("344ec98"),
    Release("1aa028a"),
    Release("8bb9138"),
    Release("5e8e99f"),
    Release("8ba7de5"),
    Release("16be018"),
    Release("7d8fcae"),
    Release("c967cdc"),
    Release("14e508f"),
    Release("f473071"),
    Release("015e30b"),
];

/// A released version, identified by its commit.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Release(pub &'static str);

impl Release {
    /// Lists the releases worth testing for `paths`: those that have or inherit all of them, and
    /// changed at least one. Testing a release that changed none would only repeat an earlier one.
    pub fn that_changed(paths: &[&str]) -> Vec<Self> {
        let mut releases = RELEASES.to_vec();
        releases.retain(|release| {
            paths.iter().all(|path| !release.copies(path).is_empty())
                && paths.iter().any(|path| release.own_copy(path).exists())
        });
        assert!(!releases.is_empty(), "no release has {paths:?}");
        releases
    }

    /// Returns the location of this release's version of a file.
    pub fn file(self, path: &str) -> PathBuf {
        let newest = self.copies(path).pop();
        newest.unwrap_or_else(|| panic!("{self:?} has no {path}"))
    }

    pub fn read(self, path: &str) -> String {
        fs::read_to_string(self.file(path)).unwrap()
    }

    pub fn read_json(self, path: &str) -> Value {
        self.read(path).parse().unwrap()
    }

    /// Copies this release's version of the directory `path` to the workspace's `.gantrycd`. Older
    /// copies are written first, so that newer files replace them.
    pub fn restore_cache(self, path: &str, workspace: &Example) {
        for directory in self.copies(path) {
            Example::copy_of(&directory).copy_to(&workspace.path(".gantrycd"));
        }
    }

    /// Copies the workspace `tests/released/mixed`, with the files that this release cached for it.
    ///
    /// Stacks `a` and `b` both manage an S3 bucket, a Pub/Sub topic and a log group. `b` has
    /// deleted the block of the log group, which sets `skip_destroy`.
    pub fn mixed_workspace(self) -> Example {
        let workspace = Example::copy_of(&released("mixed"));
        self.restore_cache("stored", &workspace);
        workspace
    }

    /// Asserts that `output` has every field of the JSON that this release wrote to `path`.
    #[track_caller]
    pub fn assert_has_fields(self, output: &Value, path: &str) {
        let [mut old_fields, mut new_fields] = [const { BTreeSet::new() }; 2];
        collect_fields(&self.read_json(path), "", &mut old_fields);
        collect_fields(output, "", &mut new_fields);
        let mut lost_fields = &old_fields - &new_fields;
        // The fields inside `fixes` are exempt, because a finding that used to offer a fix may no
        // longer have enough evidence for it.
        lost_fields.retain(|field| !field.contains(".fixes."));
        assert_eq!(lost_fields, BTreeSet::new(), "{self:?} {path}");
    }

    /// Asserts that `report` has the same findings as the report that this release wrote to `path`,
    /// and that none of its JSON fields has been lost.
    #[track_caller]
    pub fn assert_same_findings(self, report: &Value, path: &str) {
        let (new, old) = (
            summarize_findings(report),
            summarize_findings(&self.read_json(path)),
        );
        let (lost, added) = (Vec::from_iter(&old - &new), Vec::from_iter(&new - &old));
        assert!(new == old, "{self:?} lost: {lost:#?}, added: {added:#?}");
        self.assert_has_fields(report, path);
    }

    /// Returns where this release's own copy of `path` would be. It may not exist.
    fn own_copy(self, path: &str) -> PathBuf {
        released(self.0).join(path)
    }

    /// Lists the copies of `path` in this release and earlier ones, from oldest to newest.
    fn copies(self, path: &str) -> Vec<PathBuf> {
        let position = RELEASES.iter().position(|it| *it == self).unwrap();
        let copies = RELEASES[..=position].iter().map(|it| it.own_copy(path));
        copies.filter(|copy| copy.exists()).collect()
    }
}

/// Returns the location of a path in `tests/released`.
pub fn released(path: &str) -> PathBuf {
    paths::repository().join("tests/released").join(path)
}

/// Writes one of the repositories in `tests/released/organization` (`shop`, `platform` or `types`)
/// into `workspace`, and returns the paths of its files.
pub fn write_repository(workspace: &Example, name: &str) -> Vec<PathBuf> {
    let files = fs::read_to_string(released(&format!("organization/{name}.txt"))).unwrap();
    write_files(workspace.root(), &files)
}

/// Collects the path of every field in `value`, such as `.findings.code`, ignoring list indices.
fn collect_fields(value: &Value, path: &str, fields: &mut BTreeSet<String>) {
    fields.insert(path.to_owned());
    for item in value.as_array().into_iter().flatten() {
        collect_fields(item, path, fields);
    }
    for (key, value) in value.as_object().into_iter().flatten() {
        collect_fields(value, &format!("{path}.{key}"), fields);
    }
}

/// Summarizes each finding in a report, leaving out its messages, whose wording may change.
fn summarize_findings(report: &Value) -> BTreeSet<String> {
    let summarize = |finding: &Value| {
        let own = ["severity", "code", "harm", "stack", "address"].map(|key| &finding[key]);
        // `elsewhere` lists the resources in other repositories that the finding involves.
        let others = finding["elsewhere"].as_array().into_iter().flatten();
        let others = others.map(|other| ["repository", "stack", "address"].map(|key| &other[key]));
        json!([own, Vec::from_iter(others)]).to_string()
    };
    let findings = report["findings"].as_array().unwrap();
    findings.iter().map(summarize).collect()
}
