//! Escapes our output so that it can't control the terminal or CI pipeline that displays it.
//!
//! GitHub Actions treats a line as a command if it starts with `::`, even after spaces, or contains
//! `##[…]` anywhere. Azure Pipelines does the same for `##vso[…]`. Even quoted source code or JSON
//! can therefore contain a command. Escaping a single character is enough to neutralize it.

use std::fmt::Write as _;
use std::sync::LazyLock;

use gantrycd_base::text::is_control_character;
use regex::{Captures, Regex};

/// Matches a line that might need escaping, so that most lines can be copied without a closer look.
static SUSPECT_LINE: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"(?m)^(?: *::|.*(?:##|[^\n -~])).*").unwrap());

/// The format of the output, which determines how a character is escaped.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum OutputSyntax {
    /// Human-readable text. ANSI escape codes are left intact to allow colors, so the caller must
    /// escape control characters in any names it includes.
    Text,
    /// Our own GitHub Actions commands, one per line, whose leading `::` is preserved.
    Annotations,
    /// JSON, or HCL and YAML strings. Parsing the output restores the original text.
    Json,
    /// XML, HTML or Graphviz strings. Parsing the output restores the original text.
    Xml,
}

/// Escapes pipeline commands and control characters, except for newlines, tabs and the ANSI escape
/// character.
pub fn escape_output(output: &str, syntax: OutputSyntax) -> String {
    let escaped = SUSPECT_LINE.replace_all(output, |line: &Captures| escape_line(&line[0], syntax));
    escaped.into_owned()
}

fn escape_line(line: &str, syntax: OutputSyntax) -> String {
    let mut escaped = String::with_capacity(line.len());
    let mut is_line_start = true;
    for (at, letter) in line.char_indices() {
        let needs_escape = match letter {
            ':' if syntax == OutputSyntax::Annotations => false,
            ':' => is_line_start && line[at..].starts_with("::"),
            '[' => line[..at]
                .trim_end_matches(|it: char| it.is_ascii_alphabetic())
                .ends_with("##"),
            '\n' | '\t' | '\u{1b}' => false,
            _ => is_control_character(letter),
        };
        is_line_start &= letter.is_whitespace();
        let number = u32::from(letter);
        match syntax {
            _ if !needs_escape => escaped.push(letter),
            OutputSyntax::Json => _ = write!(escaped, "\\u{number:04x}"),
            OutputSyntax::Xml => _ = write!(escaped, "&#{number};"),
            OutputSyntax::Text | OutputSyntax::Annotations => {
                escaped.extend(letter.escape_unicode());
            }
        }
    }
    escaped
}
