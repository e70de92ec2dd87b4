//! Placeholders for the unknown parts of an ID, as in `arn:aws:iam::‹prod›:role/ci`.
//!
//! They let us compare IDs without knowing every part, for example when two stacks use the same
//! scope label instead of an account number. Equal placeholders represent equal values, but only
//! within one repository, so they must never end up in cached state, exports or the organization
//! index.

use std::fmt::Write as _;
use std::hash::Hash;

use gantrycd_base::cache::Digest;

pub(crate) const START: char = '‹';
pub(crate) const END: char = '›';

/// The prefix of a placeholder for a data source's result. No other placeholder contains a `?`.
const LOOKUP_START: &str = "‹?";

/// The placeholder for an unknown account, region or similar part of one provider configuration.
pub const UNKNOWN_PART: &str = "‹›";

/// Stands for an unknown account, project or subscription while guessing what an argument refers to.
/// It looks like an AWS account, so that an ARN containing it is still valid.
pub const ANY_ACCOUNT: &str = "999999999999";

/// The placeholder for a region or zone that the configuration leaves to the environment.
pub const UNSET_LOCATION: &str = "‹.›";

/// Builds the placeholder for `name`, percent-encoding special characters so that it contains no ID
/// separators.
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

/// Builds a placeholder for the ID that a data source finds. `question` identifies the lookup, so
/// equal lookups get equal placeholders.
pub fn lookup_placeholder(question: impl Hash) -> String {
    format!("{LOOKUP_START}{}{END}", Digest::new(question).to_hex())
}

/// Whether a string contains a [`lookup_placeholder`], in which case its real value may equal a
/// string that looks different.
pub fn has_lookup_placeholder(text: &str) -> bool {
    !text.is_ascii() && text.contains(LOOKUP_START)
}

pub fn is_placeholder(text: &str) -> bool {
    text.starts_with(START) && text.ends_with(END)
}

pub fn has_placeholder(text: &str) -> bool {
    text.contains(START)
}

/// Returns the string that turns `unknown` into `other` when substituted for each [`UNKNOWN_PART`],
/// if there is one. An [`UNSET_LOCATION`] matches any location.
pub fn find_unknown_part<'a>(unknown: &str, other: &'a str) -> Option<&'a str> {
    let mut filled = unknown.to_owned();
    let mut found = None;
    let mut placeholders = [UNKNOWN_PART, UNSET_LOCATION];
    placeholders.sort_by_key(|it| unknown.find(it));
    for placeholder in placeholders {
        if let Some((start, _)) = filled.split_once(placeholder) {
            let part = other.strip_prefix(start)?.split([':', '/']).next()?;
            found = found.or((placeholder == UNKNOWN_PART).then_some(part));
            filled = filled.replace(placeholder, part);
        }
    }
    found.filter(|_| filled == other)
}

/// Returns an ID for display in a message. Placeholders mean nothing to the user, so an ID that
/// contains one is shortened to the object's name.
pub fn readable_id(id: &str) -> &str {
    if has_placeholder(id) {
        last_name(id)
    } else {
        id
    }
}

/// Returns the name at the end of an ID, without any `@domain` suffix. This part is the same in
/// every scope.
pub fn last_name(id: &str) -> &str {
    let start = id.bytes().rposition(|byte| matches!(byte, b':' | b'/'));
    let name = &id[start.map_or(0, |at| at + 1)..];
    name.split_once('@').map_or(name, |(name, _)| name)
}
