//! Tests that `missing-output` is reported exactly for the references that are certain to fail a
//! real plan.
//!
//! In `outputs.txt`, stack `app` refers to missing outputs of stack `net` in many ways. Each
//! reference uses a unique output name, whose prefix states the expected result:
//!
//! - `fails_…` fails the plan, and must be reported: `local.net["fails_index"]`.
//! - `passes_…` doesn't fail the plan, and must not be reported: `try(local.net.passes_try, 1)`.
//! - `unproven_…` fails the plan, but isn't reported, because that depends on an output's value:
//!   `local.net.no ? … : local.net.unproven_unknown` only fails because the output `no` is false.

use std::collections::BTreeSet;

use gantrycd_checks as checks;
use gantrycd_inputs::settings::Settings;
use gantrycd_support::programs::{Tool, with_each_tool};
use gantrycd_support::terraform::write_files;
use serde_json::Value as Json;

use crate::tools::terraform::analyze;

const STACKS: &str = include_str!("outputs.txt");

/// Returns the words in `text` that start with one of `prefixes`, in lowercase.
fn words_with_prefix(text: &str, prefixes: &[&str]) -> BTreeSet<String> {
    text.to_lowercase()
        .split(|character: char| !character.is_alphabetic() && character != '_')
        .filter(|word| prefixes.iter().any(|prefix| word.starts_with(prefix)))
        .map(str::to_owned)
        .collect()
}

/// Returns the output name that an error's source `snippet` highlights, or else the one elsewhere
/// on its line.
fn failing_name(snippet: &Json) -> String {
    let line = snippet["code"].as_str().unwrap();
    let [start, end] = ["highlight_start_offset", "highlight_end_offset"]
        .map(|key| snippet[key].as_u64().unwrap() as usize);
    let mut texts = [&line[start..end], line].into_iter();
    texts
        .find_map(|text| words_with_prefix(text, &["fails_", "passes_", "unproven_"]).pop_first())
        .expect(line)
}

/// Applies stack `net`, and returns the names of the references that fail the plan for stack `app`.
fn plan_errors(tool: Tool) -> BTreeSet<String> {
    let directory = tempfile::tempdir().unwrap();
    write_files(directory.path(), STACKS);
    let [net, app] = ["net", "app"].map(|stack| directory.path().join(stack));
    tool.run(&net, &["init"], &[]);
    tool.run(&net, &["apply", "-auto-approve"], &[]);
    tool.run(&app, &["init"], &[]);
    let log = tool.command(&app).args(["plan", "-json"]).output().unwrap();
    String::from_utf8(log.stdout)
        .unwrap()
        .lines()
        .filter_map(|line| serde_json::from_str::<Json>(line).ok())
        .filter(|message| message["diagnostic"]["severity"] == "error")
        .map(|message| failing_name(&message["diagnostic"]["snippet"]))
        .collect()
}

/// Validates the prefixes in `outputs.txt`, which the next test relies on.
#[test]
#[ignore = "needs OpenTofu and Terraform"]
fn real_plan_fails_on_exactly_the_output_references_that_the_fixture_expects_to_fail() {
    with_each_tool(|tool| {
        assert_eq!(
            plan_errors(tool),
            words_with_prefix(STACKS, &["fails_", "unproven_"])
        );
    });
}

#[test]
fn missing_output_is_reported_only_for_references_certain_to_fail() {
    let directory = tempfile::tempdir().unwrap();
    write_files(directory.path(), STACKS);
    let findings = checks::run(&analyze(directory.path(), "app"), &Settings::default());
    // Extract the name from each title: "Stack `net` has no output named `NAME`".
    let reported = findings.iter().map(|finding| {
        let name = finding
            .text
            .title
            .replace("Stack `net` has no output named `", "");
        name.trim_end_matches('`').to_owned()
    });
    assert_eq!(
        BTreeSet::from_iter(reported),
        words_with_prefix(STACKS, &["fails_"])
    );
}
