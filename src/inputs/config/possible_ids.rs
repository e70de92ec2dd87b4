//! Finds the ids that a text may evaluate to. Fast, with false positives.
//!
//! A full id starts with the word of its provider, such as `arn`. Templates and most functions only add
//! text behind that word. So the text from there on is a pattern for the id. If the word itself may
//! be joined from pieces, the text may give any id. A short id stands in the text, or its digits do.

use std::ops::Range;
use std::sync::LazyLock;

use regex::bytes::Regex;
use rustc_hash::FxHashSet;

use crate::identity::naming::id_prefixes;
use crate::identity::{IdHash, find_ids};
use crate::language::eval::TextPattern;

/// The endings of the functions that can remove or replace a part of an id.
const REWRITING_FUNCTIONS: [&str; 10] = [
    "replace",
    "regex",
    "regexall",
    "split",
    "substr",
    "trim",
    "trimprefix",
    "trimsuffix",
    "name",
    "path",
];

/// The endings of the functions whose result can have an id that no text shows.
const REVEALING_FUNCTIONS: [&str; 6] = [
    "file",
    "fileset",
    "decode",
    "decodebase64",
    "gunzip",
    "strrev",
];

/// The number of separators at the start of an id at which no suffix can begin.
const SEPARATORS_BEFORE_NAME: usize = 5;

/// Each separator adds a pattern, so only the start of a longer text counts.
const MAX_SEPARATORS: usize = 16;

static FIRST_WORDS: LazyLock<Regex> = LazyLock::new(|| {
    let words = Vec::from_iter(first_words().map(regex::escape));
    compile(&words.join("|"))
});

