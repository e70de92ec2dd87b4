//! Texts that take the place of an unknown part of an id, as in `arn:aws:iam::‹prod›:role/ci`.
//!
//! Equal stand-ins have equal values, but only within one repository. So no state, no export and no
//! row of the organization index may have one.

use std::fmt::Write as _;
use std::hash::Hash;

use gantrycd_base::cache::Digest;

const START: char = '‹';
const END: char = '›';

/// Starts the stand-in for the result of a data source. No other stand-in has a `?`.
const LOOKUP_START: &str = "‹?";

/// Stands for an unknown part of the placement of one provider configuration.
pub const UNKNOWN_PART: &str = "‹›";

/// The stand-in with this name. It has none of the characters that separate the parts of an id.
pub fn placeholder(name: &str) -> String {
    let mut text = String::from(START);
    for byte in name.bytes() {
        match byte {
            b'a'..=b'z' | b'A'..=b'Z' | b'0'..=b'9' | b'-' | b'_' => text.push(byte.into()),
            _ => _ = write!(text, "%{byte:02X}"),
        }
    }
    text.push(END);
    text
}

/// Stands for the id of the object that a data source finds with this question.
pub fn lookup_placeholder(question: impl Hash) -> String {
    format!("{LOOKUP_START}{}{END}", Digest::new(question).to_hex())
}

/// Whether a text has a [`lookup_placeholder`]. It may then equal a text that looks different.
pub fn has_lookup_placeholder(text: &str) -> bool {
    !text.is_ascii() && text.contains(LOOKUP_START)
}

pub fn is_placeholder(text: &str) -> bool {
    text.starts_with(START) && text.ends_with(END)
}

pub fn has_placeholder(text: &str) -> bool {
    text.contains(START)
}

/// The text that turns an id with an [`UNKNOWN_PART`] into another id.
pub fn find_unknown_part<'a>(unknown: &str, other: &'a str) -> Option<&'a str> {
    let (start, _) = unknown.split_once(UNKNOWN_PART)?;
    let part = other.strip_prefix(start)?.split([':', '/']).next()?;
    (unknown.replace(UNKNOWN_PART, part) == other).then_some(part)
}

/// An id for a message. A stand-in means nothing to the user, so only the name of the object is left.
pub fn readable_id(id: &str) -> &str {
    if has_placeholder(id) {
        last_name(id)
    } else {
        id
    }
}

/// The end of an id, which is the same in all scopes.
pub fn last_name(id: &str) -> &str {
    let start = id.bytes().rposition(|byte| matches!(byte, b':' | b'/'));
    let name = &id[start.map_or(0, |at| at + 1)..];
    name.split_once('@').map_or(name, |(name, _)| name)
}
