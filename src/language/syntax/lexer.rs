//! A minimal HCL lexer that finds the bracket that closes an item (a block or attribute), without
//! parsing its contents.
//!
//! It only recognizes the syntax that can hide a bracket: strings, templates, heredocs and
//! comments. Because a half-typed item may never be closed, it also records resume points: lines
//! that look like the start of the next item.
//!
//! The lexer uses an explicit stack instead of recursion, so it supports any nesting depth. It
//! reads each byte once, except for text that it initially took to be part of an unclosed heredoc.

use gantrycd_base::text::Span;
use memchr::{memchr, memchr_iter, memmem, memrchr};

use super::string_text::{
    byte_set, find_heredoc_stop, find_string_stop, heredoc_end, heredoc_start,
};
use super::{SyntaxError, header};

/// Callbacks for the comments and lines that the lexer passes.
pub(super) trait LexerObserver {
    /// Called for each comment. `span` includes the delimiters but not the line ending, and `depth`
    /// is the number of open delimiters.
    fn on_comment(&mut self, _span: Span, _depth: usize) {}

    /// Called at the start of each line inside brackets, except in the text of a string or heredoc.
    fn on_line(&mut self, _start: usize, _depth: usize) {}
}

impl LexerObserver for () {}

/// Why the lexer stopped.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum StopReason {
    /// The outermost bracket, string or heredoc was closed, and the lexer is just past its end.
    Closed,
    /// The next byte is a `\n`, and no bracket is open.
    LineEnd,
    /// The next byte is a closing bracket, but no bracket is open.
    UnmatchedBracket,
    /// The lexer reached the end of the text, or gave up because reading further is pointless.
    /// Brackets may still be open.
    End,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum DelimiterKind {
    Paren,
    Square,
    Brace,
    /// `${` or `%{`.
    Template,
    Quote,
    Heredoc,
}

#[derive(Clone, Copy)]
struct OpenDelimiter {
    pos: u32,
    kind: DelimiterKind,
}

struct OpenHeredoc {
    /// The heredoc's index in the stack of open delimiters.
    stack_index: usize,
    marker: Span,
    /// The first lines inside the heredoc that look like the start of an item.
    resume_points: ResumePoints,
    /// The offset after a malformed end marker: the first line that starts with the marker but has
    /// other text after it.
    inexact_end: Option<usize>,
}

/// A line at which to resume if the open brackets turn out never to be closed.
#[derive(Clone, Copy)]
pub(super) struct ResumePoint {
    /// The offset at which the line starts.
    pub line: usize,
    /// The offset of the innermost delimiter that is open at this line.
    innermost: Option<u32>,
}

/// The first lines seen that look like the start of a top-level item.
#[derive(Clone, Copy, Default)]
struct ResumePoints {
    /// The first line that starts with a known top-level keyword, such as `resource`.
    header: Option<ResumePoint>,
    /// The first line that merely looks like a block or attribute, if it comes before `header`.
    item: Option<ResumePoint>,
}

/// The bytes that can open, close or hide a bracket, or end a line.
const SPECIAL_IN_CODE: [bool; 256] = byte_set(b"\n\"()[]{}#/<");

pub(super) struct Lexer<'a, N> {
    text: &'a [u8],
    /// The offset of the next byte to read.
    pub pos: usize,
    pub observer: N,
    /// The first syntax error since the last [`Lexer::reset`].
    pub error: Option<SyntaxError>,
    /// How many more bytes may be reread during error recovery. Without this limit, a file with
    /// many broken blocks would be scanned once per block, which takes quadratic time.
    pub budget: usize,
    /// Whether to stop at the first line that looks like a top-level block header.
    stops_at_header: bool,
    /// The indentation of the current item. Lines that are indented further aren't considered as
    /// resume points.
    pub indent: usize,
    resume_points: ResumePoints,
    stack: Vec<OpenDelimiter>,
    heredocs: Vec<OpenHeredoc>,
    /// The most recent run of comments outside brackets that are separated only by whitespace.
    last_comments: Span,
    /// Caches the last search for `*/`: the offset where it started, and the match, if any.
    comment_end: (usize, Option<usize>),
}

