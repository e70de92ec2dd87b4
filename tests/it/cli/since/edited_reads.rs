//! Tests for consumers that read a key which is missing from an object-valued output. Stack `a`
//! declares the output `id` and has already applied it, and stack `b` reads it through remote
//! state.
//!
//! `new_findings` runs `check --since=HEAD`, and `findings` runs `check` with the given options.
//! Both list `SEVERITY CODE STACK`.

use super::*;

const MISSING_OUTPUT: [&str; 1] = ["warning missing-output b"];

/// Commits stack `a`, whose output is `{ DECLARED = 1 }`, and stack `b`, which reads `outputs.id`
/// followed by `read`, such as `.old`. In the state of `a`, the output is always `{ new = 1 }`.
fn with_keys(declared: &str, read: &str) -> Repository {
    let owner = format!(r#"output "id" {{ value = {{ {declared} = 1 }} }}"#);
    let reader = remote_state("a").replace("outputs.id", &format!("outputs.id{read}"));
    let repository = Repository::new(&[("a", &owner), ("b", &reader)]);
    let outputs = json!({ "id": { "value": { "new": 1 } } });
    let state =
        json!({ "version": 4, "serial": 1, "lineage": "a", "resources": [], "outputs": outputs });
    repository.write("a.tfstate", state.to_string());
    assert_eq!(repository.run("import-state a a.tfstate").code, Some(0));
    repository.remove("a.tfstate");
    repository
}

#[test]
fn renamed_output_key_is_reported_even_if_applied_before_the_merge() {
    let repository = with_keys("old", ".old");
    // The state already has the key `new`, as if this edit had been applied.
    repository.edit("a/main.tf", "old", "new");
    assert_eq!(repository.new_findings(), MISSING_OUTPUT);
    repository.edit("b/main.tf", ".old", ".new");
    assert_eq!(repository.new_findings(), NOTHING);
}

#[test]
fn misspelled_output_key_is_reported_only_for_the_change_that_adds_it() {
    let repository = with_keys("new", ".new");
    repository.edit("b/main.tf", ".new", ".nwe");
    assert_eq!(repository.new_findings(), MISSING_OUTPUT);
    repository.commit();
    // The typo is now in the base revision, so an unrelated edit isn't blamed for it.
    repository.write("a/bucket.tf", BUCKET);
    assert_eq!(repository.new_findings(), NOTHING);
}

#[test]
fn reading_an_output_key_named_by_a_variable_default_is_listed_as_not_checked() {
    let repository = with_keys("new", ".new");
    // A pipeline may override the default, so the typo isn't a finding. The JSON report lists the
    // access as not checked instead, with the reason `unknown-read`.
    repository.write("b/key.tf", r#"variable "key" { default = "nwe" }"#);
    repository.edit("b/main.tf", ".new", "[var.key]");
    let is_listed_as_not_checked =
        |command| repository.run(command).out.contains("\"unknown-read\"");
    assert!(is_listed_as_not_checked("check --format json --since HEAD"));
    assert!(!is_listed_as_not_checked("check --format json"));
}

#[test]
fn output_key_that_a_consumer_reads_comes_from_its_plan_file_instead_of_the_variable_default() {
    let repository = with_keys("new", "[var.key]");
    repository.write("b/key.tf", r#"variable "key" { default = "new" }"#);
    repository.edit("a/main.tf", "new", "other");
    assert_eq!(repository.findings(""), ["error breaks-reader a"]);
    // The plan shows that `b` really reads the renamed key, rather than the default `new`.
    let variables = json!({ "key": { "value": "other" } });
    let plan = json!({ "format_version": "1.2", "planned_values": {}, "resource_changes": [], "variables": variables });
    repository.write("b.plan", plan.to_string());
    assert_eq!(repository.findings("--plan=b=b.plan"), NOTHING);
}
