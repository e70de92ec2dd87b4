//! Finds the comments in an HCL file, and determines which top-level block each one belongs to.
//!
//! The syntax tree doesn't include comments, but some of them have a meaning, such as the ignore
//! comment on a resource. Whether such a comment applies depends on its [`CommentPosition`]:
//! directly above a block, on its header line, in its body or somewhere else.

use std::ops::Range;

use gantrycd_base::text::Span;

use super::lexer::{Lexer, LexerObserver, StopReason};
use super::{BlockId, HclFile, header};

/// A line or block comment in an HCL file.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Comment {
    /// The comment, including its delimiters but not the line ending.
    pub span: Span,
    /// The block that the comment belongs to, and where it is relative to that block.
    pub position: CommentPosition,
}

/// Where a comment is relative to the top-level blocks of its file.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum CommentPosition {
    /// The comment is on its own line above the block, with no blank line in between. Other
    /// comments may separate the two.
    Above(BlockId),
    /// The comment follows the block's `{`, at the end of the same line.
    HeaderLine(BlockId),
    /// The comment is directly in the block's body, either on its own line or next to an attribute.
    Body(BlockId),
    /// The comment is in another part of the block: in a nested block, in a value, in the header or
    /// after the closing brace.
    Nested(BlockId),
    /// The comment doesn't belong to any block.
    Elsewhere,
}

impl HclFile {
    /// Returns all comments in source order. This rescans the whole file.
    pub fn comments(&self) -> Vec<Comment> {
        self.comments_of_items(0..self.index.len())
    }

    /// Returns the comments inside, before and after the top-level item at byte `offset`. If
    /// `offset` is between items, the preceding item is used.
    pub fn comments_near(&self, offset: u32) -> Vec<Comment> {
        let count = self.index.count_started(offset);
        self.comments_of_items(count.saturating_sub(1)..count)
    }

    fn comments_of_items(&self, items: Range<usize>) -> Vec<Comment> {
        let mut comments = Vec::new();
        for index in items.clone() {
            self.add_space_comments(index, &mut comments);
            match self.index.block(index) {
                Some((span, ..)) if !may_have_comment(self.source.slice(span)) => {}
                Some((span, body, _)) => {
                    let body_start = body.map_or(span.end, |body| body.start) as usize;
                    let observer = BlockComments {
                        text: &self.source.text().as_bytes()[..span.range().end],
                        id: BlockId(index as u32),
                        body_start,
                        header_line_end: Some(body_start),
                        statement_start: body_start,
                        comments: std::mem::take(&mut comments),
                    };
                    comments = self.observe(span, observer).comments;
                }
                None => self.add_other_comments(self.index.span(index), &mut comments),
            }
        }
        self.add_space_comments(items.end, &mut comments);
        comments
    }

    /// Runs the lexer over `span`, and returns the observer with whatever it has collected.
    fn observe<N: LexerObserver>(&self, span: Span, observer: N) -> N {
        let text = &self.source.text().as_bytes()[..span.range().end];
        let mut lexer = Lexer::new(text, span.range().start, observer);
        loop {
            match lexer.run() {
                StopReason::End => return lexer.observer,
                StopReason::Closed => {}
                StopReason::LineEnd | StopReason::UnmatchedBracket => lexer.pos += 1,
            }
        }
    }

    fn add_other_comments(&self, span: Span, comments: &mut Vec<Comment>) {
        let spans = self.observe(span, CommentSpans::default()).0;
        comments.extend(spans.into_iter().map(|span| Comment {
            span,
            position: CommentPosition::Elsewhere,
        }));
    }

