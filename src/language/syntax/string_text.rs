//! Scans the literal text inside HCL quoted strings and heredocs. The parser, completion and the
//! splitter (which divides a file into top-level blocks) share these functions, so they agree on
//! where a string ends.
//!
//! Literal text also stops at an interpolation (`${ … }`) or a directive (`%{ … }`), but not at the
//! escaped forms `$${` and `%%{`.

use gantrycd_base::text::Span;
use memchr::{memchr, memchr3};

use super::header::word_at;

/// Builds a lookup table, indexed by byte value, that is `true` for each of `bytes`.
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

/// Scans a quoted string from byte `pos`, and returns the offset of whichever comes first: the
/// closing quote, a `${` or `%{`, or the end of the line.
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

/// Scans a heredoc line from byte `pos`, and returns the offset of whichever comes first: a `${` or
/// `%{`, or the end of the line.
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

/// If a heredoc opens at byte `pos`, returns the span of its marker (`EOT` in `<<-EOT`) and the
/// offset of its first content line.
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

/// If the line starting at byte `line` contains only `marker` and whitespace, and so closes the
/// heredoc, returns the offset just past the marker.
pub(super) fn heredoc_end(text: &[u8], line: usize, marker: &[u8]) -> Option<usize> {
    let length = memchr(b'\n', &text[line..]).unwrap_or(text.len() - line);
    let content = text[line..line + length].trim_ascii_end();
    (content.trim_ascii_start() == marker).then_some(line + content.len())
}
