//! Detects and converts between UTF-8 and UTF-16 files.
//!
//! Files created on Windows often aren't plain UTF-8. For example, redirecting
//! `terraform show -json` in Windows PowerShell produces UTF-16. We decode such files to UTF-8, and
//! remember the encoding so that an edited file can be written back in the same one.

use std::borrow::Cow;

const BYTE_ORDER_MARK: &str = "\u{feff}";

/// The character encoding of a file.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum FileEncoding {
    Utf8,
    /// UTF-8 with a byte order mark.
    MarkedUtf8,
    /// Little-endian UTF-16, which Windows PowerShell uses for redirected output.
    Utf16Le,
    Utf16Be,
}

impl FileEncoding {
    /// Detects the encoding from a file's byte order mark. A file without one is UTF-8.
    pub fn detect(head: &[u8]) -> Self {
        match head {
            [0xef, 0xbb, 0xbf, ..] => Self::MarkedUtf8,
            [0xff, 0xfe, ..] => Self::Utf16Le,
            [0xfe, 0xff, ..] => Self::Utf16Be,
            _ => Self::Utf8,
        }
    }

    pub(crate) fn is_utf16(self) -> bool {
        matches!(self, Self::Utf16Le | Self::Utf16Be)
    }

    /// Converts `bytes` to UTF-8 and strips the byte order mark. Invalid UTF-8 is passed through,
    /// and invalid UTF-16 becomes invalid UTF-8, so callers can detect corruption the same way for
    /// both.
    pub fn decode(self, bytes: &[u8]) -> Cow<'_, [u8]> {
        const INVALID_BYTE: u8 = 0xff;
        let to_unit = match self {
            Self::Utf8 | Self::MarkedUtf8 => {
                return bytes.trim_prefix(BYTE_ORDER_MARK.as_bytes()).into();
            }
            Self::Utf16Le => u16::from_le_bytes,
            Self::Utf16Be => u16::from_be_bytes,
        };
        let (pairs, odd_byte) = bytes.as_chunks();
        let mut units = pairs.iter().copied().map(to_unit).peekable();
        units.next_if_eq(&0xfeff);
        let mut decoded = Vec::with_capacity(pairs.len());
        for character in char::decode_utf16(units) {
            match character {
                Ok(character) => decoded.extend(character.encode_utf8(&mut [0; 4]).bytes()),
                Err(_) => decoded.push(INVALID_BYTE),
            }
        }
        decoded.extend(odd_byte.iter().map(|_| INVALID_BYTE));
        decoded.into()
    }

    /// The inverse of [`Self::decode`]. UTF-16 output always starts with a byte order mark. Returns
    /// `None` if the target is UTF-16 and the input has invalid bytes, which would be lost.
    pub fn encode(self, utf8: &[u8]) -> Option<Vec<u8>> {
        let to_pair = match self {
            Self::Utf8 => return Some(utf8.to_vec()),
            Self::MarkedUtf8 => return Some([BYTE_ORDER_MARK.as_bytes(), utf8].concat()),
            Self::Utf16Le => u16::to_le_bytes,
            Self::Utf16Be => u16::to_be_bytes,
        };
        let units = [BYTE_ORDER_MARK, str::from_utf8(utf8).ok()?].map(str::encode_utf16);
        Some(units.into_iter().flatten().flat_map(to_pair).collect())
    }
}

/// Detects a file's encoding and returns its contents as UTF-8, without a byte order mark.
pub fn to_utf8(bytes: &[u8]) -> Cow<'_, [u8]> {
    FileEncoding::detect(bytes).decode(bytes)
}

/// Converts CRLF line endings to LF. Git often checks files out with CRLF on Windows.
pub fn with_unix_line_ends(text: &str) -> Cow<'_, str> {
    if text.contains("\r\n") {
        text.replace("\r\n", "\n").into()
    } else {
        text.into()
    }
}

#[cfg(test)]
mod tests {
    use super::FileEncoding::{MarkedUtf8, Utf8, Utf16Be, Utf16Le};
    use super::*;

    #[test]
    fn each_encoding_is_recognised_and_keeps_the_text() {
        for encoding in [Utf8, MarkedUtf8, Utf16Le, Utf16Be] {
            for text in ["", "\r\n", "a = \"é😀\"\n"] {
                let bytes = encoding.encode(text.as_bytes()).unwrap();
                assert_eq!(FileEncoding::detect(&bytes), encoding);
                assert_eq!(to_utf8(&bytes), text.as_bytes());
            }
        }
    }

    #[test]
    fn file_without_a_byte_order_mark_is_utf8() {
        assert_eq!(FileEncoding::detect(b"{\0}\0"), Utf8);
        assert_eq!(FileEncoding::detect(b"\0{\0}"), Utf8);
    }

    #[test]
    fn damaged_utf16_is_not_written_back() {
        for damaged in [&b"\xff\xfea\0\0\xd8b\0"[..], b"\xff\xfea\0b"] {
            assert_eq!(Utf16Le.encode(&to_utf8(damaged)), None);
        }
    }
}
