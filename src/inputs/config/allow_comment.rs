//! Parses the comment that suppresses findings, `# gantrycd-ls: allow CODE[, CODE] [-- reason]`,
//! and works out which part of the file it covers.
//!
//! At the end of a line of code, the comment covers that line. On a line of its own, it also covers
//! the block, argument or line directly below. This is different from the ignore comment, which
//! opts a resource out of having an identity.
//!
//! A comment that accepts a loss names it instead, so its position doesn't matter:
//!
//! ```hcl
//! # gantrycd-ls: allow data-loss, breaks-reader shop/aws_s3_bucket.logs delete for audit -- reason
//! ```

use std::sync::LazyLock;

use gantrycd_base::text::{Source, Span};
use gantrycd_language::syntax::{Body, Comment, CommentPosition, NestedBlock};
use regex::Regex;

use super::ConfigFile;
use super::mentions::Topic;

/// The keyword that precedes the finding codes in an allow comment.
pub const ALLOW: &str = "gantrycd-ls: allow";

static DIRECTIVE: LazyLock<Regex> = LazyLock::new(|| {
    let pattern = r"(?mx)
        (?: \# | // | /\* ) [\ \t]*
        (?<keyword> gantrycd-ls: [\ \t]* allow ) \b
        (?<rest> .*? ) \r?$";
    Regex::new(pattern).expect("the pattern is valid")
});

/// Matches a word. Separators don't end it inside quotes, as in `a/aws_vpc.main["eu, west"]`.
static WORD: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r#"(?:"(?:[^"\\]|\\.)*"|[^\s,])+"#).expect("the pattern is valid"));

/// The markers that end a comment's words.
const END_MARKERS: [&str; 3] = ["--", "#", "//"];

/// The word between a loss's causes and the stacks that it may break.
pub const FOR: &str = "for";

/// A `gantrycd-ls: allow` comment, which suppresses findings with the listed codes.
#[derive(Debug)]
pub struct AllowComment {
    /// The span of the [`ALLOW`] keyword.
    pub keyword: Span,
    /// The span of everything between the keyword and the first name or the optional reason.
    pub code_list: Span,
    /// The span of each word in `code_list`. The words aren't validated, so they may not be real
    /// finding codes.
    pub codes: Vec<Span>,
    /// The objects whose loss is accepted, each written as `STACK/ADDRESS`.
    pub names: Vec<Span>,
    /// The accepted causes of that loss, such as `delete` or an argument.
    pub causes: Vec<Span>,
    /// The stacks that the loss may break.
    pub consumers: Vec<Span>,
    /// The text after `--`, which may be empty.
    pub reason: Span,
    /// The span from the keyword to the end of the reason.
    pub span: Span,
    /// The comment applies to findings that start within this span.
    pub scope: Span,
    /// The largest `scope.end` among this comment and all earlier ones. Scopes can nest, so this is
    /// what makes a binary search possible.
    furthest_end: u32,
}

impl ConfigFile {
    /// Lists the allow comments that name no object, and that cover a finding with `code` that
    /// starts at byte `offset`.
    pub fn find_allow_comments<'a>(
        &'a self,
        code: &'a str,
        offset: u32,
    ) -> impl Iterator<Item = &'a AllowComment> {
        let comments = self.allow_comments();
        let first = comments.partition_point(|comment| comment.furthest_end < offset);
        let names_code = move |span: &Span| self.source().slice(*span) == code;
        comments[first..]
            .iter()
            .take_while(move |comment| comment.scope.start <= offset)
            .filter(move |it| it.scope.touches(offset) && it.codes.iter().any(names_code))
            .filter(|it| it.names.is_empty())
    }

    /// Returns the spans of the blocks and the argument that contain byte `offset`, outermost
    /// first.
    pub fn items_at(&self, offset: u32) -> Vec<Span> {
        let mut items = self.items_near(offset);
        items.retain(|item| item.touches(offset));
        items
    }

    /// Returns the spans of the top-level block at `offset` and of everything nested in it. If
    /// `offset` is outside any block, returns the spans of the file's top-level arguments.
    fn items_near(&self, offset: u32) -> Vec<Span> {
        match self.block_at(offset) {
            Some(block) => [
                vec![block.span],
                item_spans(&self.parse_body_uncached(block.id)),
            ]
            .concat(),
            None => item_spans(&self.top_level()),
        }
    }
}

pub(super) fn parse_allow_comments(file: &ConfigFile) -> Box<[AllowComment]> {
    let syntax = if file.mentions.contains(Topic::AllowComment) {
        file.syntax()
    } else {
        None
    };
    let comments = syntax.map_or_default(|it| it.comments());
    let mut found: Box<[AllowComment]> = (0..comments.len())
        .filter_map(|index| parse(file, &comments[index], &comments[index + 1..]))
        .collect();
    let mut end = 0;
    for comment in &mut found {
        end = comment.scope.end.max(end);
        comment.furthest_end = end;
    }
    found
}

