//! Reduces a value to the little that shows a change of it.

use std::fmt;

use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

/// A longer text counts as a document.
const MAX_TEXT: usize = 1024;

/// The form of one text, number or switch, and 16 bits of the hash of its normal text. So two values
/// can have one digest, which only hides a change. Inventories store it, so it must never change.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum ValueDigest {
    /// The state lacks the attribute, or marks it as sensitive.
    Unknown,
    /// The state lacks the nested block of the attribute.
    NoBlock,
    /// Null, `""`, `0` or an empty list. Providers do not keep these apart.
    Empty,
    False,
    /// JSON, XML or several lines. Providers reformat these, so nothing of the content is kept.
    Document,
    Plain(u16),
    /// An ARN, or a text with `/` and without a space. Only its last part counts, because providers
    /// complete the others.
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
            // The ARN of a log group can end with `:*`.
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

    /// Whether it stands for another value than null, `false` and their like.
    pub(super) fn is_set(self) -> bool {
        matches!(self, Self::Document | Self::Plain(_) | Self::Path(_))
    }

    pub fn has_hash(self) -> bool {
        matches!(self, Self::Plain(_) | Self::Path(_))
    }

    /// Whether two values are probably the same. A name can stand for the path that ends with it.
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

    /// Reads the text that [`fmt::Display`] writes. A form of a later release is unknown.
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

/// Parses a text that may stand for a number. Terraform converts `"080"` if the argument takes a
/// number.
fn parse_number(text: &str) -> Option<f64> {
    let may_be_number = matches!(text.as_bytes(), [b'0'..=b'9' | b'-', ..]);
    may_be_number.then(|| text.parse().ok())?
}

/// Hashes a letter for each four bits, because [`hash`] would drop some bytes.
fn hash_number(number: f64) -> u16 {
    hash((0..16).map(|position| b'a' + (number.to_bits() >> (position * 4)) as u8 % 16))
}

/// FNV-1a of the text in lower case and without white space, folded to 16 bits.
fn hash(text: impl Iterator<Item = u8>) -> u16 {
    let visible = text.filter(|byte| !byte.is_ascii_whitespace());
    let hash = visible.fold(0x811c_9dc5_u32, |hash, byte| {
        (hash ^ u32::from(byte.to_ascii_lowercase())).wrapping_mul(0x0100_0193)
    });
    (hash >> 16) as u16 ^ hash as u16
}
