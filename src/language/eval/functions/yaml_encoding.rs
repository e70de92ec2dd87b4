//! Terraform's `yamlencode` function.
//!
//! Resource names can include a hash of the encoded YAML, so our output must match Terraform's and
//! OpenTofu's byte for byte, including line wrapping. For the rare formatting cases that we don't
//! reproduce, the result is unknown.

use super::*;

/// Terraform and OpenTofu wrap a quoted string at the first space after this column.
const LINE_WIDTH: usize = 80;

/// The longest key that we support. Longer keys are written in a different YAML syntax.
const MAX_KEY_LENGTH: usize = 128;

pub(super) const FUNCTIONS: &[Function] =
    &[fixed("yamlencode", &[NULLABLE], TEXT, |evaluator, args| {
        let mut writer = YamlWriter {
            evaluator,
            text: String::new(),
            column: 0,
        };
        if writer.write_value(&args[0], 0).is_none() {
            return Ok(evaluator.unsupported());
        }
        writer.start_line(0);
        if matches!(
            args[0].data,
            ValueData::Null(_) | ValueData::Bool(_) | ValueData::Number(_)
        ) {
            writer.push("...\n");
        }
        Ok(Value::text(&writer.text))
    })];

/// Builds the output of `yamlencode`. Its methods return `None` for an unknown value, a string that
/// needs unsupported formatting, or output that exceeds the length limit.
struct YamlWriter<'a> {
    evaluator: &'a Evaluator<'a>,
    text: String,
    column: usize,
}

impl YamlWriter<'_> {
    fn push(&mut self, text: &str) {
        self.text += text;
        self.column = if text.ends_with('\n') {
            0
        } else {
            self.column + text.chars().count()
        };
    }

    /// Moves to column `indent`, starting a new line unless the current one contains nothing but
    /// list dashes so far.
    fn start_line(&mut self, indent: usize) -> Option<()> {
        if self.column > indent {
            self.push("\n");
        }
        self.push(&" ".repeat(indent - self.column));
        self.evaluator.allows_text(self.text.len()).then_some(())
    }

    fn write_value(&mut self, value: &Value, indent: usize) -> Option<()> {
        if !value.is_known() {
            return None;
        }
        if value.children().next().is_none() {
            return self.write_scalar(value, indent.max(2));
        }
        for element in value.elements() {
            self.start_line(indent)?;
            self.push("-");
            self.write_value(element, indent + 2)?;
        }
        for entry in value.entries() {
            if entry.key.len() > MAX_KEY_LENGTH {
                return None;
            }
            self.start_line(indent)?;
            self.write_quoted(&entry.key, None)?;
            self.push(":");
            // A list isn't indented: its dashes line up with the key.
            let step = if entry.value.elements().is_empty() {
                2
            } else {
                0
            };
            self.write_value(&entry.value, indent + step)?;
        }
        Some(())
    }

    fn write_scalar(&mut self, value: &Value, indent: usize) -> Option<()> {
        if self.column > 0 {
            self.push(" ");
        }
        match value.as_text() {
            Some(text) if text.contains('\n') => self.write_lines(text, indent)?,
            Some(text) => self.write_quoted(text, Some(indent))?,
            None => self.push(&json::encode(value)?),
        }
        Some(())
    }

    /// Writes a double-quoted string, wrapping long lines at the given indentation. If `indent` is
    /// `None`, the string stays on one line.
    fn write_quoted(&mut self, text: &str, indent: Option<usize>) -> Option<()> {
        self.push("\"");
        for (at, character) in text.char_indices() {
            let before = &text[..at];
            let after = &text[at + character.len_utf8()..];
            match (character, indent) {
                (' ', Some(indent))
                    if self.column > LINE_WIDTH
                        && at > 0
                        && !after.is_empty()
                        && !before.ends_with(' ') =>
                {
                    self.start_line(indent)?;
                    if after.starts_with(' ') {
                        self.push("\\");
                    }
                }
                ('"' | '\\' | '\t' | '\r', _) => self.push(&character.escape_default().to_string()),
                _ if is_printable(character) => self.push(character.encode_utf8(&mut [0; 4])),
                _ => return None,
            }
        }
        self.push("\"");
        Some(())
    }

    fn write_lines(&mut self, text: &str, indent: usize) -> Option<()> {
        let is_plain = |line: &str| !line.ends_with(' ') && line.chars().all(is_printable);
        if text.starts_with([' ', '\n'])
            || text.ends_with("\n\n")
            || !text.split('\n').all(is_plain)
        {
            return None;
        }
        self.push(if text.ends_with('\n') { "|\n" } else { "|-\n" });
        for line in text.split_inclusive('\n') {
            if line != "\n" {
                self.start_line(indent)?;
            }
            self.push(line);
        }
        Some(())
    }
}

fn is_printable(character: char) -> bool {
    matches!(character, ' '..='~' | '\u{a1}'..='\u{2027}' | '\u{2030}'..='\u{d7ff}')
}
