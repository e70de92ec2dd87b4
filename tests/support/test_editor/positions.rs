//! Converts paths and byte offsets to and from LSP URIs, positions and ranges.

use std::path::Path;

use serde_json::{Value, json};

/// The URI of a path, which must not contain characters that need escaping.
pub fn uri(path: &Path) -> String {
    format!("file://{}", path.display())
}

/// Converts a URI to a path relative to `root`. A URI outside `root` is returned unchanged.
pub(super) fn relative_path(root: &Path, file_uri: &Value) -> String {
    let full_uri = file_uri.as_str().unwrap();
    // Joining an empty path adds a trailing slash.
    let relative = full_uri.strip_prefix(&uri(&root.join("")));
    relative.unwrap_or(full_uri).to_owned()
}

/// Builds an LSP range from zero-based lines and characters.
pub fn range([line, character, end_line, end_character]: [u32; 4]) -> Value {
    json!({
        "start": { "line": line, "character": character },
        "end": { "line": end_line, "character": end_character },
    })
}

/// Formats an LSP range as `line:character-line:character`.
pub fn format_range(range: &Value) -> String {
    let at = |it: &Value| format!("{}:{}", it["line"], it["character"]);
    format!("{}-{}", at(&range["start"]), at(&range["end"]))
}

/// The unit in which a position counts characters.
#[derive(Clone, Copy)]
pub(super) enum Encoding {
    Utf8,
    Utf16,
}

impl Encoding {
    /// Returns how many code units `letter` takes up.
    fn width(self, letter: char) -> usize {
        match self {
            Self::Utf8 => letter.len_utf8(),
            Self::Utf16 => letter.len_utf16(),
        }
    }

    /// Converts a byte offset to a line and character.
    pub(super) fn find_position(self, text: &str, byte: usize) -> (u32, u32) {
        let before = &text[..byte];
        let line = before.matches('\n').count();
        let start = before.rfind('\n').map_or(0, |it| it + 1);
        let character: usize = before[start..].chars().map(|it| self.width(it)).sum();
        (line as u32, character as u32)
    }

    /// Converts an LSP position to a byte offset. If the text has no such position, returns the
    /// nearest offset as the error.
    pub(super) fn find_byte(self, text: &str, position: &Value) -> Result<usize, usize> {
        let start = match position["line"].as_u64().unwrap() as usize {
            0 => 0,
            line => text.match_indices('\n').nth(line - 1).ok_or(text.len())?.0 + 1,
        };
        let end = text[start..].find('\n').map_or(text.len(), |it| start + it);
        let mut remaining = position["character"].as_u64().unwrap() as usize;
        for (at, letter) in text[start..end].char_indices() {
            if remaining == 0 {
                return Ok(start + at);
            }
            // This fails if the position is in the middle of a character.
            remaining = remaining
                .checked_sub(self.width(letter))
                .ok_or(start + at)?;
        }
        if remaining == 0 { Ok(end) } else { Err(end) }
    }
}
