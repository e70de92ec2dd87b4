//! Reads IDs that have [holes](Hole), as in `arn:aws:iam::<prod>:role/ci`.
//!
//! Holes let us compare IDs without knowing every part, for example when two stacks use the same
//! scope label instead of an account number. Equal holes represent equal values, but only within one
//! repository, so they must never end up in cached state, exports or the organization index.

use gantrycd_language::eval::{Hole, Part, has_holes, split_holes};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};

/// Returns the string that turns `unknown` into `other` when substituted for each [`Hole::SCOPE`], if
/// there is one. A [`Hole::REGION`] matches any location.
pub fn find_unknown_part<'a>(unknown: &str, other: &'a str) -> Option<&'a str> {
    let mut filled = unknown.to_owned();
    let mut found = None;
    let mut holes = [Hole::SCOPE, Hole::REGION];
    holes.sort_by_key(|it| unknown.find(it.as_str()));
    for hole in holes {
        if let Some((start, _)) = filled.split_once(hole.as_str()) {
            let part = other.strip_prefix(start)?.split([':', '/']).next()?;
            found = found.or((hole == Hole::SCOPE).then_some(part));
            filled = filled.replace(hole.as_str(), part);
        }
    }
    found.filter(|_| filled == other)
}

/// The characters in a hole's name that would have to be escaped in some output format.
const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.');

/// Spells out the holes in finished output, such as `‹prod›` for a scope label. The result is valid
/// wherever the text was, even inside a JSON string.
pub fn show_holes(text: String) -> String {
    if !has_holes(&text) {
        return text;
    }
    let parts = split_holes(&text).map(|part| match part {
        Part::Text(text) => text.to_owned(),
        Part::Hole(hole) => format!("‹{}›", utf8_percent_encode(&hole.name(), ESCAPED)),
    });
    parts.collect()
}

/// Returns an ID for display in a message. One that has holes is shortened to the object's name.
pub fn readable_id(id: &str) -> String {
    show_holes(if has_holes(id) { last_name(id) } else { id }.to_owned())
}

/// Returns the name at the end of an ID, without any `@domain` suffix. This part is the same in
/// every scope.
pub fn last_name(id: &str) -> &str {
    let start = id.bytes().rposition(|byte| matches!(byte, b':' | b'/'));
    let name = &id[start.map_or(0, |at| at + 1)..];
    name.split_once('@').map_or(name, |(name, _)| name)
}
