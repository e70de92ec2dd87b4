//! Represents a string that is only partly known.
//!
//! Terraform treats `"logs-${var.env}"` as completely unknown if `var.env` is. A [`TextPattern`]
//! keeps the known parts, here `logs-` followed by a gap, which is enough to tell that the string
//! can't be `assets-prod`.

use compact_str::CompactString;
use serde::{Deserialize, Serialize};

/// Marks an unknown part. This is a Unicode noncharacter, reserved for internal use by programs.
pub(super) const GAP: char = '\u{FDD2}';

/// The maximum length of a pattern in bytes. Without a limit, patterns built from other patterns
/// could grow exponentially.
pub(super) const MAX_LENGTH: usize = 32 * 1024;

/// The known parts of a string, separated by gaps that can match anything.
#[derive(Clone, PartialEq, Eq, Hash, Default, Debug, Serialize, Deserialize)]
pub struct TextPattern(CompactString);

impl From<&str> for TextPattern {
    fn from(text: &str) -> Self {
        Self(text.into())
    }
}

impl TextPattern {
    /// A pattern that matches every string.
    pub fn unknown() -> Self {
        Self(CompactString::from_iter([GAP]))
    }

    pub fn push_text(&mut self, text: &str) {
        self.0.push_str(text);
    }

    pub fn push_gap(&mut self) {
        self.0.push(GAP);
    }

    pub fn append(&mut self, other: &Self) {
        if self.0.len() + other.0.len() <= MAX_LENGTH {
            self.push_text(&other.0);
        } else {
            self.push_gap();
        }
    }

    pub fn make_lowercase(&mut self) {
        self.0.make_ascii_lowercase();
        if !self.is_ascii() {
            *self = Self::unknown();
        }
    }

    /// Returns the string if the pattern has no gaps.
    pub fn as_whole_text(&self) -> Option<&str> {
        (!self.contains(GAP)).then_some(&self.0)
    }

    /// Parses a pattern in which `*` stands for a gap. The inverse of [`Self::to_glob`].
    pub fn from_glob(glob: &str) -> Self {
        let characters = glob.chars().map(|it| if it == '*' { GAP } else { it });
        Self(characters.collect())
    }

    /// Formats the pattern with `*` for each gap.
    pub fn to_glob(&self) -> String {
        self.0.replace(GAP, "*")
    }

    /// Like [`Self::to_glob`], but keeps a JSON object or array valid by writing `null` for gaps
    /// outside of quotes.
    pub fn fill_gaps(&self) -> String {
        if !self.0.trim_start().starts_with(['{', '[']) {
            return self.to_glob();
        }
        let mut filled = String::new();
        let mut is_quoted = false;
        let mut is_escaped = false;
        for character in self.0.chars() {
            if character == GAP {
                filled.push_str(if is_quoted { "*" } else { "null" });
            } else {
                filled.push(character);
            }
            is_quoted ^= character == '"' && !is_escaped;
            is_escaped = character == '\\' && !is_escaped;
        }
        filled
    }

    pub(super) fn as_str(&self) -> &str {
        &self.0
    }

    /// Iterates over the strings before, between and after the gaps, including empty ones.
    pub fn texts_around_gaps(&self) -> impl Iterator<Item = &str> + Clone {
        self.0.split(GAP)
    }

    /// Iterates over the non-empty strings between the gaps.
    pub fn known_parts(&self) -> impl Iterator<Item = &str> {
        self.texts_around_gaps().filter(|part| !part.is_empty())
    }

    /// Whether the pattern contains `character`.
    pub fn contains(&self, character: char) -> bool {
        self.0.contains(character)
    }

    /// Whether at least one character is known, which means that the string is neither empty nor
    /// null.
    pub fn has_text(&self) -> bool {
        self.0.contains(|character| character != GAP)
    }

    /// Whether the gaps might be filled in to produce `text`. Conservatively returns true if either
    /// side contains non-ASCII characters.
    pub fn may_match(&self, text: &str) -> bool {
        // Unicode normalization can merge characters across the boundary of two parts.
        !self.is_ascii() || !text.is_ascii() || self.find_parts(text).is_some()
    }

    /// Whether the two patterns might describe the same string. If both have gaps, only their known
    /// prefixes and suffixes are compared.
    pub fn may_equal(&self, other: &Self) -> bool {
        match (self.as_whole_text(), other.as_whole_text()) {
            (Some(text), _) => other.may_match(text),
            (_, Some(text)) => self.may_match(text),
            (None, None) => {
                let is_known = |pair: &(char, char)| pair.0 != GAP && pair.1 != GAP;
                let starts = self.0.chars().zip(other.0.chars()).take_while(is_known);
                let ends = self
                    .0
                    .chars()
                    .rev()
                    .zip(other.0.chars().rev())
                    .take_while(is_known);
                starts.chain(ends).all(|(own, other)| own == other)
            }
        }
    }

    fn is_ascii(&self) -> bool {
        self.known_parts().all(str::is_ascii)
    }

    fn find_parts(&self, text: &str) -> Option<()> {
        let mut parts = self.0.split(GAP);
        let rest = text.strip_prefix(parts.next()?)?;
        let Some(last) = parts.next_back() else {
            return rest.is_empty().then_some(());
        };
        let mut rest = rest.strip_suffix(last)?;
        for part in parts {
            (_, rest) = rest.split_once(part)?;
        }
        Some(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn gaps_match_any_text() {
        for (pattern, text, expected) in [
            ("*", "", true),
            ("a", "ab", false),
            ("a*b", "ab", true),
            ("a*a", "a", false),
            ("**-b-*", "a-b-b-c", true),
            ("*b*a*", "ab", false),
            ("e*", "é", true),
        ] {
            let parsed = TextPattern::from_glob(pattern);
            assert_eq!(parsed.may_match(text), expected, "{pattern} {text}");
        }
    }
}
