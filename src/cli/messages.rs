//! Prints notes, warnings and errors to standard error.
//!
//! Messages contain names from the user's files, so they are escaped to keep a name from
//! controlling the terminal or injecting a command into a CI log. Errors while writing are ignored.

use std::fmt::Display;
use std::io::Write as _;

use gantrycd_base::text::escape_control_characters;
use gantrycd_views::report::{OutputSyntax, escape_output};

/// The prefix of an intentional continuation line in an error message.
const CONTINUATION: &str = "\n  ";

/// Prints `message` as a single line, escaping any control characters.
pub(super) fn print_message(message: impl Display) {
    print_rendered(&(escape_control_characters(&message.to_string()) + "\n"));
}

/// Prints `error` with an `error:` prefix. Continuation lines must be indented by two spaces,
/// because any other line break is assumed to be part of a name and is escaped.
pub(super) fn print_error(error: &str) {
    let lines: Vec<_> = error
        .split(CONTINUATION)
        .map(escape_control_characters)
        .collect();
    print_rendered(&format!("error: {}\n", lines.join(CONTINUATION)));
}

/// Prints preformatted text, which may span lines and contain colors. The caller must have escaped
/// control characters in any names. Colors are stripped unless standard error supports them.
pub(super) fn print_rendered(text: &str) {
    _ = anstream::stderr().write_all(escape_output(text, OutputSyntax::Text).as_bytes());
}
