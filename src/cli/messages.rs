//! Prints messages to standard error. Names in them are escaped. Write errors are ignored.

use std::fmt::Display;
use std::io::Write as _;

use gantrycd_base::text::escape_control_characters;
use gantrycd_views::report::{OutputSyntax, escape_output};

/// Starts each further line of an error.
const CONTINUATION: &str = "\n  ";

/// Prints a message on one line.
pub(super) fn print_message(message: impl Display) {
    print_rendered(&(escape_control_characters(&message.to_string()) + "\n"));
}

/// Prints the error that ends a command. Each line after the first must be indented. Any other line
/// break counts as part of a name.
pub(super) fn print_error(error: &str) {
    let lines: Vec<_> = error
        .split(CONTINUATION)
        .map(escape_control_characters)
        .collect();
    print_rendered(&format!("error: {}\n", lines.join(CONTINUATION)));
}

/// Prints rendered lines. Names in them must have no control characters. Only a terminal gets colours.
pub(super) fn print_rendered(text: &str) {
    _ = anstream::stderr().write_all(escape_output(text, OutputSyntax::Text).as_bytes());
}
