use gantrycd_base::text::KeyHash;

use crate::state::read;

fn names(json: &str) -> Option<String> {
    Some(read(json.as_bytes()).unwrap().outputs?.join(" "))
}

#[test]
fn states_and_inventories_have_sorted_names() {
    for json in [
        r#"{"version": 4, "outputs": {"b": {"value": {"c": 1}}, "a": {"value": 2}}}"#,
        r#"{"format_version": "1.0", "values": {"outputs": {"b": {}, "\u0061": {}}}}"#,
        r#"{"version": 1, "resources": [], "outputs": ["b", "a", "b"]}"#,
    ] {
        assert_eq!(names(json).as_deref(), Some("a b"), "{json}");
    }
}

#[test]
fn a_state_without_the_key_has_no_outputs() {
    for json in [r#"{"version": 4}"#, r#"{"format_version": "1.0"}"#] {
        assert_eq!(names(json).as_deref(), Some(""), "{json}");
    }
}

#[test]
fn names_are_unknown_if_the_file_does_not_prove_them() {
    for json in [
        r#"{"version": 1, "resources": []}"#,
        r#"{"version": 1, "resources": [], "outputs": ["a", 7]}"#,
        r#"{"version": 4, "outputs": 7}"#,
        r#"{"format_version": "1.2", "prior_state": {"values": {"outputs": {"a": {}}}}}"#,
    ] {
        assert_eq!(names(json), None, "{json}");
    }
}

#[test]
fn the_hash_of_a_key_never_changes() {
    assert_eq!(KeyHash::new("name").to_string(), "a8ff84c12d48cfa6");
}