impl<'a, N: LexerObserver> Lexer<'a, N> {
    pub(crate) fn new(text: &'a [u8], pos: usize, observer: N) -> Self {
        Self {
            text,
            pos,
            observer,
            error: None,
            budget: 16 * text.len(),
            stops_at_header: false,
            indent: 0,
            resume_points: ResumePoints::default(),
            stack: Vec::new(),
            heredocs: Vec::new(),
            last_comments: Span::empty_at(0),
            comment_end: (usize::MAX, None),
        }
    }

    /// Prepares to read a new item that is indented by `indent` bytes, discarding any open
    /// delimiters and errors.
    pub(crate) fn reset(&mut self, indent: usize, stops_at_header: bool) {
        self.error = None;
        self.stops_at_header = stops_at_header;
        self.indent = indent;
        self.resume_points = ResumePoints::default();
        self.stack.clear();
        self.heredocs.clear();
    }

    /// The first line inside brackets that looks like a top-level block header.
    pub(crate) fn first_header(&self) -> Option<ResumePoint> {
        self.resume_points.header
    }

    /// Picks the best line at which to resume if the open brackets are never closed.
    ///
    /// `is_indented` says that the item's contents are indented further than its first line. In
    /// that case, any line that looks like an item and isn't indented is trusted to start the next
    /// one, even without a known keyword.
    pub(crate) fn resume_point(&self, is_indented: bool) -> Option<ResumePoint> {
        let ResumePoints { header, item } = self.resume_points;
        let mut heredocs = self.heredocs.iter().map(|heredoc| heredoc.resume_points);
        // `item` is only recorded before the first header, so it is the earlier of the two.
        let certain = if is_indented { item.or(header) } else { header };
        certain
            .or_else(|| heredocs.clone().find_map(|points| points.header))
            .or(item)
            .or_else(|| heredocs.find_map(|points| points.item))
    }

    /// Returns the error for an item that is cut off at `resume`, or at the end of the text. The
    /// error points at the innermost open bracket.
    pub(crate) fn unclosed_error(&self, resume: Option<ResumePoint>) -> Option<SyntaxError> {
        let innermost = match resume {
            Some(point) => point.innermost,
            None => self.innermost(),
        };
        let at = innermost? as usize;
        Some(SyntaxError::UnclosedBracket(Span::new(at, at + 1)))
    }

    fn innermost(&self) -> Option<u32> {
        self.stack.last().map(|delimiter| delimiter.pos)
    }

    fn add_error(&mut self, error: SyntaxError) {
        self.error.get_or_insert(error);
    }

    /// Scans forward from `pos` until there is a [`StopReason`].
    pub(crate) fn run(&mut self) -> StopReason {
        loop {
            let stop = match self.stack.last().map(|delimiter| delimiter.kind) {
                Some(DelimiterKind::Quote) => self.scan_string(),
                Some(DelimiterKind::Heredoc) => self.scan_heredoc(),
                _ => self.scan_code(),
            };
            if let Some(stop) = stop {
                return stop;
            }
        }
    }

