//! The one form for a string that is only partly known.
//!
//! Terraform treats `"logs-${var.env}"` as completely unknown if `var.env` is. A [`PartialText`]
//! keeps `logs-`, followed by a [`Hole`] named `var.env`. That is enough to show it in a hover, to
//! tell that it can't be `assets-prod`, and to see that `"audit-${var.env}"` would be a rename.

use std::fmt;
use std::iter::zip;
use std::ops::Deref;

use compact_str::CompactString;
use serde::{Deserialize, Serialize};

use super::hole::{Hole, Part, has_holes, list_holes, split_holes};

/// The maximum length in bytes. Without a limit, strings built from other strings could grow
/// exponentially.
pub(super) const MAX_LENGTH: usize = 64 * 1024;

/// Known text with [holes](Hole) in it. It dereferences to its spelling, which can be built into an
/// ID and converted back. It displays each hole's name in angle brackets.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Debug, Serialize, Deserialize)]
pub struct PartialText(CompactString);

impl From<&str> for PartialText {
    fn from(text: &str) -> Self {
        Self(text.into())
    }
}

impl From<String> for PartialText {
    fn from(text: String) -> Self {
        Self(text.into())
    }
}

impl Deref for PartialText {
    type Target = str;

    fn deref(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for PartialText {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        split_holes(self).try_for_each(|part| match part {
            Part::Text(text) => f.write_str(text),
            Part::Hole(hole) => hole.fmt(f),
        })
    }
}

impl PartialText {
    /// A string that nothing is known about.
    pub fn unknown() -> Self {
        Hole::ANONYMOUS.as_str().into()
    }

    /// Appends `text`, or an anonymous hole if the result would be too long.
    pub fn push(&mut self, text: &str) {
        if self.len() + text.len() <= MAX_LENGTH {
            self.0.push_str(text);
        } else if !self.ends_with(Hole::ANONYMOUS.as_str()) {
            self.0.push_str(Hole::ANONYMOUS.as_str());
        }
    }

    /// Returns the string if it has no holes.
    pub fn as_whole_text(&self) -> Option<&str> {
        (!has_holes(self)).then_some(&self.0)
    }

    pub fn holes(&self) -> impl Iterator<Item = Hole<'_>> + Clone {
        list_holes(self)
    }

    /// Iterates over the non-empty strings between the holes.
    pub fn texts(&self) -> impl Iterator<Item = &str> {
        split_holes(self).filter_map(|part| match part {
            Part::Text(text) => Some(text),
            Part::Hole(_) => None,
        })
    }

    /// Returns the text before the first hole.
    pub fn start(&self) -> &str {
        text_of(split_holes(self).next())
    }

    fn end(&self) -> &str {
        text_of(split_holes(self).last())
    }

    /// Whether at least one character is known, which means that the string is neither empty nor
    /// null.
    pub fn has_text(&self) -> bool {
        self.texts().next().is_some()
    }

    /// Whether the string is the same in any two stacks that are given the same inputs.
    pub fn only_needs_inputs(&self) -> bool {
        self.holes().all(Hole::is_input)
    }

    /// Replaces each hole with what `change` returns for it.
    pub fn map_holes<'a, T: AsRef<str>>(&'a self, mut change: impl FnMut(Hole<'a>) -> T) -> Self {
        let mut changed = Self::default();
        for part in split_holes(self) {
            match part {
                Part::Text(text) => changed.push(text),
                Part::Hole(hole) => changed.push(change(hole).as_ref()),
            }
        }
        changed
    }

    /// Forgets what the holes stand for.
    pub fn anonymized(&self) -> Self {
        self.map_holes(|_| Hole::ANONYMOUS.as_str())
    }

    /// Formats the string with `*` for each hole.
    pub fn to_glob(&self) -> String {
        self.map_holes(|_| "*").0.into()
    }

    pub fn make_lowercase(&mut self) {
        self.0.make_ascii_lowercase();
        if !self.is_ascii_text() {
            *self = Self::unknown();
        }
    }

    /// Whether the holes might be filled in to produce `text`. Conservatively returns true if either
    /// side contains non-ASCII characters.
    pub fn may_match(&self, text: &str) -> bool {
        // Unicode normalization can merge characters across the boundary of two parts.
        !self.is_ascii_text() || !text.is_ascii() || self.has_parts(text)
    }

    /// Whether two strings might be equal if every hole could be anything. If both have holes, only
    /// their known starts and ends are compared.
    pub fn may_equal(&self, other: &Self) -> bool {
        match (self.as_whole_text(), other.as_whole_text()) {
            (Some(text), _) => other.may_match(text),
            (_, Some(text)) => self.may_match(text),
            (None, None) => {
                let starts = zip(self.start().chars(), other.start().chars());
                let ends = zip(self.end().chars().rev(), other.end().chars().rev());
                starts.chain(ends).all(|(own, other)| own == other)
            }
        }
    }

