//! Escapes our output so that it can't control the terminal or CI pipeline that displays it.
//!
//! GitHub Actions treats a line as a command if it starts with `::`, even after spaces, or contains
//! `##[…]` anywhere. Azure Pipelines does the same for `##vso[…]`. Even quoted source code or JSON
//! can therefore contain a command. Escaping a single character is enough to neutralize it.

use std::fmt::Write as _;

use gantrycd_base::text::is_control_character;
use memchr::{memchr, memmem, memrchr};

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
    let bytes = output.as_bytes();
    let mut escaped = String::with_capacity(output.len());
    let mut copied = 0;
    for position in find_suspects(output) {
        if position >= copied {
            let start = memrchr(b'\n', &bytes[..position]).map_or(0, |at| at + 1);
            let end = memchr(b'\n', &bytes[position..]).map_or(bytes.len(), |at| position + at);
            escaped.push_str(&output[copied..start]);
            escape_line(&output[start..end], syntax, &mut escaped);
            copied = end;
        }
    }
    escaped + &output[copied..]
}

/// Returns the sorted byte offsets that might need escaping, so that most lines can be copied
/// without a closer look.
fn find_suspects(text: &str) -> Vec<usize> {
    const RUN: usize = 64;
    let bytes = text.as_bytes();
    let starts_line = |at: &usize| {
        let before = text[..*at].trim_end_matches(' ');
        before.is_empty() || before.ends_with('\n')
    };
    let colons = memmem::find_iter(bytes, "::").filter(starts_line);
    let mut suspects: Vec<_> = colons.chain(memmem::find_iter(bytes, "##")).collect();
    let is_plain = |byte: u8| matches!(byte, b'\n' | b' '..=b'~');
    for (run, start) in bytes.chunks(RUN).zip((0..).step_by(RUN)) {
        // Unlike `all`, `fold` has no early exit, which lets the compiler vectorize the check.
        if !run.iter().fold(true, |all, byte| all & is_plain(*byte)) {
            suspects.extend((start..start + run.len()).filter(|at| !is_plain(bytes[*at])));
        }
    }
    suspects.sort_unstable();
    suspects
}

fn escape_line(line: &str, syntax: OutputSyntax, escaped: &mut String) {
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
}
