//! Splits a text into top-level chunks, even if it is broken.

use gantrycd_base::text::{Source, Span};
use memchr::{memchr, memmem, memrchr};

use super::header::{self, HeaderEnd, ItemHeader};
use super::lexer::{Lexer, StopReason};
use super::{Block, Chunk, ChunkKind, SyntaxError, parser};

/// All chunks of `source` in order. Every byte is in exactly one.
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
    /// The first chunk that an unmatched closing bracket may still extend.
    first_extendable: usize,
}

impl Splitter<'_> {
    fn push(&mut self, start: usize, kind: ChunkKind) {
        let span = Span::new(start, self.lexer.pos);
        self.chunks.push(Chunk { span, kind });
    }

    /// Reads white space and comments.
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

    /// Whether a block or an attribute ends before `start` on the same line.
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
        // a header within the block is a sign that the block ended too late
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
        // parsing costs about ten times as much as lexing
        self.lexer.budget = self.lexer.budget.saturating_sub(10 * span.len());
        parser::is_valid(self.source, span)
    }

    /// Ends an item that never closes before the next line that looks like an item, or with the
    /// text.
    fn end_unclosed_item(&mut self, floor: usize) {
        let resume = self.lexer.resume_point(self.is_indented(floor));
        self.lexer.error = self.lexer.error.or(self.lexer.unclosed_error(resume));
        let end = resume.map_or(self.text.len(), |point| point.line.max(floor));
        let read_again = self.lexer.pos.saturating_sub(end);
        self.lexer.budget = self.lexer.budget.saturating_sub(read_again);
        self.lexer.pos = self.code_end(floor, end);
    }

    /// Ends an unclosed item before the first header in it, at any indentation. Searches from byte
    /// `from`.
    fn end_before_header(&mut self, from: usize, floor: usize) {
        let mut lexer = Lexer::new(&self.text[..self.lexer.pos], from.min(self.lexer.pos), ());
        lexer.reset(usize::MAX, true);
        lexer.run();
        if let Some(header) = lexer.first_header() {
            self.lexer.pos = self.code_end(floor, header.line.max(floor));
        }
    }

    /// Whether the next line with text after byte `at` is indented deeper than the current item.
    fn is_indented(&self, at: usize) -> bool {
        let rest = &self.text[self.lexer.line_end(at)..];
        let code = rest.len() - rest.trim_ascii_start().len();
        let blanks = rest[..code].iter().rev();
        blanks.take_while(|byte| header::is_blank(byte)).count() > self.lexer.indent
    }

    /// The end of the code between `floor` and `end`. White space and comments on their own lines
    /// belong to the next item.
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

    /// Reads text that is neither a block nor an attribute. It ends before the next line that looks
    /// like one, or with the bracket that closes a broken block.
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

    /// Whether the line that starts at byte `line` starts an item: certainly, because of its
    /// keyword, or probably, because it has the form of one and is not indented deeper than
    /// `indent`.
    fn starts_item(&self, line: usize, indent: usize) -> bool {
        header::word_start(self.text, line, usize::MAX).is_some_and(|at| {
            header::is_header(&self.text[at..])
                || at - line <= indent && header::is_item(&self.text[at..])
        })
    }

    /// Handles an unmatched closing bracket: perhaps the block before it ended too early. If so,
    /// that block is extended to the bracket, and takes the indented items between.
    fn extend_last_block(&mut self, error: SyntaxError) {
        let mut has_indented_items = false;
        // each chunk is checked for one bracket only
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

    /// Whether a block that is not indented ended before its real end: its last line is not just
    /// `}`. A block on one line counts as complete if a blank line or a comment follows.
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
