//! Tests that our output can't be mistaken for a CI logging command, such as `::error::` in GitHub
//! Actions or `##vso[...]` in Azure Pipelines.

use gantrycd_views::report::OutputSyntax::*;
use gantrycd_views::report::escape_output;

#[test]
fn ci_commands_are_escaped_in_the_syntax_of_each_output_format() {
    // A line is a command if it starts with `::`, even after whitespace such as a no-break space,
    // or if it contains `##[` or `##vso[`. U+009B starts a terminal control sequence.
    let output = "::a::\n \u{a0}::b ##[c] ###vso[d]\u{9b}";
    // The escapes are for a leading colon, an opening bracket and a control character.
    for (syntax, escapes) in [
        (Text, [r"\u{3a}", r"\u{5b}", r"\u{9b}"]),
        // This format consists of our own GitHub commands, so a leading `::` must survive.
        (Annotations, [":", r"\u{5b}", r"\u{9b}"]),
        (Json, [r"\u003a", r"\u005b", r"\u009b"]),
        (Xml, ["&#58;", "&#91;", "&#155;"]),
    ] {
        let [colon, bracket, control] = escapes;
        let expected =
            format!("{colon}:a::\n \u{a0}{colon}:b ##{bracket}c] ###vso{bracket}d]{control}");
        assert_eq!(escape_output(output, syntax), expected);
    }
}

#[test]
fn text_that_only_resembles_a_ci_command_is_unchanged() {
    // `::` isn't at the start of a line, and no `[` belongs to a `##` word. Tabs and ANSI color
    // codes are allowed.
    let output = "arn:aws:s3:::a ::b\n: c #[d] ## e[0]\t\u{1b}[1m\n";
    assert_eq!(escape_output(output, Text), output);
}
