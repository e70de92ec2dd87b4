//! Recognizes the start of an HCL item: a block header such as `resource "aws_vpc" "main" {`, or an
//! attribute name followed by `=`.
//!
//! This is used to split a file into top-level items, and to recover from syntax errors. If a block
//! is never closed, a line that starts with one of the keywords below is a good guess for where the
//! next block begins. The keywords serve no other purpose here, and don't affect how a valid file
//! is split.

use gantrycd_base::text::Span;

use super::string_text::find_string_stop;
use super::{LabelSpans, Labels, SyntaxError};

/// The keywords of top-level blocks that take labels.
const LABELED_KEYWORDS: &[&[u8]] = &[
    b"resource",
    b"data",
    b"module",
    b"variable",
    b"output",
    b"provider",
    b"ephemeral",
    b"action",
    b"check",
    b"run",
    b"stack",
];

/// The keywords of top-level blocks that take no labels.
const UNLABELED_KEYWORDS: &[&[u8]] = &[
    b"locals",
    b"terraform",
    b"moved",
    b"import",
    b"removed",
    b"checks",
    b"states",
];

/// The start of a top-level item: a block's keyword and labels, or an attribute's name.
pub(super) struct ItemHeader {
    /// The block keyword or attribute name.
    pub word: Span,
    pub labels: Labels,
    /// The span from `word` to the end of the last label.
    pub span: Span,
    pub end: HeaderEnd,
}

/// What follows an item's first word and labels.
pub(super) enum HeaderEnd {
    /// The `{` of a block, at this byte offset.
    Brace(usize),
    /// The `=` of an attribute.
    Equals,
    Error(SyntaxError),
}

/// Reads the header of the item at byte `start`. Returns `None` if no word begins there.
///
/// Given the offset of a `/*`, `comment_end` returns the end of that comment, or `None` if it isn't
/// closed.
pub(super) fn read(
    text: &[u8],
    start: usize,
    mut comment_end: impl FnMut(usize) -> Option<usize>,
) -> Option<ItemHeader> {
    let word = word_at(text, start)?;
    let mut labels = Labels::default();
    let mut span = word;
    let mut pos = word.range().end;
    let end = loop {
        match text[pos..] {
            [b' ' | b'\t', ..] => pos += 1,
            [b'/', b'*', ..] => match comment_end(pos) {
                Some(end) => pos = end,
                None => {
                    let mark = Span::new(pos, pos + 2);
                    break HeaderEnd::Error(SyntaxError::UnclosedComment(mark));
                }
            },
            [b'{', ..] => break HeaderEnd::Brace(pos),
            [b'=', ..] if labels.is_empty() => break HeaderEnd::Equals,
            _ => {
                let is_quoted = text.get(pos) == Some(&b'"');
                let Some(end) = label_end(text, pos) else {
                    break HeaderEnd::Error(if is_quoted {
                        let line = text[pos..].split(|byte| *byte == b'\n').next();
                        let length = line.unwrap_or_default().trim_ascii_end().len();
                        SyntaxError::UnclosedQuote(Span::new(pos, pos + length))
                    } else if labels.is_empty() {
                        SyntaxError::Unexpected(word)
                    } else {
                        SyntaxError::MissingBrace(span)
                    });
                };
                let quote = usize::from(is_quoted);
                labels.push(LabelSpans {
                    span: Span::new(pos, end),
                    text: Span::new(pos + quote, end - quote),
                });
                span.end = end as u32;
                pos = end;
            }
        }
    };
    Some(ItemHeader {
        word,
        labels,
        span,
        end,
    })
}

/// Returns the number of spaces and tabs before byte `at`, or `None` if anything else precedes it
/// on its line.
pub(super) fn indent(text: &[u8], at: usize) -> Option<usize> {
    let before = text[..at].iter().rev();
    let blanks = before.take_while(|byte| is_blank(byte)).count();
    let starts_line = blanks == at || text[at - blanks - 1] == b'\n';
    starts_line.then_some(blanks)
}

/// Returns the identifier that starts at byte `at`. All non-ASCII characters are treated as
/// letters.
pub(super) fn word_at(text: &[u8], at: usize) -> Option<Span> {
    text.get(at).filter(|byte| starts_word(**byte))?;
    let rest = &text[at..];
    let length = rest.iter().position(|byte| !continues_word(*byte));
    Some(Span::new(at, at + length.unwrap_or(rest.len())))
}

fn starts_word(byte: u8) -> bool {
    byte.is_ascii_alphabetic() || byte == b'_' || byte >= 0x80
}

pub(super) fn continues_word(byte: u8) -> bool {
    starts_word(byte) || byte.is_ascii_digit() || byte == b'-'
}

pub(super) fn is_blank(byte: &u8) -> bool {
    matches!(byte, b' ' | b'\t')
}

/// Returns the end of the label that starts at byte `at`. A label is an identifier or a single-line
/// quoted string.
fn label_end(text: &[u8], at: usize) -> Option<usize> {
    if text.get(at) != Some(&b'"') {
        return Some(word_at(text, at)?.range().end);
    }
    let mut pos = at + 1;
    loop {
        pos = find_string_stop(text, pos);
        match text.get(pos)? {
            b'"' => return Some(pos + 1),
            // Labels can't contain interpolations or directives, but the parser reports that later.
            b'$' | b'%' => pos += 2,
            _ => return None,
        }
    }
}

/// Returns the offset of the word that begins the line at byte `line`. Returns `None` if the line
/// doesn't begin with a word, or is indented by more than `indent`.
#[inline]
pub(super) fn word_start(text: &[u8], line: usize, indent: usize) -> Option<usize> {
    let blanks = text[line..]
        .iter()
        .take(indent)
        .take_while(|byte| is_blank(byte))
        .count();
    let at = line + blanks;
    text.get(at).filter(|byte| starts_word(**byte)).map(|_| at)
}

/// Whether `line` starts with a known top-level keyword, followed by a label or `{` as that keyword
/// requires.
pub(super) fn is_header(line: &[u8]) -> bool {
    let Some(word) = word_at(line, 0) else {
        return false;
    };
    let rest = trim_blanks(&line[word.range().end..]);
    let word = &line[word.range()];
    if UNLABELED_KEYWORDS.contains(&word) {
        return rest.first() == Some(&b'{');
    }
    LABELED_KEYWORDS.contains(&word)
        && match rest.first() {
            Some(b'"') => true,
            Some(byte) => starts_word(*byte) && brace_follows(rest),
            None => false,
        }
}

/// Whether `line` starts like a block or attribute, regardless of its keyword or name.
pub(super) fn is_item(line: &[u8]) -> bool {
    let Some(word) = word_at(line, 0) else {
        return false;
    };
    match trim_blanks(&line[word.range().end..]) {
        [b'=', b'=' | b'>', ..] => false,
        [b'=', ..] => true,
        rest => brace_follows(rest),
    }
}

/// Whether `rest` consists of zero or more labels followed by a `{` on the same line.
fn brace_follows(mut rest: &[u8]) -> bool {
    while rest.first() != Some(&b'{') {
        match label_end(rest, 0) {
            Some(end) => rest = trim_blanks(&rest[end..]),
            None => return false,
        }
    }
    true
}

fn trim_blanks(text: &[u8]) -> &[u8] {
    let blanks = text.iter().take_while(|byte| is_blank(byte)).count();
    &text[blanks..]
}
