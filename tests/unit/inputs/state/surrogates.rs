//! Tests that unpaired UTF-16 surrogate escapes in a state file are read as the replacement
//! character.

use gantrycd_inputs::state::read;
use indoc::formatdoc;

/// Returns the JSON of a state with `text`, unescaped, in an attribute that we keep (`arn`) and in
/// one that we skip (`other`).
fn state(text: &str) -> String {
    formatdoc! {r#"
        {{"version": 4, "resources": [{{"mode": "managed", "type": "aws_vpc", "name": "v",
            "instances": [{{"attributes": {{"other": "{text}", "arn": "{text}"}}}}]}}]}}"#}
}

#[test]
fn unpaired_utf16_surrogate_is_read_as_the_replacement_character() {
    // A lone high surrogate, a lone low one, a valid pair, and an escaped backslash before `ud800`.
    let state = read(state(r"\ud800 \uDC00 \ud83d\ude00 \\ud800").as_bytes()).unwrap();
    let arn = state.rows.unpack_all()[0].row.attributes.arn.as_deref();
    assert_eq!(arn, Some("\u{fffd} \u{fffd} \u{1f600} \\ud800"));
}

#[test]
fn invalid_json_escape_after_an_unpaired_surrogate_is_rejected() {
    assert!(read(state(r"\ud800 \x").as_bytes()).is_err());
}