    /// Skips ahead to the next special byte in code, and handles the token that starts there.
    fn scan_code(&mut self) -> Option<StopReason> {
        let mut rest = self.text[self.pos..].iter();
        let Some(length) = rest.position(|byte| SPECIAL_IN_CODE[*byte as usize]) else {
            self.pos = self.text.len();
            return self.end_unclosed();
        };
        self.pos += length;
        match self.text[self.pos..] {
            [b'\n', ..] if self.stack.is_empty() => return Some(StopReason::LineEnd),
            [b'\n', ..] => {
                self.pos += 1;
                self.observer.on_line(self.pos, self.stack.len());
                if !self.end_heredoc_in_template() && self.should_stop_at_line() {
                    return Some(StopReason::End);
                }
            }
            [b'"', ..] => self.open(DelimiterKind::Quote, 1),
            [b'(', ..] => self.open(DelimiterKind::Paren, 1),
            [b'[', ..] => self.open(DelimiterKind::Square, 1),
            [b'{', ..] => self.open(DelimiterKind::Brace, 1),
            [closer @ (b')' | b']' | b'}'), ..] => return self.close(closer),
            [b'#', ..] | [b'/', b'/', ..] => self.add_comment(self.line_end(self.pos)),
            [b'/', b'*', ..] => match self.block_comment_end(self.pos) {
                Some(end) => self.add_comment(end),
                None => {
                    let mark = Span::new(self.pos, self.pos + 2);
                    self.add_error(SyntaxError::UnclosedComment(mark));
                    self.pos = self.line_end(self.pos);
                }
            },
            _ => match heredoc_start(self.text, self.pos) {
                Some((marker, first_line)) => {
                    self.heredocs.push(OpenHeredoc {
                        stack_index: self.stack.len(),
                        marker,
                        resume_points: ResumePoints::default(),
                        inexact_end: None,
                    });
                    self.open(DelimiterKind::Heredoc, first_line - self.pos);
                }
                None => self.pos += 1,
            },
        }
        None
    }

    /// Consumes an opening delimiter of `length` bytes.
    fn open(&mut self, kind: DelimiterKind, length: usize) {
        let pos = self.pos as u32;
        self.stack.push(OpenDelimiter { pos, kind });
        self.pos += length;
    }

    /// Handles a closing bracket.
    ///
    /// A `}` also closes any `(` or `[` that is still open inside its braces, whereas `)` and `]`
    /// only close their own kind. This keeps the effect of a typo local.
    fn close(&mut self, closer: u8) -> Option<StopReason> {
        while let Some(&OpenDelimiter { pos, kind }) = self.stack.last() {
            let expected = match kind {
                DelimiterKind::Paren => b')',
                DelimiterKind::Square => b']',
                _ => b'}',
            };
            if closer == expected {
                self.pos += 1;
                return self.pop();
            }
            if closer != b'}' {
                let closer = Span::new(self.pos, self.pos + 1);
                self.add_error(SyntaxError::UnmatchedBracket(closer));
                self.pos += 1;
                return None;
            }
            self.stack.pop();
            let opener = Span::new(pos as usize, pos as usize + 1);
            self.add_error(SyntaxError::UnclosedBracket(opener));
        }
        Some(StopReason::UnmatchedBracket)
    }

    /// Closes the innermost delimiter, and stops if it was the last one.
    fn pop(&mut self) -> Option<StopReason> {
        self.stack.pop();
        self.stack.is_empty().then_some(StopReason::Closed)
    }

    /// Scans a quoted string up to its end, or up to the next `${` or `%{`.
    fn scan_string(&mut self) -> Option<StopReason> {
        self.pos = find_string_stop(self.text, self.pos);
        match self.text.get(self.pos) {
            Some(b'"') => {
                self.pos += 1;
                return self.pop();
            }
            Some(b'$' | b'%') => self.open(DelimiterKind::Template, 2),
            _ => self.end_unclosed_string(),
        }
        None
    }

    /// Recovers from a missing quote by ending the innermost string at the end of its line. Any
    /// enclosing string that was opened on the same line ends there too.
    fn end_unclosed_string(&mut self) {
        let Some(OpenDelimiter { pos, .. }) = self.stack.pop() else {
            return;
        };
        let quoted = Span::new(pos as usize, self.line_end(pos as usize));
        self.add_error(SyntaxError::UnclosedQuote(quoted));
        let line = memrchr(b'\n', &self.text[..self.pos]).map_or(0, |newline| newline + 1);
        let is_before_line = |delimiter: &OpenDelimiter| (delimiter.pos as usize) < line;
        let first_on_line = self.stack.partition_point(is_before_line);
        let mut on_line = self.stack[first_on_line..].iter();
        if let Some(outermost) =
            on_line.position(|delimiter| delimiter.kind == DelimiterKind::Quote)
        {
            self.stack.truncate(first_on_line + outermost);
        }
        self.pos = self.line_end(self.pos);
    }

