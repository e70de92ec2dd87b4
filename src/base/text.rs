//! Source text and positions within it, plus string helpers for messages.
//!
//! A [`Source`] holds the decoded contents of a file. Internally, we refer to parts of it by
//! [`Span`], a byte range. Editors and reports need a line and character instead, so `Source`
//! converts between offsets and [`Position`]s in whichever [`Encoding`] the client uses.

mod change;
mod file_encoding;
mod key_hash;
mod lists;
mod names;
pub mod nearest;
pub mod secrets;
mod shell;
mod split;

use std::borrow::Cow;
use std::hash::{Hash, Hasher};
use std::sync::{Arc, LazyLock, OnceLock};

use line_index::{LineCol, LineIndex, TextSize, WideEncoding, WideLineCol};
use regex::{Captures, Regex};
use serde::{Deserialize, Serialize};

pub use change::TextChange;
pub use file_encoding::{FileEncoding, to_utf8, with_unix_line_ends};
pub use key_hash::KeyHash;
pub use lists::{
    MAX_NAMES, count_noun, join_briefly, join_first, join_names, join_with, with_article,
};
pub use names::{
    HIDDEN_STACK, describe_counted_stacks, describe_resource, describe_root_stack, describe_stack,
    describe_stacks, describe_stacks_up_to, qualify_stack, quote, quote_briefly, stack_label,
};
pub use shell::shell_word;
pub use split::split_words;

/// A half-open range of **byte** offsets in a string.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Span {
    /// The offset of the first byte.
    pub start: u32,
    /// The offset just past the last byte.
    pub end: u32,
}

impl Span {
    pub fn new(start: usize, end: usize) -> Self {
        debug_assert!(start <= end);
        Self {
            start: start as u32,
            end: end as u32,
        }
    }

    /// Creates an empty span at byte `offset`.
    pub fn empty_at(offset: usize) -> Self {
        Self::new(offset, offset)
    }

    /// Returns the span moved forward by `by` bytes.
    pub fn shifted(self, by: u32) -> Self {
        Self {
            start: self.start + by,
            end: self.end + by,
        }
    }

    /// Converts the span to a range for slicing.
    pub fn range(self) -> std::ops::Range<usize> {
        self.start as usize..self.end as usize
    }

    /// Returns the length in bytes.
    pub fn len(self) -> usize {
        (self.end - self.start) as usize
    }

    pub fn is_empty(self) -> bool {
        self.start == self.end
    }

    /// Whether a cursor at byte `offset` is inside the span or at either end. The end is included
    /// because a cursor sits between characters.
    pub fn touches(self, offset: u32) -> bool {
        self.start <= offset && offset <= self.end
    }

    /// Whether `other` lies entirely within this span.
    pub fn contains(self, other: Span) -> bool {
        self.start <= other.start && other.end <= self.end
    }
}

impl From<std::ops::Range<u32>> for Span {
    fn from(bytes: std::ops::Range<u32>) -> Self {
        Self {
            start: bytes.start,
            end: bytes.end,
        }
    }
}

impl std::fmt::Debug for Span {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}..{}", self.start, self.end)
    }
}

/// The unit in which an LSP client measures columns.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Encoding {
    /// Bytes.
    Utf8,
    /// UTF-16 code units, which are the default in LSP.
    #[default]
    Utf16,
    /// Unicode scalar values.
    Utf32,
}

impl Encoding {
    fn wide_encoding(self) -> Option<WideEncoding> {
        match self {
            Encoding::Utf8 => None,
            Encoding::Utf16 => Some(WideEncoding::Utf16),
            Encoding::Utf32 => Some(WideEncoding::Utf32),
        }
    }
}

/// A zero-based line and column.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub struct Position {
    /// The line number. Lines end with `\n` or `\r\n`.
    pub line: u32,
    /// The column, measured in the units of an [`Encoding`].
    pub character: u32,
}

/// The placeholder for each byte that isn't valid UTF-8. Unlike U+FFFD, it is one byte long, so
/// offsets still match the file.
pub(crate) const REPLACEMENT: char = '\u{1a}';