    /// Whether two names differ whichever values their holes have, given that equal holes have equal
    /// values. No `var.env` makes `<var.env>-logs` equal to `<var.env>-old-logs`, but it may well
    /// equal `<var.stage>-logs`. Letter case is ignored, as many clouds do.
    pub fn certainly_differs(&self, other: &Self) -> bool {
        let (own, other) = (self.to_lowercase(), other.to_lowercase());
        let (own, other) = (split_characters(&own), split_characters(&other));
        let is_same = |(a, b): &(&&str, &&str)| a == b && **a != Hole::ANONYMOUS.as_str();
        let start = zip(&own, &other).take_while(is_same).count();
        let (own, other) = (&own[start..], &other[start..]);
        let ends = zip(own.iter().rev(), other.iter().rev());
        let end = ends.take_while(is_same).count();
        let [own, other] = [own, other].map(|it| Self::from(it[..it.len() - end].concat()));
        let holes = [&own, &other].map(|it| {
            let mut holes = Vec::from_iter(it.holes());
            holes.sort_unstable();
            holes
        });
        if holes[0] == holes[1] && !holes[0].contains(&Hole::ANONYMOUS) {
            return own != other;
        }
        !own.may_equal(&other)
    }

    fn is_ascii_text(&self) -> bool {
        self.texts().all(str::is_ascii)
    }

    fn has_parts(&self, text: &str) -> bool {
        if let Some(whole) = self.as_whole_text() {
            return whole == text;
        }
        let (start, end) = (self.start(), self.end());
        let middle = split_holes(&self[start.len()..self.len() - end.len()]);
        find_parts(text, start, middle.map(|it| text_of(Some(it))), end).is_some()
    }
}

/// Like [`PartialText::may_match`], for a pattern in which `*` stands for any text.
pub fn may_match_glob(glob: &str, text: &str) -> bool {
    let mut parts = glob.split('*');
    let has_parts = match (parts.next(), parts.next_back()) {
        (Some(start), Some(end)) => find_parts(text, start, parts, end).is_some(),
        _ => glob == text,
    };
    has_parts || !glob.is_ascii() || !text.is_ascii()
}

/// Succeeds if `text` has this start and end, with the `middle` parts in order between them.
fn find_parts<'a>(
    text: &str,
    start: &str,
    middle: impl Iterator<Item = &'a str>,
    end: &str,
) -> Option<()> {
    let mut rest = text.strip_prefix(start)?.strip_suffix(end)?;
    for part in middle {
        (_, rest) = rest.split_once(part)?;
    }
    Some(())
}

fn text_of(part: Option<Part<'_>>) -> &str {
    match part {
        Some(Part::Text(text)) => text,
        _ => "",
    }
}

/// Splits a string into its holes and its single characters.
fn split_characters(text: &str) -> Vec<&str> {
    let parts = split_holes(text).flat_map(|part| match part {
        Part::Text(text) => text.split_inclusive(|_| true).collect(),
        Part::Hole(hole) => vec![hole.as_str()],
    });
    parts.collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::eval::HoleKind;

    #[test]
    fn holes_match_any_text() {
        for (pattern, text, expected) in [
            ("*", "", true),
            ("a", "ab", false),
            ("a*b", "ab", true),
            ("a*a", "a", false),
            ("**-b-*", "a-b-b-c", true),
            ("*b*a*", "ab", false),
            ("e*", "é", true),
        ] {
            assert_eq!(parse(pattern).may_match(text), expected, "{pattern} {text}");
            assert_eq!(may_match_glob(pattern, text), expected, "{pattern} {text}");
        }
    }

    /// Parses a string in which `<a>` is an input called `a`, and `*` is an anonymous hole.
    fn parse(text: &str) -> PartialText {
        let parts = text.split(['<', '>']).enumerate();
        let parts = parts.map(|(at, it)| match at % 2 {
            0 => it.to_owned(),
            _ => HoleKind::Input.hole(it),
        });
        String::from_iter(parts)
            .replace('*', Hole::ANONYMOUS.as_str())
            .into()
    }

    #[test]
    fn name_of_a_hole_survives_lowercasing_and_splitting() {
        let text = parse("a/<var.Names[\"é/:~=%\"]>:b").to_lowercase();
        let parts = Vec::from_iter(text.split(['/', ':', '.']).map(PartialText::from));
        assert_eq!(parts.len(), 3);
        assert_eq!(parts[1].to_string(), "<var.Names[\"é/:~=%\"]>");
    }

    #[test]
    fn names_only_differ_if_no_value_makes_them_equal() {
        for (first, second, expected) in [
            ("logs-<a>", "audit-<a>", true),
            ("<a>-x-<b>", "<a>-y-<b>", true),
            ("<a>-logs", "logs-<a>", true),
            ("<a>", "<a>-v2", true),
            ("logs-<a>", "logs-<a>-<b>", true),
            ("logs", "logs-<a>", true),
            ("<a>-logs", "<b>-audit", true),
            ("*-logs", "*-audit", true),
            ("*", "*-v2", false),
            ("*-logs", "logs-*", false),
            ("logs-<a>", "Logs-<a>", false),
            ("logs-<a>", "logs-<b>", false),
            ("logs-prod", "logs-<a>", false),
            ("logs-<a>", "logs-<a><b>", false),
            ("shop-<a>-logs", "<b>-logs", false),
            ("logs", "<a>", false),
        ] {
            let (first, second) = (parse(first), parse(second));
            assert_eq!(
                first.certainly_differs(&second),
                expected,
                "{first} {second}"
            );
            assert_eq!(
                second.certainly_differs(&first),
                expected,
                "{second} {first}"
            );
        }
    }
}