    /// Scans a heredoc up to the next line, its end marker, or the next `${` or `%{`.
    fn scan_heredoc(&mut self) -> Option<StopReason> {
        if self.text[..self.pos].ends_with(b"\n") {
            let marker = self.heredocs[self.heredocs.len() - 1].marker;
            if let Some(end) = heredoc_end(self.text, self.pos, &self.text[marker.range()]) {
                self.pos = end;
                self.heredocs.pop();
                return self.pop();
            }
            if self.should_abandon_heredoc() {
                return self.end_unclosed();
            }
        }
        self.pos = find_heredoc_stop(self.text, self.pos);
        match self.text.get(self.pos) {
            Some(b'\n') => self.pos += 1,
            Some(_) => self.open(DelimiterKind::Template, 2),
            None => return self.end_unclosed(),
        }
        None
    }

    /// Inspects the heredoc line that starts at `pos`, and returns whether to give up on finding
    /// the end marker.
    ///
    /// A block header alone isn't enough, since a heredoc may contain HCL. But if a header is
    /// followed by another heredoc with the same marker, the next end marker must belong to that
    /// one. The search also stops once the budget is exhausted and there is a line to resume at.
    fn should_abandon_heredoc(&mut self) -> bool {
        let text = self.text;
        let start = self.pos;
        let innermost = self.innermost();
        let line = &text[start..self.line_end(start)];
        let content = line.trim_ascii();
        let last = self.heredocs.len() - 1;
        let heredoc = &mut self.heredocs[last];
        let marker = &text[heredoc.marker.range()];
        if heredoc.resume_points.header.is_some()
            && let Some(before) = content.strip_suffix(marker)
            && (before.ends_with(b"<<") || before.ends_with(b"<<-"))
        {
            return true;
        }
        let points = &mut heredoc.resume_points;
        points.add_line(text, start, self.indent, innermost);
        if heredoc.inexact_end.is_none()
            && points.header.is_none()
            && let Some(rest) = content.strip_prefix(marker)
            && !rest.first().copied().is_some_and(header::continues_word)
        {
            let blanks = line.len() - line.trim_ascii_start().len();
            heredoc.inexact_end = Some(start + blanks + marker.len());
        }
        self.budget == 0
            && (heredoc.inexact_end.is_some() || points.item.or(points.header).is_some())
    }

    /// If the line at `pos` is a heredoc's end marker, closes the heredoc even though a `${` or
    /// `%{` inside it is still open. Returns whether it did.
    fn end_heredoc_in_template(&mut self) -> bool {
        let Some(heredoc) = self.heredocs.last() else {
            return false;
        };
        let marker = &self.text[heredoc.marker.range()];
        let Some(end) = heredoc_end(self.text, self.pos, marker) else {
            return false;
        };
        let stack_index = heredoc.stack_index;
        if let Some(template) = self.stack.get(stack_index + 1) {
            let opener = Span::new(template.pos as usize, template.pos as usize + 2);
            self.add_error(SyntaxError::UnclosedBracket(opener));
        }
        self.pos = end;
        self.stack.truncate(stack_index);
        self.heredocs.pop();
        true
    }

    /// Handles delimiters that will never be closed. If the outermost heredoc has a malformed end
    /// marker, rewinds to that marker and continues from there. Otherwise, stops.
    fn end_unclosed(&mut self) -> Option<StopReason> {
        let Some(heredoc) = self.heredocs.first() else {
            return Some(StopReason::End);
        };
        let stack_index = heredoc.stack_index;
        let marker = heredoc.marker;
        let Some(end) = heredoc.inexact_end else {
            let start = self.stack[stack_index].pos as usize;
            let opener = Span::new(start, marker.range().end);
            self.add_error(SyntaxError::UnclosedHeredoc(opener));
            return Some(StopReason::End);
        };
        let end_marker = Span::new(end - marker.len(), end);
        self.add_error(SyntaxError::HeredocEndNotAlone(end_marker));
        self.budget = self.budget.saturating_sub(self.pos.saturating_sub(end));
        self.pos = end;
        self.stack.truncate(stack_index);
        self.heredocs.clear();
        let is_before = |point: &ResumePoint| point.line < end;
        self.resume_points.header = self.resume_points.header.filter(is_before);
        self.resume_points.item = self.resume_points.item.filter(is_before);
        None
    }

