//! Finds the keys that enclose the cursor in a YAML file, so that completion knows what to offer.
//! For example, with the cursor after `a: [{ b: `, the path is `a`, `-` (a list item), `b`.
//!
//! Half-typed YAML often doesn't parse, so this scans the text before the cursor line by line,
//! tracking indentation and brackets, instead of using the syntax tree.

use std::sync::LazyLock;

use regex::Regex;

/// Matches a comment, a key with its colon, a quoted string, a bracket or comma, or any other word.
/// Group 1 captures the key's name.
static TOKEN: LazyLock<Regex> = LazyLock::new(|| {
    let key = r#"["']?([[:word:]-]+)["']?:(?: |$)"#;
    Regex::new(&format!(
        r#"#.*|{key}|"(?:\\.|[^"])*"|'[^']*'|[\[\]{{}},]|[^ \[\]{{}},]+"#
    ))
    .unwrap()
});

/// Represents a list item in [`KeyPath::keys`].
pub const LIST_ITEM: &str = "-";

/// The path from the top level of a YAML file to the cursor.
#[derive(PartialEq, Eq, Debug)]
pub struct KeyPath<'a> {
    /// The keys that enclose the cursor, outermost first, with [`LIST_ITEM`] for each list.
    pub keys: Vec<&'a str>,
    /// Whether the cursor is where the last key's value belongs, rather than where a new key can
    /// start.
    pub is_value: bool,
}

/// Returns the key path at the end of `text`, which is a YAML file up to the cursor. Returns `None`
/// inside a comment or block scalar, or after a value.
pub fn yaml_key_path(text: &str) -> Option<KeyPath<'_>> {
    let mut scanner = KeyScanner::default();
    let (lines, last) = text.rsplit_once('\n').unwrap_or(("", text));
    let has_content = |line: &&str| !matches!(line.trim_start().chars().next(), None | Some('#'));
    for line in lines.lines().filter(has_content) {
        scanner.read_line(line);
    }
    let is_value = scanner.read_line(last)?;
    let keys = scanner.keys.into_iter().map(|(_, key)| key).collect();
    Some(KeyPath { keys, is_value })
}

#[derive(Default)]
struct KeyScanner<'a> {
    /// The currently open keys and list items, each with its column.
    keys: Vec<(usize, &'a str)>,
    /// For each open bracket, the lengths that `keys` is truncated to at its closing bracket and at
    /// a comma.
    brackets: Vec<[usize; 2]>,
    /// Lines indented beyond this column continue a multi-line scalar, and are skipped.
    text_column: Option<usize>,
}

impl<'a> KeyScanner<'a> {
    /// Scans one line and reports what can follow it: `Some(true)` for a value, `Some(false)` for a
    /// key and `None` for neither.
    fn read_line(&mut self, line: &'a str) -> Option<bool> {
        let indent = line.len() - line.trim_start().len();
        self.text_column.take_if(|column| indent <= *column);
        if self.text_column.is_some() {
            return None;
        }
        if self.brackets.is_empty() {
            // A list's dashes may be in the same column as its key.
            let column = indent + usize::from(line[indent..].starts_with('-'));
            self.keys.retain(|(key_column, _)| *key_column < column);
        }
        let mut is_value = Some(false);
        for found in TOKEN.captures_iter(line) {
            let token = found.get(0)?;
            let depth = self.keys.len();
            is_value = Some(found.get(1).is_some());
            match (found.get(1), token.as_str()) {
                (Some(key), _) => self.keys.push((token.start(), key.as_str())),
                (_, "-") => self.keys.push((token.end(), LIST_ITEM)),
                (_, "{") => self.brackets.push([depth, depth]),
                (_, "[") => {
                    self.keys.push((token.end(), LIST_ITEM));
                    self.brackets.push([depth, depth + 1]);
                }
                (_, ",") => self.keys.truncate(self.brackets.last()?[1]),
                (_, "]" | "}") => {
                    self.keys.truncate(self.brackets.pop()?[0]);
                    is_value = None;
                }
                (_, word) if self.brackets.is_empty() && !word.starts_with(['#', '&']) => {
                    self.text_column = self.keys.last().map(|(column, _)| *column);
                    return None;
                }
                _ => is_value = None,
            }
        }
        is_value
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn indentation_and_brackets_give_the_path() {
        for (text, expected) in [
            ("", Some("")),
            ("a: ", Some("a:")),
            ("a:\n  b: 1\n\n# c:\n  ", Some("a")),
            ("a:\n- b: 1\n- c: 2\n  ", Some("a.-")),
            ("a:\r\n  - b: [1, 2]\r\n    'c': ", Some("a.-.c:")),
            ("a: [{ b: 'x, ]' },\n  { c: 1, ", Some("a.-")),
            (
                "a:\n  run: |\n    if [ x: {\n  b: ${{ x\n  c: ",
                Some("a.c:"),
            ),
            ("a: |\n  b: ", None),
            ("a: 1 ", None),
            ("# a: ", None),
        ] {
            let describe =
                |path: KeyPath| path.keys.join(".") + if path.is_value { ":" } else { "" };
            assert_eq!(
                yaml_key_path(text).map(describe).as_deref(),
                expected,
                "{text}"
            );
        }
    }
}
