//! Finds where the text of a quoted string or a heredoc stops. The splitter, the parser and
//! completion all use these functions.
//!
//! Both may hold templates, `${ … }` and `%{ … }`. `$${` and `%%{` are escapes for the marks
//! themselves.

use gantrycd_base::text::Span;
use memchr::{memchr, memchr3};

use super::header::word_at;

/// For each byte, whether it is one of `bytes`.
pub(super) const fn byte_set(bytes: &[u8]) -> [bool; 256] {
    let mut set = [false; 256];
    let mut index = 0;
    while index < bytes.len() {
        set[bytes[index] as usize] = true;
        index += 1;
    }
    set
}

const SPECIAL_IN_STRING: [bool; 256] = byte_set(b"\"\\$%\r\n");

/// Reads the text of a quoted string from byte `pos` on. Returns the place of its closing quote or
/// of the next template. If neither comes before the end of the line, returns that.
pub(super) fn find_string_stop(text: &[u8], mut pos: usize) -> usize {
    let is_special = |byte: &u8| SPECIAL_IN_STRING[*byte as usize];
    while let Some(length) = text[pos..].iter().position(is_special) {
        pos += length;
        match text[pos..] {
            [b'"' | b'\r' | b'\n', ..] | [b'$' | b'%', b'{', ..] => return pos,
            [b'\\', b'\r' | b'\n', ..] => return pos + 1,
            [b'\\', _, ..] => pos += 2,
            [mark, second, b'{', ..] if mark == second => pos += 3,
            _ => pos += 1,
        }
    }
    text.len()
}

/// Reads a line of a heredoc from byte `pos` on. Returns the place of its next template or, if that
/// comes first, of its end.
pub(super) fn find_heredoc_stop(text: &[u8], mut pos: usize) -> usize {
    while let Some(length) = memchr3(b'\n', b'$', b'%', &text[pos..]) {
        pos += length;
        match text[pos..] {
            [b'\n', ..] | [_, b'{', ..] => return pos,
            [mark, second, b'{', ..] if mark == second => pos += 3,
            _ => pos += 1,
        }
    }
    text.len()
}

/// If a heredoc starts at byte `pos`: its marker, and the start of its first line.
pub(super) fn heredoc_start(text: &[u8], pos: usize) -> Option<(Span, usize)> {
    let rest = text[pos..].strip_prefix(b"<<")?;
    let dash = usize::from(rest.first() == Some(&b'-'));
    let marker = word_at(text, pos + 2 + dash)?;
    let end = marker.range().end;
    match text[end..] {
        [b'\n', ..] => Some((marker, end + 1)),
        [b'\r', b'\n', ..] => Some((marker, end + 2)),
        _ => None,
    }
}

/// If the line that starts at byte `line` holds only the end marker of a heredoc: the end of that
/// marker.
pub(super) fn heredoc_end(text: &[u8], line: usize, marker: &[u8]) -> Option<usize> {
    let length = memchr(b'\n', &text[line..]).unwrap_or(text.len() - line);
    let content = text[line..line + length].trim_ascii_end();
    (content.trim_ascii_start() == marker).then_some(line + content.len())
}
