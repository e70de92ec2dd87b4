//! Tests for the heuristic that tells state and plans from other JSON files.
//! It stops at the first characteristic key, so it only needs the start of a file.

use gantrycd_inputs::internals::may_be_state;

#[test]
fn state_is_recognized_even_if_reordered_truncated_or_prefixed() {
    for text in [
        r#"{"format_version":"1.0"}"#,
        // The output of `state pull`.
        r#"{"version": 4, "terraform_version": "1.9.0", "serial": 3, "lineage": "#,
        // Files that are cut off after a characteristic key.
        r#"{"applyable": tr"#,
        r#"{"checks": [], "configuration": {"provider_config": {"#,
        r#"{"values": {"outputs": {"a": {}}, "root_module": {"#,
        // A later Terraform version may put a new key first.
        r#"{"action_invocations": [], "variables": {}, "format_version": "1.2"}"#,
        // Output from a wrapper such as Terragrunt, on an earlier line or on the same one.
        "hook: start\n{\"format_version\":",
        "12:00:00 STDOUT tofu: {\"format_version\":\"1.0\"}\n",
    ] {
        assert!(may_be_state(text.as_bytes()), "{text}");
    }
}

#[test]
fn other_json_is_not_mistaken_for_state() {
    for text in [
        "",
        "[1, 2]",
        r#"{"version": 2, "lineage": ["orders", "invoices"]}"#,
        // An IAM policy template.
        r#"{"Version": "2012-10-17", "Statement": [${statements}]}"#,
        // Familiar top-level keys, but without the content that Terraform writes.
        r#"{"values": [1], "configuration": {"size": 1}, "variables": {"#,
        // A plan nested inside another document.
        r#"{"input": {"format_version": "1.0", "planned_values": {}}}"#,
        // The search gives up after more than four unknown keys.
        r#"{"a": 1, "b": 1, "c": 1, "d": 1, "e": 1, "format_version": "1.0"}"#,
    ] {
        assert!(!may_be_state(text.as_bytes()), "{text}");
    }
}
