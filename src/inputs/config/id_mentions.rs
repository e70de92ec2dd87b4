//! Finds the ids of objects that a text may evaluate to. Fast, with false positives.
//!
//! An id starts with the word of its provider, such as `arn`. Templates and most functions only add
//! text behind that word. So the text from there on is a pattern for the id. If the word itself may
//! be joined from pieces, the text may give any id.

use std::ops::Range;
use std::sync::LazyLock;

use regex::bytes::Regex;
use rustc_hash::FxHashSet;

use crate::identity::naming::id_prefixes;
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

/// An id in the form that [`IdMentions`] compares.
pub(crate) struct IdMention(String);

impl IdMention {
    pub(crate) fn new(id: &str) -> Self {
        Self(id.trim_start_matches('/').to_ascii_lowercase())
    }
}

/// The ids that some texts may evaluate to.
#[derive(Default, Debug)]
pub(crate) struct IdMentions {
    patterns: FxHashSet<TextPattern>,
    may_rewrite: bool,
    may_reveal: bool,
    has_word_start: bool,
    has_word_end: bool,
}

impl IdMentions {
    /// Searches the text of a configuration file.
    pub(super) fn find(text: &str) -> Self {
        let mut mentions = Self::default();
        mentions.add_text(text);
        mentions.may_reveal = text.contains("\\u") || text.contains("\\U");
        for parenthesis in memchr::memchr_iter(b'(', text.as_bytes()) {
            let before = text[..parenthesis].trim_end();
            // A comment can stand between the name of a function and its arguments.
            let is_call = |name: &&str| before.ends_with(name) || before.ends_with("*/");
            mentions.may_rewrite |= REWRITING_FUNCTIONS.iter().any(is_call);
            mentions.may_reveal |= REVEALING_FUNCTIONS.iter().any(is_call);
        }
        mentions
    }

    pub(crate) fn add_text(&mut self, text: &str) {
        self.has_word_start |= WORD_STARTS.is_match(text.as_bytes());
        self.has_word_end |= WORD_ENDS.is_match(text.as_bytes());
        for word in FIRST_WORDS.find_iter(text.as_bytes()) {
            let (before, after) = (&text[..word.start()], &text[word.end()..]);
            let is_in_name = before.ends_with(|c: char| c.is_alphanumeric() || "._".contains(c));
            if !is_in_name && after.chars().next().is_none_or(|c| ":/\"$%\\".contains(c)) {
                self.patterns.insert(read_pattern(&text[word.start()..]));
            }
        }
    }

    pub(crate) fn add(&mut self, other: &Self) {
        self.patterns.extend(other.patterns.iter().cloned());
        self.may_rewrite |= other.may_rewrite;
        self.may_reveal |= other.may_reveal;
        self.has_word_start |= other.has_word_start;
        self.has_word_end |= other.has_word_end;
    }

    pub(crate) fn contains(&self, id: &IdMention) -> bool {
        let mut patterns = self.patterns.iter();
        self.may_reveal
            || self.has_word_start && self.has_word_end
            || patterns.any(|pattern| self.may_rewrite || pattern.may_match(&id.0))
    }
}

/// The pattern for the start of a text. It ends with a gap, because other text may follow.
fn read_pattern(mut text: &str) -> TextPattern {
    let mut pattern = TextPattern::default();
    loop {
        let end = text.find(|c: char| c.is_whitespace() || "\"$%\\".contains(c));
        let (literal, rest) = text.split_at(end.unwrap_or(text.len()));
        pattern.push_text(&literal.to_ascii_lowercase());
        pattern.push_gap();
        // Only the parser finds the end of an interpolation with more than a reference.
        let is_in_reference = |c: char| c.is_alphanumeric() || "._-".contains(c);
        let reference = rest
            .strip_prefix("${")
            .map(|it| it.trim_start_matches(is_in_reference));
        match reference.and_then(|it| it.strip_prefix('}')) {
            Some(rest) => text = rest,
            None => return pattern,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_texts_that_cannot_give_the_id_are_skipped() {
        let id = IdMention::new("arn:aws:sns:eu-west-1:111122223333:sales");
        for (text, expected) in [
            (
                r#""arn:aws:sns:${local.region}:${var.account}:${local.topic}""#,
                true,
            ),
            (r#""arn:${lower("AWS")}:sqs""#, true),
            (r#"replace("arn:aws:sqs:", "sqs", "sns")"#, true),
            (r#"join("", ["ar", "n:aws:sns:"])"#, true),
            (r#"format("%sn:%s", "${"a"}r", local.rest)"#, true),
            (r#"zones = ["a", "b"]"#, false),
            (r#"file ("topic.txt")"#, true),
            (
                r#""arn:aws:sns:${local.region}:${var.account}:orders""#,
                false,
            ),
            (r#""arn:aws:iam::aws:policy/${lower(var.name)}""#, false),
            (r#"arn = replace("${aws_x.y.arn}:*", "a", "b")"#, false),
        ] {
            assert_eq!(IdMentions::find(text).contains(&id), expected, "{text}");
        }
    }
}
