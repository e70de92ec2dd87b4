//! Tests for the `{directory}` and `{environment}` placeholders in the `backend_config` setting.
//! `{directory:N}` selects one segment of the stack's path, counting from 1 or backwards from -1,
//! and `{directory:N..M}` selects an inclusive range.

use gantrycd_inputs::internals::find_invalid_placeholder;
use gantrycd_inputs::settings::fill_placeholders;

#[test]
fn directory_placeholder_selects_path_segments_from_either_end() {
    for (text, expected) in [
        ("plain", Some("plain")),
        (
            "é/{directory}/{environment}.tfstate",
            Some("é/a/b/c/dev.tfstate"),
        ),
        ("{directory:1}-{directory:-1}", Some("a-c")),
        ("{directory:2..}", Some("b/c")),
        ("{directory:1..-2}", Some("a/b")),
        ("{directory:-2..3}", Some("b/c")),
        // The path `a/b/c` has no fourth segment from either end.
        ("{directory:4}", None),
        ("{directory:-4}", None),
        // A range can't run backwards.
        ("{directory:3..2}", None),
        ("{directory:3..1}", None),
    ] {
        let filled = fill_placeholders(text, "a/b/c", Some("dev"));
        assert_eq!(filled.as_deref(), expected, "{text}");
    }
    // A stack without an environment has no value for `{environment}`.
    assert_eq!(fill_placeholders("{environment}", "a", None), None);
}

#[test]
fn unknown_placeholders_and_unbalanced_braces_are_invalid() {
    for invalid in [
        "{dir}",
        "{}",
        // Segments are counted from 1, and a range needs a start.
        "{directory:0}",
        "{directory:..2}",
        // Unbalanced braces.
        "{directory",
        "}",
    ] {
        // The valid placeholder in front must not be the one reported.
        let text = format!("{{directory}}/{invalid}");
        assert_eq!(find_invalid_placeholder(&text), Some(invalid));
    }
}