/// Why a file cannot be read as text.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum DecodeError {
    /// The file is UTF-16, which Terraform doesn't support.
    #[error("the file is UTF-16; save it as UTF-8")]
    Utf16,
    /// The file is larger than 4 GiB, the most that a [`Span`] can address.
    #[error("the file is larger than 4 GiB")]
    TooLong,
}

/// The immutable contents of a source file, which are cheap to clone. The line index is built on
/// first use, because most files never need one.
#[derive(Clone, Debug)]
pub struct Source {
    inner: Arc<Inner>,
}

#[derive(Debug)]
struct Inner {
    text: Box<str>,
    line_index: OnceLock<Box<LineIndex>>,
    /// The file's original encoding. Any byte order mark has been removed from `text`.
    file_encoding: FileEncoding,
    /// The offsets at which invalid UTF-8 bytes were replaced with [`REPLACEMENT`].
    invalid_offsets: Box<[u32]>,
}

impl Hash for Source {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        let inner = &self.inner;
        (&inner.text, inner.file_encoding, &inner.invalid_offsets).hash(hasher);
    }
}

impl Source {
    /// Creates a source from a string. A leading byte order mark is stripped, but remembered in the
    /// file encoding.
    pub fn new(text: &str) -> Self {
        match text.strip_prefix('\u{feff}') {
            Some(text) => Self::from_parts(text, FileEncoding::MarkedUtf8, Vec::new()),
            None => Self::from_parts(text, FileEncoding::Utf8, Vec::new()),
        }
    }

    /// Decodes a file that Terraform reads as well. Invalid UTF-8 bytes are replaced with
    /// [`REPLACEMENT`] instead of rejected, because Terraform allows them in comments.
    ///
    /// # Errors
    /// Fails if the file is UTF-16 or larger than 4 GiB.
    pub fn from_bytes(bytes: &[u8]) -> Result<Self, DecodeError> {
        if FileEncoding::detect(bytes).is_utf16() {
            return Err(DecodeError::Utf16);
        }
        Self::from_any_encoding(bytes)
    }

    /// Like [`Self::from_bytes`], but also accepts UTF-16.
    pub fn from_any_encoding(bytes: &[u8]) -> Result<Self, DecodeError> {
        let encoding = FileEncoding::detect(bytes);
        let bytes = encoding.decode(bytes);
        if u32::try_from(bytes.len()).is_err() {
            return Err(DecodeError::TooLong);
        }
        if let Ok(text) = std::str::from_utf8(&bytes) {
            return Ok(Self::from_parts(text, encoding, Vec::new()));
        }
        let mut text = String::with_capacity(bytes.len());
        let mut invalid_offsets = Vec::new();
        for chunk in bytes.utf8_chunks() {
            text.push_str(chunk.valid());
            for _ in chunk.invalid() {
                invalid_offsets.push(text.len() as u32);
                text.push(REPLACEMENT);
            }
        }
        Ok(Self::from_parts(&text, encoding, invalid_offsets))
    }

    fn from_parts(text: &str, file_encoding: FileEncoding, invalid_offsets: Vec<u32>) -> Self {
        Self {
            inner: Arc::new(Inner {
                text: text.into(),
                line_index: OnceLock::new(),
                file_encoding,
                invalid_offsets: invalid_offsets.into(),
            }),
        }
    }

    /// Whether both sources have the same text, encoding and invalid byte offsets.
    pub fn is_same(&self, other: &Self) -> bool {
        let a = &self.inner;
        let b = &other.inner;
        Arc::ptr_eq(a, b)
            || a.text == b.text
                && a.file_encoding == b.file_encoding
                && a.invalid_offsets == b.invalid_offsets
    }

    /// Whether `saved` matches this text, ignoring the byte order mark and line endings, which
    /// editors may change when saving.
    pub fn is_saved_as(&self, saved: &str) -> bool {
        let saved = saved.trim_start_matches('\u{feff}');
        saved.lines().eq(self.text().lines())
    }

    fn line_index(&self) -> &LineIndex {
        let build = || Box::new(LineIndex::new(&self.inner.text));
        self.inner.line_index.get_or_init(build)
    }

    /// Returns the text, without a byte order mark.
    pub fn text(&self) -> &str {
        &self.inner.text
    }

