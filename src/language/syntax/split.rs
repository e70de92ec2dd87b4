//! The first stage of parsing: splits an HCL file into top-level chunks (blocks, attributes,
//! whitespace and unreadable text) by matching brackets.
//!
//! Splitting never fails. Most of this file is error recovery, so that one half-typed block doesn't
//! swallow the rest of the file. If a `}` is missing, the block ends before the next line that
//! looks like a top-level item, such as `resource "…"`. If there is one `}` too many, the block
//! that closed early is extended to cover it.

use gantrycd_base::text::{Source, Span};
use memchr::{memchr, memmem, memrchr};

use super::header::{self, HeaderEnd, ItemHeader};
use super::lexer::{Lexer, StopReason};
use super::{Block, Chunk, ChunkKind, SyntaxError, parser};

/// Splits `source` into chunks, in source order. Every byte belongs to exactly one chunk.
pub(super) fn split(source: &Source) -> Vec<Chunk> {
    let text = source.text().as_bytes();
    let mut splitter = Splitter {
        source,
        text,
        lexer: Lexer::new(text, 0, ()),
        chunks: Vec::new(),
        first_extendable: 0,
    };
    loop {
        splitter.read_space();
        if splitter.lexer.pos == text.len() {
            return splitter.chunks;
        }
        splitter.read_item();
    }
}

struct Splitter<'a> {
    source: &'a Source,
    text: &'a [u8],
    lexer: Lexer<'a, ()>,
    chunks: Vec<Chunk>,
    /// The index of the earliest chunk that may still be extended to an unmatched closing bracket.
    first_extendable: usize,
}