    /// Called at the start of a line inside brackets. Records the line as a resume point if it
    /// looks like an item, and returns whether to stop scanning.
    fn should_stop_at_line(&mut self) -> bool {
        let innermost = self.innermost();
        let points = &mut self.resume_points;
        points.add_line(self.text, self.pos, self.indent, innermost);
        let first = points.item.or(points.header);
        (self.stops_at_header && points.header.is_some())
            || first.is_some_and(|point| self.pos - point.line >= self.budget)
    }

    /// Consumes the comment from `pos` to `end`.
    fn add_comment(&mut self, end: usize) {
        let span = Span::new(self.pos, end);
        self.pos = end;
        self.observer.on_comment(span, self.stack.len());
        if self.stack.is_empty() {
            let last = self.last_comments;
            let between = self.text.get(last.range().end..span.range().start);
            let follows = between.is_some_and(|text| text.trim_ascii().is_empty());
            let start = if follows { last } else { span }.start;
            self.last_comments = Span { start, ..span };
        }
    }

    /// Returns the end of the code between `floor` and `pos`, excluding trailing whitespace and
    /// comments.
    pub(crate) fn code_end(&self, floor: usize) -> usize {
        let comments = self.last_comments.range();
        let behind = self.text.get(comments.end..self.pos);
        let end = match behind {
            Some(text) if comments.start >= floor && text.trim_ascii().is_empty() => comments.start,
            _ => self.pos,
        };
        floor + self.text[floor..end].trim_ascii_end().len()
    }

    /// Whether a bracket, string or heredoc is still open.
    pub(crate) fn is_open(&self) -> bool {
        !self.stack.is_empty()
    }

    /// Returns the end of the block comment whose `/*` is at byte `at`. Returns `None` if the
    /// comment isn't closed, or if the `/*` appears to be part of a string with a missing quote.
    pub(crate) fn block_comment_end(&mut self, at: usize) -> Option<usize> {
        let (searched_from, found) = self.comment_end;
        let start = at + 2;
        if start < searched_from || found.is_some_and(|end| end < start) {
            let end = memmem::find(&self.text[start..], b"*/").map(|length| start + length);
            self.comment_end = (start, end);
        }
        let end = self.comment_end.1? + 2;
        (!self.swallows_header(at, end)).then_some(end)
    }

    /// Whether the supposed comment from `at` to `end` starts in the middle of a word, as in
    /// `sandbox/**`, and contains a top-level block header. Any other comment ends at its first
    /// `*/`, regardless of its content.
    fn swallows_header(&self, at: usize, end: usize) -> bool {
        let joins = |byte: &u8| !byte.is_ascii_whitespace() && !b"{}[](),".contains(byte);
        self.text[..at].last().is_some_and(joins)
            && memchr_iter(b'\n', &self.text[at..end]).any(|newline| {
                header::word_start(self.text, at + newline + 1, self.indent)
                    .is_some_and(|word| header::is_header(&self.text[word..]))
            })
    }

    /// Returns the end of the line that contains byte `at`, excluding its `\n` or `\r\n`.
    pub(crate) fn line_end(&self, at: usize) -> usize {
        let newline = memchr(b'\n', &self.text[at..]);
        let end = newline.map_or(self.text.len(), |length| at + length);
        let has_return = newline.is_some() && self.text[at..end].ends_with(b"\r");
        end - usize::from(has_return)
    }
}

impl ResumePoints {
    /// Records the line that starts at byte `line` if it is the first to look like a header or an
    /// item.
    #[inline]
    fn add_line(&mut self, text: &[u8], line: usize, indent: usize, innermost: Option<u32>) {
        if self.header.is_none()
            && let Some(at) = header::word_start(text, line, indent)
        {
            let point = Some(ResumePoint { line, innermost });
            if header::is_header(&text[at..]) {
                self.header = point;
            } else if self.item.is_none() && header::is_item(&text[at..]) {
                self.item = point;
            }
        }
    }
}
