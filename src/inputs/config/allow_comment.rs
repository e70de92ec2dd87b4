//! Parses the comment that suppresses findings, `# gantrycd-ls: allow CODE[, CODE] [-- reason]`,
//! and works out which part of the file it covers.
//!
//! At the end of a line of code, the comment covers that line. On a line of its own, it also covers
//! the block, argument or line directly below. This is different from the ignore comment, which
//! opts a resource out of having an identity.

use std::sync::LazyLock;

use gantrycd_base::text::Span;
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
        (?<codes> .*? ) (?: -- | \*/ | \# | // | \r?$ )";
    Regex::new(pattern).expect("the pattern is valid")
});

static CODE: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"[^\s,]+").expect("the pattern is valid"));

/// A `gantrycd-ls: allow` comment, which suppresses findings with the listed codes.
#[derive(Debug)]
pub struct AllowComment {
    /// The span of the [`ALLOW`] keyword.
    pub keyword: Span,
    /// The span of everything between the keyword and the optional reason.
    pub code_list: Span,
    /// The span of each word in `code_list`. The words aren't validated, so they may not be real
    /// finding codes.
    pub codes: Vec<Span>,
    /// The comment applies to findings that start within this span.
    pub scope: Span,
    /// The largest `scope.end` among this comment and all earlier ones. Scopes can nest, so this is
    /// what makes a binary search possible.
    furthest_end: u32,
}

impl ConfigFile {
    /// Lists the allow comments that suppress a finding with `code` that starts at byte `offset`.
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
    let found = DIRECTIVE.captures(file.source().slice(comment.span))?;
    let code_list = span_in(comment.span, found.name("codes")?);
    let codes = CODE.find_iter(file.source().slice(code_list));
    Some(AllowComment {
        keyword: span_in(comment.span, found.name("keyword")?),
        code_list,
        codes: codes.map(|code| span_in(code_list, code)).collect(),
        scope: scope(file, comment, following),
        furthest_end: 0,
    })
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
