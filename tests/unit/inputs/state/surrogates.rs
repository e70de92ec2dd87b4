//! Tests that unpaired UTF-16 surrogate escapes in a state file are read as the replacement
//! character.

use gantrycd_inputs::state::read;
use indoc::formatdoc;

fn state(text: &str) -> String {
    formatdoc! {r#"
        {{"version": 4, "resources": [{{"mode": "managed", "type": "aws_vpc", "name": "v",
                    "instances": [{{"attributes": {{"other": "{text}", "arn": "{text}"}}}}]}}]}}"#}
}

#[test]
fn only_a_lone_half_is_replaced() {
    let state = read(state(r"\ud800 \uDC00 \ud83d\ude00 \\ud800").as_bytes()).unwrap();
    let arn = state.rows.unpack_all()[0].row.attributes.arn.as_deref();
    assert_eq!(arn, Some("\u{fffd} \u{fffd} \u{1f600} \\ud800"));
}

#[test]
fn other_errors_stay() {
    assert!(read(state(r"\ud800 \x").as_bytes()).is_err());
}
