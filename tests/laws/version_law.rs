//! Tests the `version` invariant: a provider's version doesn't decide whether an edit fails.
//!
//! Providers release weekly, so most users run a version that our tables have never seen. The test
//! locks all three clouds' providers at the versions that were probed for replacements, at the newest
//! releases that we know, and at a major version that doesn't exist yet.
//!
//! The invariant runs on each *case* (a test workspace with an unapplied edit, in
//! `tests/data/cases`), and returns that case's violations, or `None` if it doesn't apply.

use std::collections::BTreeSet;
use std::fs;
use std::sync::LazyLock;

use gantrycd_checks::Finding;
use serde_json::Value;

use crate::case::{in_repository, list_files};
use crate::case_run::CaseRun;
use crate::edit::{Edit, is_code};
use crate::law::{Violations, combine_attempts};
use crate::verdict::compare;

pub static FUTURE_LOCK_FILE: LazyLock<String> =
    LazyLock::new(|| write_lock(|_| "99.0.0".to_owned()));

/// The text of each lock file, with its name for failure messages.
static LOCK_FILES: LazyLock<[(&str, String); 3]> = LazyLock::new(|| {
    [
        ("probed", write_lock(|it| read_version(it, "replaces"))),
        ("newest", write_lock(|it| read_version(it, "tags"))),
        ("future", FUTURE_LOCK_FILE.clone()),
    ]
});

pub fn edit_gets_the_same_verdict_on_every_provider_version(case: &CaseRun) -> Violations {
    let mut attempts = Vec::new();
    for edit in Edit::with_and_without_states(case)? {
        let [(_, probed), others @ ..] = &*LOCK_FILES;
        let expected = review_with_lock(&edit, probed);
        for (name, lock) in others {
            let differences = compare(&expected, &review_with_lock(&edit, lock));
            let labeled = differences
                .iter()
                .map(|it| format!("the {name} version {it}"));
            attempts.push(labeled.collect());
        }
    }
    combine_attempts(attempts)
}

/// Describes the new findings, once every directory with code has `lock` in both revisions.
fn review_with_lock(edit: &Edit, lock: &str) -> BTreeSet<String> {
    let files = list_files(&edit.fixture.path(""));
    for path in files.iter().filter(|it| is_code(it)) {
        fs::write(path.with_file_name(".terraform.lock.hcl"), lock).unwrap();
    }
    edit.new_findings().iter().map(describe).collect()
}

fn describe(finding: &Finding) -> String {
    // On a version that the table doesn't cover, rejected tags are meant to be a note.
    let severity = (finding.code != "untaggable-type").then_some(finding.severity);
    let (stack, address) = (finding.stack_name(), &finding.address);
    format!("{} {severity:?} at {address:?} in {stack:?}", finding.code)
}

fn write_lock(version: impl Fn(&str) -> String) -> String {
    let providers = ["aws", "azurerm", "google"].map(|name| {
        let source = format!("registry.terraform.io/hashicorp/{name}");
        format!(
            "provider {source:?} {{\n  version = {:?}\n}}\n",
            version(name)
        )
    });
    providers.concat()
}

fn read_version(provider: &str, table: &str) -> String {
    let path = in_repository(&format!("src/identity/{provider}/{table}.json"));
    let table: Value = serde_json::from_slice(&fs::read(path).unwrap()).unwrap();
    table["version"].as_str().unwrap().to_owned()
}