fn parse(file: &ConfigFile, comment: &Comment, following: &[Comment]) -> Option<AllowComment> {
    let source = file.source();
    let text = source.slice(comment.span);
    let is_block = text.starts_with("/*");
    let found = DIRECTIVE.captures(if is_block {
        text.trim_suffix("*/")
    } else {
        text
    })?;
    let keyword = span_in(comment.span, found.name("keyword")?);
    let rest = span_in(comment.span, found.name("rest")?);
    let (words, end) = split_words(source, rest);
    let is_name = |word: &Span| source.slice(*word).contains('/');
    let (codes, named) = words.split_at(words.iter().position(is_name).unwrap_or(words.len()));
    let mut sides = named.splitn(2, |word| source.slice(*word) == FOR);
    let (names, causes): (Vec<_>, _) = sides.next()?.iter().copied().partition(is_name);
    let tail = source.slice(end..rest.end).trim_end();
    let reason = tail.strip_prefix("--").map_or("", str::trim_start);
    let last = end + tail.len() as u32;
    Some(AllowComment {
        keyword,
        code_list: Span {
            start: rest.start,
            end: names.first().map_or(end, |it| it.start - 1),
        },
        codes: codes.to_vec(),
        names,
        causes,
        consumers: sides.next().unwrap_or_default().to_vec(),
        reason: Span {
            start: last - reason.len() as u32,
            end: last,
        },
        span: Span {
            start: keyword.start,
            end: last,
        },
        scope: scope(file, comment, following),
        furthest_end: 0,
    })
}

/// Returns the words in `span`, and the offset at which they end. A marker may directly follow a
/// code, but not a name, since a directory can be called `a--b`.
fn split_words(source: &Source, span: Span) -> (Vec<Span>, u32) {
    let mut words = Vec::new();
    for found in WORD.find_iter(source.slice(span)) {
        let (word, text) = (span_in(span, found), found.as_str());
        let markers = END_MARKERS.iter().filter_map(|it| text.find(it));
        let is_name =
            |at: usize| at > 0 && text.split("//").next().is_some_and(|it| it.contains('/'));
        let Some(marker) = markers.min().filter(|at| !is_name(*at)) else {
            words.push(word);
            continue;
        };
        let end = word.start + marker as u32;
        words.extend((marker > 0).then_some(Span { end, ..word }));
        return (words, end);
    }
    (words, span.end)
}

fn span_in(searched: Span, found: regex::Match) -> Span {
    Span::new(found.start(), found.end()).shifted(searched.start)
}

/// Returns the span that an allow comment covers: its own line and, unless it follows code on that
/// line, the block, argument or line directly below.
fn scope(file: &ConfigFile, comment: &Comment, following: &[Comment]) -> Span {
    let source = file.source();
    let start = source.line_start(comment.span.start);
    let is_after_code = !matches!(comment.position, CommentPosition::Above(_))
        && !source.slice(start..comment.span.start).trim().is_empty();
    let next = if is_after_code {
        None
    } else {
        next_code(source.text(), comment, following)
    };
    let end = next.map_or(comment.span.end, |next| {
        let item = file
            .items_near(next)
            .into_iter()
            .find(|item| item.start == next);
        item.unwrap_or_else(|| source.first_line(Span::new(next as usize, source.text().len())))
            .end
    });
    Span { start, end }
}

/// Returns the offset of the code that follows `comment`, skipping further comments. Returns `None`
/// if a blank line comes first.
fn next_code(text: &str, comment: &Comment, following: &[Comment]) -> Option<u32> {
    let mut end = comment.span.range().end;
    let mut following = following.iter().map(|comment| comment.span.range());
    loop {
        let next = text.len() - text[end..].trim_start().len();
        if text[end..next].matches('\n').count() > 1 {
            return None;
        }
        match following.next() {
            Some(comment) if comment.start == next => end = comment.end,
            _ => return Some(next as u32),
        }
    }
}

/// Returns the spans of all arguments and blocks in `body`, at any depth. Each block precedes its
/// contents.
fn item_spans(body: &Body) -> Vec<Span> {
    let arguments = body.attributes.iter().map(|argument| Span {
        start: argument.name.span.start,
        end: argument.value.span.end,
    });
    arguments
        .chain(body.blocks.iter().flat_map(|block| block_spans(block)))
        .collect()
}

fn block_spans(block: &NestedBlock) -> Vec<Span> {
    let items = item_spans(&block.body);
    let end = items
        .iter()
        .map(|item| item.end)
        .fold(block.header.end, u32::max);
    [
        vec![Span {
            end,
            ..block.header
        }],
        items,
    ]
    .concat()
}
