//! Finds the keys around a cursor in YAML, for completion. Only reads the text before the cursor,
//! because text that is being typed has no syntax tree.

use std::sync::LazyLock;

use regex::Regex;

/// A comment, a key with its colon, a quoted text, a bracket or comma, or another word.
static TOKEN: LazyLock<Regex> = LazyLock::new(|| {
    let key = r#"["']?([[:word:]-]+)["']?:(?: |$)"#;
    Regex::new(&format!(
        r#"#.*|{key}|"(?:\\.|[^"])*"|'[^']*'|[\[\]{{}},]|[^ \[\]{{}},]+"#
    ))
    .unwrap()
});

/// Stands for an item of a list in [`KeyPath::keys`].
pub const LIST_ITEM: &str = "-";

/// The way from the top level of a file to a cursor.
#[derive(PartialEq, Eq, Debug)]
pub struct KeyPath<'a> {
    /// The keys and lists around the cursor, outermost first.
    pub keys: Vec<&'a str>,
    /// Whether the cursor is at the value of the last key. Otherwise a key can follow.
    pub is_value: bool,
}

/// The path to the end of a YAML text. `None` within comments and block texts, and behind a value.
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
    /// The open keys and lists, each with its column.
    keys: Vec<(usize, &'a str)>,
    /// For each open bracket: the number of keys before it, and the number at each of its items.
    brackets: Vec<[usize; 2]>,
    /// Lines that are indented more than this continue a text.
    text_column: Option<usize>,
}

impl<'a> KeyScanner<'a> {
    /// Returns whether a value or a key can follow. `None` if neither can.
    fn read_line(&mut self, line: &'a str) -> Option<bool> {
        let indent = line.len() - line.trim_start().len();
        self.text_column.take_if(|column| indent <= *column);
        if self.text_column.is_some() {
            return None;
        }
        if self.brackets.is_empty() {
            // a dash may be in the column of its key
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
