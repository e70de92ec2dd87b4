//! Finds the ids that a text may evaluate to. Fast, with false positives.
//!
//! A full id starts with the word of its provider, such as `arn`. Templates and most functions only add
//! text behind that word. So the text from there on is the start of the id. If the word itself may be
//! joined from pieces, the text may give any id. A short id stands in the text, or its digits do. A
//! text with the domain of a unique name may give any such name.

use std::cell::LazyCell;
use std::sync::{Arc, LazyLock};

use regex::bytes::Regex;
use rustc_hash::FxHashSet;
use serde::{Deserialize, Serialize};

use crate::identity::mention::{MIN_DIGITS, may_contain_name};
use crate::identity::naming::id_prefixes;
use crate::identity::{IdHash, find_ids};

use super::WantedIds;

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

/// Only this many bytes of a longer template count.
const MAX_START_LENGTH: usize = 400;

/// A loop variable that hides the values of a module.
static HIDING_NAMES: LazyLock<Regex> = LazyLock::new(|| {
    compile(r#"\b(var|local|data)\s*(,|in\b|/\*)|(iterator|dynamic)\W+(var|local|data)\b"#)
});

static FIRST_WORDS: LazyLock<Regex> = LazyLock::new(|| {
    let words = Vec::from_iter(first_words().map(regex::escape));
    compile(&words.join("|"))
});

/// A word that ends with the digits of a short id.
static SHORT_IDS: LazyLock<Regex> =
    LazyLock::new(|| compile(r"\b(?:[a-z0-9]+-)*[0-9a-f]{8}(?:[0-9a-f]{9})?\b"));

/// Whether a text may have a `for` or a `dynamic` block. Much faster than [`HIDING_NAMES`].
fn may_have_loop(text: &str) -> bool {
    let mut words = memchr::memmem::find_iter(text.as_bytes(), "for");
    text.contains("dynamic")
        || words.any(|at| {
            !text[at + "for".len()..]
                .starts_with(|it: char| it.is_ascii_alphanumeric() || it == '_')
        })
}

fn first_words() -> impl Iterator<Item = &'static str> {
    id_prefixes().map(|prefix| prefix.trim_matches([':', '/']))
}

/// The letters at the start of a text, if the text ends there or one of the `marks` follows.
fn leading_letters<'a>(text: &'a [u8], marks: &[u8]) -> Option<&'a [u8]> {
    let length = text
        .iter()
        .take_while(|it| it.is_ascii_alphabetic())
        .count();
    (length > 0 && text.get(length).is_none_or(|it| marks.contains(it))).then(|| &text[..length])
}

/// Whether `letters` is a proper prefix of an id's first word, and whether it is a proper suffix.
fn compare_with_first_words(letters: &[u8]) -> (bool, bool) {
    static WORDS: LazyLock<Vec<&[u8]>> =
        LazyLock::new(|| first_words().map(str::as_bytes).collect());
    let longer = || WORDS.iter().filter(|word| word.len() > letters.len());
    (
        longer().any(|word| word[..letters.len()].eq_ignore_ascii_case(letters)),
        longer().any(|word| word[word.len() - letters.len()..].eq_ignore_ascii_case(letters)),
    )
}

/// The words with as many hexadecimal digits in a row as a short id. The search skips most bytes.
fn find_words_with_digits(text: &str) -> impl Iterator<Item = &str> {
    let is_in_word = |byte: &&u8| byte.is_ascii_alphanumeric() || b"-_".contains(byte);
    let (bytes, mut position) = (text.as_bytes(), 0);
    std::iter::from_fn(move || {
        while let Some(other) = (bytes.get(position..position + MIN_DIGITS)?.iter())
            .rposition(|it| !it.is_ascii_hexdigit())
        {
            position += other + 1;
        }
        let start = position
            - bytes[..position]
                .iter()
                .rev()
                .take_while(is_in_word)
                .count();
        position += bytes[position..].iter().take_while(is_in_word).count();
        Some(&text[start..position])
    })
}

fn compile(pattern: &str) -> Regex {
    Regex::new(&format!("(?i-u){pattern}")).expect("the words are escaped")
}

