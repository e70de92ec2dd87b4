//! Helpers for the state and plan fuzz targets, which deliver an input in small reads or as UTF-16,
//! and check that error messages don't quote its values.

use std::io::{self, Read};

use super::pick_below;

const SECRET: &str = "7e3a91c5d04b";

/// A reader that returns only a few bytes at a time, as a pipe may.
pub struct SmallReads<'a> {
    rest: &'a [u8],
    size: u64,
}

impl<'a> SmallReads<'a> {
    pub fn new(input: &'a [u8]) -> Self {
        let size = 1 + pick_below(40, input) as u64;
        Self { rest: input, size }
    }
}

impl Read for SmallReads<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        (&mut self.rest).take(self.size).read(buffer)
    }
}

/// Encodes the input as UTF-16 with a byte order mark, as PowerShell does. Returns `None` if it
/// isn't UTF-8, or contains a NUL or a byte order mark.
pub fn as_utf16(input: &[u8]) -> Option<Vec<u8>> {
    let text = str::from_utf8(input).ok()?;
    let units = [0xfeff].into_iter().chain(text.encode_utf16());
    (!text.contains(['\0', '\u{feff}'])).then(|| units.flat_map(u16::to_le_bytes).collect())
}

/// Inserts a secret into each string value that follows a colon, and asserts that the error
/// returned by `find_error` doesn't contain it.
pub fn assert_error_quotes_nothing(input: &[u8], find_error: fn(&[u8]) -> Option<String>) {
    let mut marked = Vec::new();
    for part in input.split_inclusive(|byte| *byte == b'"') {
        marked.extend(part);
        // Leave version fields alone, or the rest of the file wouldn't be read.
        let is_version = |key: &[u8]| key.ends_with(b"version\"");
        let before = &marked[..marked.len() - part.len()];
        if part.trim_ascii_start().starts_with(b":") && !is_version(before) {
            marked.extend(SECRET.bytes());
        }
    }
    let error = find_error(&marked).unwrap_or_default();
    assert!(!error.contains(SECRET), "{error}");
}
