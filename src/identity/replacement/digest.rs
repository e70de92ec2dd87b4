//! Reduces an argument's value to a tiny digest, which is enough to notice a change without storing
//! a potential secret.
//!
//! Comparing digests from the state and the configuration shows whether an argument that forces
//! replacement was edited. Differences that providers introduce themselves are normalized away,
//! including case, whitespace and the expansion of a name to a path or ARN.

use std::fmt;

use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

/// Longer strings are treated as documents.
const MAX_TEXT: usize = 1024;

/// The kind of a string, number or Boolean, plus a 16-bit hash of its normalized form where
/// applicable. Two values can have the same digest, but that can only hide a change, not invent
/// one. Digests are stored in cached state, so the algorithm must never change.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum ValueDigest {
    /// The attribute is missing from the state or marked as sensitive.
    Unknown,
    /// The state doesn't contain the attribute's enclosing block.
    NoBlock,
    /// Null, `""`, `0` or an empty list. Providers don't distinguish between these.
    Empty,
    False,
    /// JSON, XML, or a multiline or very long string. Providers reformat these, so the content
    /// isn't hashed.
    Document,
    Plain(u16),
    /// An ARN, or a string that contains `/` but no spaces. Only the last segment is hashed,
    /// because providers fill in the others.
    Path(u16),
}

impl ValueDigest {
    pub fn from_text(text: &str) -> Self {
        let text = text.trim_ascii();
        let bytes = text.as_bytes();
        match bytes {
            [] => return Self::Empty,
            [b'{' | b'[' | b'<', ..] => return Self::Document,
            _ if bytes.len() > MAX_TEXT || bytes.contains(&b'\n') => return Self::Document,
            _ if text.eq_ignore_ascii_case("false") => return Self::False,
            _ => {}
        }
        let normal = text.trim_end_matches(['.', '/']);
        let last_part = if text.starts_with("arn:") {
            // A log group's ARN can end with `:*`.
            normal.trim_end_matches(":*").rsplit(['/', ':']).next()
        } else if bytes.contains(&b'/') && !bytes.contains(&b' ') && !is_ip_range(text) {
            normal.rsplit('/').next()
        } else {
            None
        };
        match (last_part, parse_number(last_part.unwrap_or(normal))) {
            (Some(_), Some(number)) => Self::Path(hash_number(number)),
            (Some(part), None) => Self::Path(hash(part.bytes())),
            (None, Some(number)) => Self::from_number(number),
            (None, None) => Self::Plain(hash(normal.bytes())),
        }
    }

    pub fn from_number(number: f64) -> Self {
        if number == 0.0 {
            return Self::Empty;
        }
        Self::Plain(hash_number(number))
    }

    pub fn from_bool(value: bool) -> Self {
        Self::from_text(if value { "true" } else { "false" })
    }

    pub(crate) fn from_json(value: &Json) -> Self {
        match value {
            Json::String(text) => Self::from_text(text),
            Json::Bool(value) => Self::from_bool(*value),
            Json::Number(number) => number.as_f64().map_or(Self::Unknown, Self::from_number),
            Json::Null => Self::Empty,
            Json::Array(_) | Json::Object(_) => Self::Document,
        }
    }

    /// Whether the digest represents an actual value, as opposed to one that is empty, `false`,
    /// missing or unknown.
    pub(crate) fn is_set(self) -> bool {
        matches!(self, Self::Document | Self::Plain(_) | Self::Path(_))
    }

    pub fn has_hash(self) -> bool {
        matches!(self, Self::Plain(_) | Self::Path(_))
    }

    /// Whether two values are probably equal. A name matches a path that ends with it, and a
    /// document never matches anything.
    pub fn matches(self, other: Self) -> bool {
        match (self, other) {
            (Self::Plain(a) | Self::Path(a), Self::Plain(b) | Self::Path(b)) => a == b,
            (Self::Document, _) => false,
            _ => self == other,
        }
    }

    pub(crate) fn has_form_of(self, other: Self) -> bool {
        std::mem::discriminant(&self) == std::mem::discriminant(&other)
    }

    /// Parses the format written by [`fmt::Display`]. Anything unrecognized, such as a kind added
    /// by a later release, becomes `Unknown`.
    pub fn parse(text: &str) -> Self {
        let with_hash =
            |form: fn(u16) -> Self| u16::from_str_radix(&text[1..], 16).map_or(Self::Unknown, form);
        match text.as_bytes() {
            b"-" => Self::NoBlock,
            b"" => Self::Empty,
            b"f" => Self::False,
            b"d" => Self::Document,
            [b'=', ..] => with_hash(Self::Plain),
            [b'/', ..] => with_hash(Self::Path),
            _ => Self::Unknown,
        }
    }
}

impl fmt::Display for ValueDigest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unknown => f.write_str("?"),
            Self::NoBlock => f.write_str("-"),
            Self::Empty => Ok(()),
            Self::False => f.write_str("f"),
            Self::Document => f.write_str("d"),
            Self::Plain(hash) => write!(f, "={hash:x}"),
            Self::Path(hash) => write!(f, "/{hash:x}"),
        }
    }
}

fn is_ip_range(text: &str) -> bool {
    text.len() < 44 && text.parse::<ipnet::IpNet>().is_ok()
}

/// Parses a string that may represent a number. Terraform converts `"080"` to 80 if the argument
/// takes a number.
fn parse_number(text: &str) -> Option<f64> {
    let may_be_number = matches!(text.as_bytes(), [b'0'..=b'9' | b'-', ..]);
    may_be_number.then(|| text.parse().ok())?
}

/// Hashes a number by encoding every four bits as a letter, because [`hash`] would skip or
/// lowercase some raw bytes.
fn hash_number(number: f64) -> u16 {
    hash((0..16).map(|position| b'a' + (number.to_bits() >> (position * 4)) as u8 % 16))
}

/// Computes FNV-1a over the lowercased input without whitespace, and folds the result to 16 bits.
fn hash(text: impl Iterator<Item = u8>) -> u16 {
    let visible = text.filter(|byte| !byte.is_ascii_whitespace());
    let hash = visible.fold(0x811c_9dc5_u32, |hash, byte| {
        (hash ^ u32::from(byte.to_ascii_lowercase())).wrapping_mul(0x0100_0193)
    });
    (hash >> 16) as u16 ^ hash as u16
}