/// A whole piece of text that is the start of a first word, such as `"ar"`.
static WORD_STARTS: LazyLock<Regex> = LazyLock::new(|| {
    let starts = word_pieces(|cut, _| 0..cut);
    compile(&format!(r#"(^|["}}])/?({starts})($|["$%])"#))
});

/// A piece of text that begins with the end of a first word, such as `"n:aws"`.
static WORD_ENDS: LazyLock<Regex> = LazyLock::new(|| {
    let ends = word_pieces(|cut, length| cut..length);
    compile(&format!(r#"(^|["}}]|%[sv])({ends})($|["$%:/])"#))
});

/// A word that ends with the digits of a short id.
static SHORT_IDS: LazyLock<Regex> =
    LazyLock::new(|| compile(r"\b((?:[a-z0-9]+-)*)[0-9a-f]{8}(?:[0-9a-f]{9})?\b"));

fn first_words() -> impl Iterator<Item = &'static str> {
    id_prefixes().map(|prefix| prefix.trim_matches([':', '/']))
}

/// The alternatives for one side of each cut through a first word. `side` gets the position of the
/// cut and the length of the word.
fn word_pieces(side: fn(usize, usize) -> Range<usize>) -> String {
    let pieces =
        first_words().flat_map(|word| (1..word.len()).map(move |cut| &word[side(cut, word.len())]));
    Vec::from_iter(pieces.map(regex::escape)).join("|")
}

fn compile(pattern: &str) -> Regex {
    Regex::new(&format!("(?i-u){pattern}")).expect("the words are escaped")
}

/// The ids that some texts may evaluate to.
#[derive(Default, Debug)]
pub(crate) struct PossibleIds {
    patterns: FxHashSet<TextPattern>,
    short_ids: FxHashSet<IdHash>,
    /// Whether a text has the digits of a short id without its prefix.
    has_bare_digits: bool,
    may_rewrite: bool,
    may_reveal: bool,
    has_word_start: bool,
    has_word_end: bool,
}

impl PossibleIds {
    /// Searches the text of a configuration file.
    pub(super) fn find(text: &str) -> Self {
        let mut ids = Self::default();
        ids.add_text(text);
        ids.may_reveal = text.contains("\\u") || text.contains("\\U");
        for parenthesis in memchr::memchr_iter(b'(', text.as_bytes()) {
            let before = text[..parenthesis].trim_end();
            // A comment can stand between the name of a function and its arguments.
            let is_call = |name: &&str| before.ends_with(name) || before.ends_with("*/");
            ids.may_rewrite |= REWRITING_FUNCTIONS.iter().any(is_call);
            ids.may_reveal |= REVEALING_FUNCTIONS.iter().any(is_call);
        }
        ids
    }

    pub(crate) fn add_text(&mut self, text: &str) {
        self.has_word_start |= WORD_STARTS.is_match(text.as_bytes());
        self.has_word_end |= WORD_ENDS.is_match(text.as_bytes());
        for word in FIRST_WORDS.find_iter(text.as_bytes()) {
            let (before, after) = (&text[..word.start()], &text[word.end()..]);
            let is_in_name = before.ends_with(|c: char| c.is_alphanumeric() || "._".contains(c));
            if !is_in_name && after.chars().next().is_none_or(|c| ":/\"$%\\".contains(c)) {
                self.add_patterns(&text[word.start()..]);
            }
        }
        for word in SHORT_IDS.captures_iter(text.as_bytes()) {
            self.has_bare_digits |= word[1].is_empty();
            let word = String::from_utf8_lossy(&word[0]);
            find_ids(&word, &mut |id, _| _ = self.short_ids.insert(id));
        }
    }

    /// Adds the pattern for the start of a text. It ends with a gap, because other text may follow.
    /// A mention can have a suffix, so the pattern up to each separator counts too.
    fn add_patterns(&mut self, mut text: &str) {
        let (mut pattern, mut separators) = (TextPattern::default(), 0);
        loop {
            let end = text.find(|c: char| c.is_whitespace() || "\"$%\\".contains(c));
            let (literal, rest) = text.split_at(end.unwrap_or(text.len()));
            for character in literal.chars() {
                if ":/".contains(character) {
                    separators += 1;
                    if separators > MAX_SEPARATORS {
                        break;
                    }
                    if separators > SEPARATORS_BEFORE_NAME {
                        self.patterns.insert(pattern.clone());
                    }
                }
                pattern.push_text(character.to_ascii_lowercase().encode_utf8(&mut [0; 4]));
            }
            pattern.push_gap();
            // Only the parser finds the end of an interpolation with more than a reference.
            let is_in_reference = |c: char| c.is_alphanumeric() || "._-".contains(c);
            let reference = rest
                .strip_prefix("${")
                .map(|it| it.trim_start_matches(is_in_reference));
            match reference.and_then(|it| it.strip_prefix('}')) {
                Some(rest) if separators < MAX_SEPARATORS => text = rest,
                _ => break,
            }
        }
        self.patterns.insert(pattern);
    }

    pub(crate) fn add(&mut self, other: &Self) {
        self.patterns.extend(other.patterns.iter().cloned());
        self.short_ids.extend(&other.short_ids);
        self.has_bare_digits |= other.has_bare_digits;
        self.may_rewrite |= other.may_rewrite;
        self.may_reveal |= other.may_reveal;
        self.has_word_start |= other.has_word_start;
        self.has_word_end |= other.has_word_end;
    }

    /// Whether a text may mention an object, by its full id or by one of its hashed `ids`.
    pub(crate) fn contains(&self, full_id: Option<&str>, ids: &[IdHash]) -> bool {
        let has_full_id = |id: &str| {
            let id = id.trim_start_matches('/').to_ascii_lowercase();
            let mut patterns = self.patterns.iter();
            patterns.any(|pattern| self.may_rewrite || pattern.may_match(&id))
        };
        self.may_reveal
            || self.has_bare_digits
            || self.has_word_start && self.has_word_end
            || ids.iter().any(|id| self.short_ids.contains(id))
            || !self.patterns.is_empty() && full_id.is_none_or(has_full_id)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_texts_that_cannot_give_the_id_are_skipped() {
        let id = Some("arn:aws:sns:eu-west-1:111122223333:sales");
        for (text, expected) in [
            (
                r#""arn:aws:sns:${local.region}:${var.account}:${local.topic}""#,
                true,
            ),
            (r#""arn:${lower("AWS")}:sqs""#, true),
            (r#"replace("arn:aws:sqs:", "sqs", "sns")"#, true),
            (r#"join("", ["ar", "n:aws:sns:"])"#, true),
            (r#"format("%sn:%s", "${"a"}r", local.rest)"#, true),
            (
                r#""arn:aws:sns:${local.region}:111122223333:sales:*""#,
                true,
            ),
            (r#""subnet-${"0123abcd"}""#, true),
            (r#""subnet-0123abcd""#, false),
            (r#"zones = ["a", "b"]"#, false),
            (r#"file ("topic.txt")"#, true),
            (
                r#""arn:aws:sns:${local.region}:${var.account}:orders""#,
                false,
            ),
            (r#""arn:aws:iam::aws:policy/${lower(var.name)}""#, false),
            (r#"arn = replace("${aws_x.y.arn}:*", "a", "b")"#, false),
        ] {
            assert_eq!(
                PossibleIds::find(text).contains(id, &[]),
                expected,
                "{text}"
            );
        }
    }
}
