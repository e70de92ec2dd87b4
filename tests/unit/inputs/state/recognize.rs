//! Tests for distinguishing the output of `show -json` from other JSON files.

use gantrycd_inputs::internals::may_be_show_output;

#[test]
fn show_json_is_recognized_even_if_reordered_truncated_or_prefixed() {
    for text in [
        r#"{"format_version":"1.0"}"#,
        r#"{"applyable": tr"#,
        r#"{"checks": [], "configuration": {"provider_config": {"#,
        r#"{"values": {"outputs": {"a": {}}, "root_module": {"#,
        r#"{"action_invocations": [], "variables": {}, "format_version": "1.2"}"#,
        "hook: start\n{\"format_version\":",
        "12:00:00 STDOUT tofu: {\"format_version\":\"1.0\"}\n",
    ] {
        assert!(may_be_show_output(text.as_bytes()), "{text}");
    }
}

#[test]
fn other_json_is_not_mistaken_for_show_json() {
    for text in [
        "",
        "[1, 2]",
        r#"{"Version": "2012-10-17", "Statement": [${statements}]}"#,
        r#"{"values": [1], "configuration": {"size": 1}, "variables": {"#,
        r#"{"input": {"format_version": "1.0", "planned_values": {}}}"#,
        r#"{"a": 1, "b": 1, "c": 1, "d": 1, "e": 1, "format_version": "1.0"}"#,
    ] {
        assert!(!may_be_show_output(text.as_bytes()), "{text}");
    }
}
