//! Helpers for the state and plan fuzz targets. They deliver an input in small reads or as UTF-16,
//! and check that error messages don't quote the input's values, which may be secrets.

use std::io::{self, Read};

use super::pick_below;

/// An arbitrary string that stands in for a password.
const SECRET: &str = "7e3a91c5d04b";

/// A reader that returns only a few bytes at a time, as a pipe may.
pub struct SmallReads<'a> {
    rest: &'a [u8],
    read_size: u64,
}

impl<'a> SmallReads<'a> {
    /// Derives a read size of 1 to 40 bytes from the input, so that a failure is reproducible.
    pub fn new(input: &'a [u8]) -> Self {
        let read_size = 1 + pick_below(40, input) as u64;
        Self {
            rest: input,
            read_size,
        }
    }
}

impl Read for SmallReads<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        (&mut self.rest).take(self.read_size).read(buffer)
    }
}

/// Encodes the input as UTF-16 with a byte order mark, as PowerShell does. Returns `None` if it
/// isn't UTF-8, or if a NUL or a byte order mark in it could make its encoding ambiguous.
pub fn as_utf16(input: &[u8]) -> Option<Vec<u8>> {
    let text = str::from_utf8(input).ok()?;
    let units = [0xfeff].into_iter().chain(text.encode_utf16());
    (!text.contains(['\0', '\u{feff}'])).then(|| units.flat_map(u16::to_le_bytes).collect())
}

/// Inserts a secret into each string value that follows a colon, and asserts that the error
/// returned by `find_error` doesn't contain it.
pub fn assert_error_quotes_nothing(input: &[u8], find_error: fn(&[u8]) -> Option<String>) {
    let mut with_secrets: Vec<u8> = Vec::new();
    // Each part ends with a quote, so in `"key": "value"` the part `: "` opens the value.
    for part in input.split_inclusive(|byte| *byte == b'"') {
        let opens_value = part.trim_ascii_start().starts_with(b":");
        // Leave version fields alone, or the rest of the file wouldn't be read.
        let follows_version_key = with_secrets.ends_with(b"version\"");
        with_secrets.extend(part);
        if opens_value && !follows_version_key {
            with_secrets.extend(SECRET.bytes());
        }
    }
    let error = find_error(&with_secrets).unwrap_or_default();
    assert!(!error.contains(SECRET), "{error}");
}