    /// Adds the comments between the item at `index` and the previous item, attributing them to
    /// either one where appropriate.
    fn add_space_comments(&self, index: usize, comments: &mut Vec<Comment>) {
        let space = self.index.space_before(&self.source, index);
        let first = comments.len();
        self.add_other_comments(space, comments);
        let count_lines = |start, end| {
            self.source
                .slice(Span { start, end })
                .bytes()
                .filter(|byte| *byte == b'\n')
                .count()
        };
        let previous = index
            .checked_sub(1)
            .and_then(|index| self.index.block(index));
        if let Some((span, body, _)) = previous {
            let id = BlockId(index as u32 - 1);
            for comment in &mut comments[first..] {
                if count_lines(span.end, comment.span.start) > 0 {
                    break;
                }
                comment.position = match body {
                    Some(body) if count_lines(body.start, comment.span.start) == 0 => {
                        CommentPosition::HeaderLine(id)
                    }
                    _ => CommentPosition::Nested(id),
                };
            }
        }
        if let Some((block, ..)) = self.index.block(index) {
            let header_line = self.source.line_start(block.start);
            let mut next = block.start;
            for comment in comments[first..].iter_mut().rev() {
                let Span { start, end } = comment.span;
                let follows_item = self.source.line_start(start) < space.start;
                if follows_item || count_lines(end, next) > 1 {
                    break;
                }
                if end < header_line {
                    comment.position = CommentPosition::Above(BlockId(index as u32));
                }
                next = start;
            }
        }
    }
}

#[derive(Default)]
struct CommentSpans(Vec<Span>);

impl LexerObserver for CommentSpans {
    fn on_comment(&mut self, span: Span, _depth: usize) {
        self.0.push(span);
    }
}

/// Collects and classifies the comments between a block's keyword and its closing brace.
struct BlockComments<'a> {
    text: &'a [u8],
    id: BlockId,
    body_start: usize,
    /// The end of the `{`, or of the last comment that directly follows it on the same line. `None`
    /// once no further comment can be on the header line.
    header_line_end: Option<usize>,
    /// The start of the current attribute or nested block, including any leading whitespace.
    statement_start: usize,
    comments: Vec<Comment>,
}

impl LexerObserver for BlockComments<'_> {
    fn on_line(&mut self, start: usize, depth: usize) {
        if depth == 1 {
            self.statement_start = start;
        }
    }

    fn on_comment(&mut self, span: Span, depth: usize) {
        let position = if span.range().start < self.body_start || depth > 1 {
            CommentPosition::Nested(self.id)
        } else if self.is_on_header_line(span) {
            CommentPosition::HeaderLine(self.id)
        } else if self.is_in_body(span) {
            CommentPosition::Body(self.id)
        } else {
            CommentPosition::Nested(self.id)
        };
        self.comments.push(Comment { span, position });
    }
}

impl BlockComments<'_> {
    fn is_on_header_line(&mut self, span: Span) -> bool {
        let Some(line_end) = self.header_line_end else {
            return false;
        };
        let follows_brace = self.text[line_end..span.range().start]
            .iter()
            .all(header::is_blank);
        let is_multiline = self.text[span.range()].contains(&b'\n');
        self.header_line_end = (follows_brace && !is_multiline).then_some(span.range().end);
        let mut behind = self.text[span.range().end..]
            .iter()
            .skip_while(|byte| matches!(byte, b' ' | b'\t' | b'\r'));
        follows_brace && matches!(behind.next(), Some(b'\n' | b'#' | b'/'))
    }

    /// Whether a comment at the top level of the body is on its own line or next to an attribute,
    /// as opposed to next to a nested block.
    fn is_in_body(&mut self, span: Span) -> bool {
        let before = &self.text[self.statement_start..span.range().start];
        let blanks = before.len() - before.trim_ascii_start().len();
        if blanks == before.len() {
            self.statement_start = span.range().end;
            return true;
        }
        let name = header::word_at(self.text, self.statement_start + blanks);
        name.is_some_and(|name| {
            let behind = &self.text[name.range().end..span.range().start];
            behind.trim_ascii_start().starts_with(b"=")
        })
    }
}

fn may_have_comment(text: &str) -> bool {
    let text = text.as_bytes();
    memchr::memchr2_iter(b'#', b'/', text)
        .any(|at| matches!(text[at..], [b'#', ..] | [b'/', b'/' | b'*', ..]))
}