/// The ids that some texts may evaluate to.
#[derive(Default, Debug, Serialize, Deserialize)]
pub(crate) struct PossibleIds {
    /// The known start of each full id, in lower case.
    starts: FxHashSet<Box<str>>,
    /// Further starts with references to values of their module, such as `arn:aws:s3:::${var.name}`.
    templates: FxHashSet<Box<str>>,
    /// Whether a text has the first word of an id.
    has_first_word: bool,
    short_ids: FxHashSet<IdHash>,
    /// Whether a text has the digits of a short id without its prefix.
    has_bare_digits: bool,
    has_name: bool,
    may_rewrite: bool,
    may_reveal: bool,
    has_word_start: bool,
    has_word_end: bool,
}

impl PossibleIds {
    /// Searches the text of a configuration file.
    pub(super) fn find(text: &str) -> Self {
        let mut ids = Self::default();
        ids.search(text, &|| {
            !may_have_loop(text) || !HIDING_NAMES.is_match(text.as_bytes())
        });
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

    /// Adds the text of a value.
    pub(crate) fn add_text(&mut self, text: &str) {
        self.search(text, &|| false);
    }

    fn search(&mut self, text: &str, has_references: &dyn Fn() -> bool) {
        let has_references = LazyCell::new(has_references);
        self.search_word_pieces(text.as_bytes());
        self.has_name = self.has_name || may_contain_name(text.as_bytes());
        for word in FIRST_WORDS.find_iter(text.as_bytes()) {
            let (before, after) = (&text[..word.start()], &text[word.end()..]);
            let is_in_name = before.ends_with(|c: char| c.is_alphanumeric() || "._".contains(c));
            if !is_in_name && after.chars().next().is_none_or(|c| ":/\"$%\\".contains(c)) {
                self.add_start(&text[word.start()..], &|| *has_references);
            }
        }
        for word in find_words_with_digits(text) {
            for id in SHORT_IDS.find_iter(word.as_bytes()) {
                let id = &word[id.range()];
                self.has_bare_digits |= !id.contains('-');
                find_ids(id, &mut |id, _| _ = self.short_ids.insert(id));
            }
        }
    }

    /// Finds the pieces from which a first word can be joined, such as `"ar"` and `"n:aws"`.
    fn search_word_pieces(&mut self, text: &[u8]) {
        let pieces = memchr::memchr3_iter(b'"', b'}', b'%', text).map(|at| match &text[at..] {
            [b'%', b's' | b'v', rest @ ..] | [b'"' | b'}', rest @ ..] => rest,
            _ => &[],
        });
        for piece in pieces.chain([text]) {
            let piece = piece.strip_prefix(b"/").unwrap_or(piece);
            if let Some(letters) = leading_letters(piece, b"\"$%:/") {
                let (is_start, is_end) = compare_with_first_words(letters);
                self.has_word_start |= is_start && leading_letters(piece, b"\"$%").is_some();
                self.has_word_end |= is_end;
            }
        }
    }

    fn add_start(&mut self, text: &str, has_references: &dyn Fn() -> bool) {
        self.has_first_word = true;
        let literal = leading_literal(text);
        let mut rest = &text[literal.len()..];
        while let Some((_, after)) = split_reference(rest)
            && text.len() - rest.len() < MAX_START_LENGTH
        {
            rest = &after[leading_literal(after).len()..];
        }
        let template = &text[..text.len() - rest.len()];
        if template.len() > literal.len() && has_references() {
            self.templates.insert(template.into());
        } else {
            self.starts.insert(literal.to_ascii_lowercase().into());
        }
    }

    /// Whether the texts may mention every object.
    pub(crate) fn contains_all(&self) -> bool {
        self.may_reveal
            || self.has_bare_digits
            || self.has_name
            || self.has_word_start && self.has_word_end
            || self.has_first_word && self.may_rewrite
    }

    /// Whether [`Self::add_templates`] adds anything for this file.
    pub(crate) fn has_templates(&self) -> bool {
        !self.templates.is_empty()
    }

    /// Adds the templates of a file, with the values of one instance of its module.
    pub(crate) fn add_templates<'a>(
        &mut self,
        file: &'a Self,
        mut resolve: impl FnMut(&'a str) -> ReferencedText,
    ) {
        let starts = file
            .templates
            .iter()
            .filter_map(|template| fill_template(template, &mut resolve));
        for mut start in starts {
            start.make_ascii_lowercase();
            self.starts.insert(start.as_str().into());
        }
    }

    /// Adds everything but the templates of a file.
    pub(crate) fn add(&mut self, other: &Self) {
        self.starts.extend(other.starts.iter().cloned());
        self.has_first_word |= other.has_first_word;
        self.short_ids.extend(&other.short_ids);
        self.has_bare_digits |= other.has_bare_digits;
        self.has_name |= other.has_name;
        self.may_rewrite |= other.may_rewrite;
        self.may_reveal |= other.may_reveal;
        self.has_word_start |= other.has_word_start;
        self.has_word_end |= other.has_word_end;
    }

    /// Whether a text may mention one of some objects. The time does not grow with their number.
    pub(crate) fn contains_any(&self, wanted: &WantedIds) -> bool {
        let has_full_id =
            || wanted.lacks_full_id || self.starts.iter().any(|start| wanted.may_start_with(start));
        self.contains_all()
            || self.short_ids.iter().any(|id| wanted.contains(*id))
            || self.has_first_word && has_full_id()
    }
}

/// The value of a reference in a template.
#[derive(Clone)]
pub(crate) enum ReferencedText {
    Known(Arc<str>),
    /// No evaluation knows it, so the template gives no id.
    Unknown,
    /// It was not evaluated.
    Any,
}

/// The known start of a template. `None` if it gives no id.
fn fill_template<'a>(
    mut template: &'a str,
    resolve: &mut impl FnMut(&'a str) -> ReferencedText,
) -> Option<String> {
    let mut start = String::with_capacity(2 * template.len());
    loop {
        let literal = leading_literal(template);
        start += literal;
        let Some((reference, rest)) = split_reference(&template[literal.len()..]) else {
            return Some(start);
        };
        match resolve(reference) {
            ReferencedText::Known(text) if leading_literal(&text) == &*text => start += &text,
            ReferencedText::Known(_) | ReferencedText::Any => return Some(start),
            ReferencedText::Unknown => return None,
        }
        template = rest;
    }
}

/// The start of a text that neither a template nor `format` changes.
fn leading_literal(text: &str) -> &str {
    let is_literal =
        |byte: &u8| byte.is_ascii_graphic() && !matches!(byte, b'"' | b'$' | b'%' | b'\\');
    &text[..text
        .bytes()
        .take(MAX_START_LENGTH)
        .take_while(is_literal)
        .count()]
}

/// Splits `${var.name}rest`, if the reference has one value in a whole module instance.
fn split_reference(text: &str) -> Option<(&str, &str)> {
    let inner = text.strip_prefix("${")?;
    let (reference, rest) =
        inner.split_at(inner.find(|c: char| !c.is_alphanumeric() && !"._-".contains(c))?);
    let (root, _) = reference.split_once('.')?;
    matches!(root, "var" | "local" | "data").then_some((reference, rest.strip_prefix('}')?))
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
            (r#"["é", "vpc-0123abcd", "0123456789abcdef0"]"#, true),
            (r#""x_0123abcd 0123abc 111122223333""#, false),
            (r#"["/subs", "criptions/1"]"#, true),
            (r#"zones = ["a", "b"]"#, false),
            (r#"file ("topic.txt")"#, true),
            (
                r#""arn:aws:sns:${local.region}:${var.account}:orders""#,
                false,
            ),
            (r#""arn:aws:iam::aws:policy/${lower(var.name)}""#, false),
            (r#"arn = replace("${aws_x.y.arn}:*", "a", "b")"#, false),
            (
                r#""arn:aws:sns:${local.region}:${var.account}:${local.topic}-old""#,
                false,
            ),
            (
                r#""arn:aws:sns:${local.region}:${var.account}:sa${each.key}""#,
                true,
            ),
            (
                r#""arn:aws:sns:${local.region}:${var.account}:${local.format}""#,
                true,
            ),
            (
                r#""arn:aws:sns:${var.unknown}:${var.account}:sales""#,
                false,
            ),
            (
                r#"[for var in local.all : "arn:aws:sns:${var.unknown}"]"#,
                true,
            ),
        ] {
            let (file, mut ids) = (PossibleIds::find(text), PossibleIds::default());
            ids.add(&file);
            ids.add_templates(&file, |reference| match reference {
                "local.region" => ReferencedText::Known("eu-west-1".into()),
                "var.account" => ReferencedText::Known("111122223333".into()),
                "local.topic" => ReferencedText::Known("Sales".into()),
                "local.format" => ReferencedText::Known("%s".into()),
                _ => ReferencedText::Unknown,
            });
            let wanted = WantedIds::new([(id, &[][..])]);
            assert_eq!(ids.contains_any(&wanted), expected, "{text}");
        }
    }
}