    /// Returns the text within `span`, or an empty string if the span is out of bounds or splits a
    /// character.
    pub fn slice(&self, span: impl Into<Span>) -> &str {
        let span = span.into();
        self.inner.text.get(span.range()).unwrap_or_default()
    }

    /// Whether the file starts with a UTF-8 byte order mark.
    pub fn has_bom(&self) -> bool {
        self.inner.file_encoding == FileEncoding::MarkedUtf8
    }

    pub fn file_encoding(&self) -> FileEncoding {
        self.inner.file_encoding
    }

    /// Returns the offsets of the bytes that weren't valid UTF-8.
    pub fn invalid_offsets(&self) -> &[u32] {
        &self.inner.invalid_offsets
    }

    /// Converts a byte offset to a line and column. Offsets past the end of the text are clamped.
    pub fn position(&self, offset: u32, encoding: Encoding) -> Position {
        let offset = self.inner.text.floor_char_boundary(offset as usize);
        let narrow = self.line_index().line_col(TextSize::new(offset as u32));
        let character = encoding
            .wide_encoding()
            .and_then(|wide| self.line_index().to_wide(wide, narrow))
            .map_or(narrow.col, |wide| wide.col);
        Position {
            line: narrow.line,
            character,
        }
    }

    /// Converts a line and column to a byte offset. An out-of-range position is clamped to the end
    /// of its line or of the text, and a position inside a character is rounded down to that
    /// character's start.
    pub fn offset(&self, position: Position, encoding: Encoding) -> u32 {
        let text = &self.inner.text;
        let Some(range) = self.line_index().line(position.line) else {
            return text.len() as u32;
        };
        let start = u32::from(range.start()) as usize;
        let line = &text[start..u32::from(range.end()) as usize];
        let line = line.lines().next().unwrap_or_default();
        let column = match encoding.wide_encoding() {
            None => position.character,
            Some(wide) => {
                let at = WideLineCol {
                    line: position.line,
                    col: position.character,
                };
                self.line_index()
                    .to_utf8(wide, at)
                    .map_or(position.character, |LineCol { col, .. }| col)
            }
        };
        (start + line.floor_char_boundary(column as usize)) as u32
    }

    /// Whether the zero-based `line` exists.
    pub fn has_line(&self, line: u32) -> bool {
        self.line_index().line(line).is_some()
    }

    /// Returns the number of lines. Empty text has one line.
    pub fn line_count(&self) -> u32 {
        self.inner.text.bytes().filter(|b| *b == b'\n').count() as u32 + 1
    }

    /// Returns the offset at which the line containing byte `offset` starts.
    pub fn line_start(&self, offset: u32) -> u32 {
        let before = &self.inner.text.as_bytes()[..(offset as usize).min(self.inner.text.len())];
        memchr::memrchr(b'\n', before).map_or(0, |at| at as u32 + 1)
    }

    /// Truncates `span` to its first line.
    pub fn first_line(&self, span: Span) -> Span {
        let line = self.slice(span).lines().next().unwrap_or_default();
        (span.start..span.start + line.len() as u32).into()
    }

    /// Returns the file's line ending, judging by its first line.
    pub fn line_ending(&self) -> &'static str {
        let text = self.inner.text.as_bytes();
        match memchr::memchr(b'\n', text) {
            Some(at) if at > 0 && text[at - 1] == b'\r' => "\r\n",
            _ => "\n",
        }
    }
}

/// Escapes control characters and bidirectional formatting characters, so that untrusted text can't
/// manipulate a terminal or mislead its reader.
pub fn escape_control_characters(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for c in text.chars() {
        if is_control_character(c) {
            escaped.extend(c.escape_default());
        } else {
            escaped.push(c);
        }
    }
    escaped
}

/// Whether [`escape_control_characters`] would escape `c`.
pub fn is_control_character(c: char) -> bool {
    c.is_control() || matches!(c, '\u{202A}'..='\u{202E}' | '\u{2066}'..='\u{2069}')
}