impl Splitter<'_> {
    fn push(&mut self, start: usize, kind: ChunkKind) {
        let span = Span::new(start, self.lexer.pos);
        self.chunks.push(Chunk { span, kind });
    }

    /// Reads whitespace and comments into a `Space` chunk, if there are any.
    fn read_space(&mut self) {
        let start = self.lexer.pos;
        self.lexer.reset(0, false);
        loop {
            let pos = self.lexer.pos;
            self.lexer.pos = match self.text[pos..] {
                [b' ' | b'\t' | b'\r' | b'\n', ..] => pos + 1,
                [b'#', ..] | [b'/', b'/', ..] => self.lexer.line_end(pos),
                [b'/', b'*', ..] => match self.lexer.block_comment_end(pos) {
                    Some(end) => end,
                    None => break,
                },
                _ => break,
            }
        }
        if start < self.lexer.pos {
            self.push(start, ChunkKind::Space);
        }
    }

    fn read_item(&mut self) {
        let start = self.lexer.pos;
        let own_indent = header::indent(self.text, start);
        let indent = own_indent.unwrap_or(0);
        let shares_line = own_indent.is_none() && self.follows_item(start);
        self.lexer.reset(indent, false);
        let lexer = &mut self.lexer;
        match header::read(self.text, start, |at| lexer.block_comment_end(at)) {
            Some(head) => match head.end {
                HeaderEnd::Brace(brace) => self.read_block(head, brace, shares_line),
                HeaderEnd::Equals => self.read_attribute(head.word, shares_line),
                HeaderEnd::Error(error) => self.read_unreadable(Some((head, error)), indent),
            },
            None => self.read_unreadable(None, indent),
        }
    }

    /// Whether the previous block or attribute ends on the same line as `start`.
    fn follows_item(&self, start: usize) -> bool {
        let last = self
            .chunks
            .iter()
            .rev()
            .find(|chunk| chunk.kind != ChunkKind::Space);
        last.is_some_and(|chunk| {
            !matches!(chunk.kind, ChunkKind::Unreadable(_))
                && memchr(b'\n', &self.text[chunk.span.range().end..start]).is_none()
        })
    }

    fn read_block(&mut self, head: ItemHeader, brace: usize, shares_line: bool) {
        let start = self.lexer.pos;
        self.lexer.pos = brace;
        let is_closed = self.lexer.run() == StopReason::Closed;
        // A top-level header inside the block suggests that the closing brace belongs to a later
        // block, so confirm by parsing.
        let is_complete = is_closed && (self.lexer.first_header().is_none() || self.parses(start));
        if !is_complete {
            self.end_unclosed_item(brace + 1);
            self.end_before_header(brace, brace + 1);
        }
        let end = self.lexer.pos - usize::from(is_complete);
        let same_line_error = shares_line.then_some(SyntaxError::NotOnOwnLine(head.span));
        let block = Block {
            keyword: head.word,
            labels: head.labels,
            header: head.span,
            body: Some(Span::new(brace + 1, end)),
            error: self.lexer.error.or(same_line_error),
        };
        self.push(start, ChunkKind::Block(block));
    }

    /// Whether the text from `start` to the lexer's position parses without errors.
    fn parses(&mut self, start: usize) -> bool {
        let span = Span::new(start, self.lexer.pos);
        // Parsing costs about ten times as much as lexing.
        self.lexer.budget = self.lexer.budget.saturating_sub(10 * span.len());
        parser::is_valid(self.source, span)
    }

    /// Ends an unclosed item before the next line that looks like a new item, or at the end of the
    /// file. The item extends at least to byte `floor`.
    fn end_unclosed_item(&mut self, floor: usize) {
        let resume = self.lexer.resume_point(self.is_indented(floor));
        self.lexer.error = self.lexer.error.or(self.lexer.unclosed_error(resume));
        let end = resume.map_or(self.text.len(), |point| point.line.max(floor));
        let read_again = self.lexer.pos.saturating_sub(end);
        self.lexer.budget = self.lexer.budget.saturating_sub(read_again);
        self.lexer.pos = self.code_end(floor, end);
    }

    /// Shortens an unclosed item so that it ends before the first top-level header it contains,
    /// however that header is indented. The search starts at byte `from`.
    fn end_before_header(&mut self, from: usize, floor: usize) {
        let mut lexer = Lexer::new(&self.text[..self.lexer.pos], from.min(self.lexer.pos), ());
        lexer.reset(usize::MAX, true);
        lexer.run();
        if let Some(header) = lexer.first_header() {
            self.lexer.pos = self.code_end(floor, header.line.max(floor));
        }
    }

    /// Whether the next non-blank line after byte `at` is indented further than the current item.
    fn is_indented(&self, at: usize) -> bool {
        let rest = &self.text[self.lexer.line_end(at)..];
        let code = rest.len() - rest.trim_ascii_start().len();
        let blanks = rest[..code].iter().rev();
        blanks.take_while(|byte| header::is_blank(byte)).count() > self.lexer.indent
    }

    /// Returns the end of the code between `floor` and `end`. Trailing whitespace and comments on
    /// their own lines are excluded, because they belong with the next item.
    fn code_end(&self, floor: usize, mut end: usize) -> usize {
        loop {
            let code = self.text[floor..end].trim_ascii_end();
            end = floor + code.len();
            let Some(line) = memrchr(b'\n', code) else {
                return end;
            };
            let content = code[line..].trim_ascii_start();
            if content.starts_with(b"#") || content.starts_with(b"//") {
                end = floor + line;
            } else if let Some(inner) = code.strip_suffix(b"*/")
                && let Some(open) = memmem::rfind(inner, b"/*")
                && memmem::find(&inner[open..], b"*/").is_none()
                && let Some(line) = memrchr(b'\n', &inner[..open])
                && inner[line..open].trim_ascii().is_empty()
            {
                end = floor + line;
            } else {
                return end;
            }
        }
    }

    fn read_attribute(&mut self, name: Span, shares_line: bool) {
        let start = self.lexer.pos;
        let floor = name.range().end + 1;
        let stop = loop {
            match self.lexer.run() {
                StopReason::Closed => {}
                stop => break stop,
            }
        };
        let is_unclosed = stop == StopReason::End && self.lexer.is_open();
        if is_unclosed || self.lexer.first_header().is_some() {
            self.end_unclosed_item(floor);
        } else {
            self.lexer.pos = self.lexer.code_end(floor);
        }
        let same_line_error = shares_line.then_some(SyntaxError::NotOnOwnLine(name));
        let kind = match self.lexer.error.or(same_line_error) {
            None => ChunkKind::Attribute { name },
            Some(error) => ChunkKind::Unreadable(error),
        };
        self.push(start, kind);
    }

    /// Reads text that isn't a well-formed start of a block or attribute. The chunk ends before the
    /// next line that looks like an item, or after the closing bracket of a broken block.
    ///
    /// If the text starts like a known top-level block, it becomes a block without a body.
    fn read_unreadable(&mut self, head: Option<(ItemHeader, SyntaxError)>, indent: usize) {
        let start = self.lexer.pos;
        self.lexer.reset(indent, true);
        let mut unmatched = None;
        loop {
            let from = self.lexer.pos;
            match self.lexer.run() {
                StopReason::Closed => {}
                StopReason::UnmatchedBracket => {
                    let at = self.lexer.pos;
                    self.lexer.pos += 1;
                    let error = SyntaxError::UnmatchedBracket(Span::new(at, at + 1));
                    if at == start {
                        self.lexer.error = Some(error);
                    }
                    if header::indent(self.text, at).is_some_and(|blanks| blanks <= indent) {
                        unmatched = Some(error);
                        break;
                    }
                }
                StopReason::LineEnd => {
                    self.lexer.pos += 1;
                    if self.starts_item(self.lexer.pos, indent) {
                        self.lexer.pos = self.code_end(start + 1, self.lexer.pos);
                        break;
                    }
                }
                StopReason::End => {
                    self.end_unclosed_item(start + 1);
                    self.end_before_header(from, start + 1);
                    break;
                }
            }
        }
        let kind = match head {
            Some((head, error)) if header::is_header(&self.text[start..]) => {
                ChunkKind::Block(Block {
                    keyword: head.word,
                    labels: head.labels,
                    header: head.span,
                    body: None,
                    error: Some(error),
                })
            }
            head => {
                let end = self.lexer.line_end(start).min(self.lexer.pos);
                let header_error = head.map(|(_, error)| error);
                let unexpected = SyntaxError::Unexpected(Span::new(start, end));
                let error = self.lexer.error.or(header_error).unwrap_or(unexpected);
                ChunkKind::Unreadable(error)
            }
        };
        self.push(start, kind);
        if let Some(error) = unmatched {
            self.extend_last_block(error);
        }
    }

    /// Whether the line at byte `line` starts a new item. A known top-level header qualifies at any
    /// indentation, and any other block or attribute only if it is indented by at most `indent`.
    fn starts_item(&self, line: usize, indent: usize) -> bool {
        header::word_start(self.text, line, usize::MAX).is_some_and(|at| {
            header::is_header(&self.text[at..])
                || at - line <= indent && header::is_item(&self.text[at..])
        })
    }

    /// Handles an unmatched closing bracket, which may mean that the preceding block closed too
    /// early. If so, extends that block to the bracket, absorbing the indented items in between.
    fn extend_last_block(&mut self, error: SyntaxError) {
        let mut has_indented_items = false;
        // Don't rescan chunks for each unmatched bracket, which would take quadratic time.
        let first_extendable = std::mem::replace(&mut self.first_extendable, self.chunks.len());
        for index in (first_extendable..self.chunks.len()).rev() {
            let Chunk { span, kind } = &self.chunks[index];
            let start = span.range().start;
            let is_bracket = index + 1 == self.chunks.len() && span.len() == 1;
            let is_indented = start > 0 && self.text[start - 1] != b'\n';
            if *kind == ChunkKind::Space {
                continue;
            }
            if is_indented && !header::is_header(&self.text[start..]) {
                has_indented_items = true;
                continue;
            }
            if is_bracket {
                continue;
            }
            let is_block = matches!(kind, ChunkKind::Block(Block { body: Some(_), .. }));
            if has_indented_items && !is_indented && is_block && self.ended_early(*span) {
                let end = self.lexer.pos as u32;
                self.chunks.truncate(index + 1);
                self.first_extendable = index + 1;
                let chunk = &mut self.chunks[index];
                chunk.span.end = end;
                if let ChunkKind::Block(block) = &mut chunk.kind {
                    block.error.get_or_insert(error);
                    block.body.iter_mut().for_each(|body| body.end = end - 1);
                }
            }
            return;
        }
    }

    /// Whether an unindented block appears to have closed before its intended end.
    ///
    /// A multiline block closed early unless its last line is just `}`. A single-line block closed
    /// early if the very next line contains code, rather than being blank or a comment.
    fn ended_early(&self, span: Span) -> bool {
        let block = &self.text[span.range()];
        let behind = &self.text[span.range().end..];
        if memchr(b'\n', block).is_some() {
            return !block.ends_with(b"\n}");
        }
        let next = behind.trim_ascii_start();
        let blanks = &behind[..behind.len() - next.len()];
        blanks.iter().filter(|byte| **byte == b'\n').count() == 1
            && !(next.starts_with(b"#") || next.starts_with(b"/"))
    }
}