/// Blanks out the `#` comments in YAML or a shell script, so that searches skip them while byte
/// offsets stay the same.
pub fn without_hash_comments(text: &str) -> Cow<'_, str> {
    static QUOTED_OR_COMMENT: LazyLock<Regex> = LazyLock::new(|| {
        let pattern = r#"(?m)"(?:[^"\\\n]|\\.)*"|'[^'\n]*'|(?:^|[ \t])#[^\r\n]*"#;
        Regex::new(pattern).expect("the pattern is valid")
    });
    QUOTED_OR_COMMENT.replace_all(text, |found: &Captures| match &found[0] {
        quoted if quoted.starts_with(['"', '\'']) => quoted.to_owned(),
        comment => " ".repeat(comment.len()),
    })
}

/// Appends a period, unless the text already ends with a period or question mark.
pub fn end_sentence(mut text: String) -> String {
    if !text.ends_with(['.', '?']) {
        text.push('.');
    }
    text
}

/// Truncates `text` to `length` characters, appending `…` if anything was removed.
pub fn shorten(text: &str, length: usize) -> String {
    match text.char_indices().nth(length) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.to_owned(),
    }
}

/// Shortens `text` to at most `length` characters by replacing its middle with `…`, for names that
/// can differ at either end.
pub fn elide_middle(text: &str, length: usize) -> String {
    let count = text.chars().count();
    if count <= length {
        return text.to_owned();
    }
    let kept = length.saturating_sub(1) / 2;
    let start = text.chars().take(kept);
    let end = text.chars().skip(count - kept);
    start.chain(['…']).chain(end).collect()
}

/// Converts the first character to uppercase if it is an ASCII letter.
pub fn capitalize(phrase: &str) -> String {
    let mut letters = phrase.chars();
    let first = letters.next().map(|it| it.to_ascii_uppercase());
    first.into_iter().chain(letters).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn control_characters_are_escaped() {
        let shown = escape_control_characters("a\u{1b}[31mb\u{202E}c\u{2066}d\n é日");
        assert_eq!(shown, r"a\u{1b}[31mb\u{202e}c\u{2066}d\n é日");
    }

    #[test]
    fn a_hash_starts_a_comment_only_outside_of_words_and_quotes() {
        let code = "echo ${#a} 'b # c' \"d \\\" # e\" it's";
        let text = format!("# é\r\n{code} # f");
        assert_eq!(without_hash_comments(&text), format!("    \r\n{code}    "));
    }

    #[test]
    fn positions_count_in_the_units_of_the_client() {
        let source = Source::new("a = \"é😀x\"\r\nb\n");
        let x = source.text().find('x').unwrap() as u32;
        for (encoding, character) in [
            (Encoding::Utf8, 11),
            (Encoding::Utf16, 8),
            (Encoding::Utf32, 7),
        ] {
            let position = source.position(x, encoding);
            assert_eq!(position, Position { line: 0, character });
            assert_eq!(source.offset(position, encoding), x);
        }
    }

    #[test]
    fn positions_outside_of_the_text_are_clamped() {
        let source = Source::new("ab\r\ncd");
        let at = |line, character| source.offset(Position { line, character }, Encoding::Utf16);
        assert_eq!(at(0, 99), 2, "before the carriage return");
        assert_eq!(at(1, 99), 6);
        assert_eq!(at(9, 0), 6);
        assert_eq!(source.position(99, Encoding::Utf16).line, 1);
        let surrogates = Source::new("😀");
        let inside = Position {
            line: 0,
            character: 1,
        };
        assert_eq!(surrogates.offset(inside, Encoding::Utf16), 0);
        assert_eq!(
            surrogates.position(2, Encoding::Utf16),
            Position::default(),
            "an offset within a character is that character's start"
        );
    }

    #[test]
    fn a_byte_order_mark_is_not_part_of_the_text() {
        let source = Source::from_bytes(b"\xef\xbb\xbfa").unwrap();
        assert!(source.has_bom());
        assert_eq!(source.position(0, Encoding::Utf16), Position::default());
        assert_eq!(source.text(), "a");
    }

    #[test]
    fn invalid_bytes_do_not_move_other_text() {
        let source = Source::from_bytes(b"# caf\xe9\nx = 1").unwrap();
        assert_eq!(source.text(), "# caf\u{1a}\nx = 1");
        assert_eq!(source.invalid_offsets(), [5]);
        assert_eq!(
            Source::from_bytes(b"\xff\xfea\0").unwrap_err(),
            DecodeError::Utf16
        );
    }
}
