//! An error-tolerant, recursive descent parser for HCL bodies and expressions. This is the second
//! parsing stage, which runs on demand after a file has been split into top-level blocks. This file
//! contains the entry points and shared helpers, and the grammar is in the submodules.
//!
//! A syntax error propagates up to the function that is parsing the nearest enclosing bracket,
//! which records it and recovers. The broken entry, element or attribute becomes
//! [`ExpressionKind::Unreadable`], and its neighbors are unaffected. A budget limits how much text
//! recovery may reread, so parsing takes linear time.

mod body;
mod expression;
mod template;

use std::sync::Arc;

use gantrycd_base::limits::Limit;
use gantrycd_base::text::{Source, Span};
use gantrycd_base::work::Work;

use super::expression::{Body, Expression, Name, unreadable};
use super::lexer::{Lexer, StopReason};
use super::string_text::{byte_set, heredoc_start};
use super::{Block, BlockId, ChunkKind, HclFile, SyntaxError, header};

/// The maximum height of a syntax tree.
const MAX_DEPTH: u32 = Limit::Nesting.usual_maximum() as u32;

/// A lookup table of the ASCII characters allowed in an identifier.
const IN_WORD: [bool; 256] =
    byte_set(b"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-");

impl HclFile {
    /// Parses the body of a block. Syntax errors are in [`Body::errors`].
    ///
    /// # Panics
    /// May panic if `id` belongs to another file.
    pub fn parse_body(&self, id: BlockId) -> Body {
        Work::ParsedBlocks.add(1);
        let Some((_, span, error)) = self.index.block(id.index()) else {
            panic!("{id:?} belongs to another file");
        };
        let Some(span) = span else {
            return Body {
                errors: error.into_iter().collect(),
                ..Body::default()
            };
        };
        let mut parser = Parser::new(&self.source, span).with_split_error(error);
        let mut body = parser.parse_items(true);
        // The parser only sees the body, so it can't tell that the closing brace is missing.
        if let Some(SyntaxError::UnclosedBracket(_)) = error
            && body.errors.is_empty()
        {
            body.errors.extend(error);
        }
        body
    }

    /// Returns the expression assigned to the argument `name` of a block. Parsing stops as soon as
    /// the argument is found.
    pub fn parse_argument(&self, id: BlockId, name: &str) -> Option<Arc<Expression>> {
        let (_, span, error) = self.index.block(id.index())?;
        let mut parser = Parser::new(&self.source, span?).with_split_error(error);
        let body = parser.parse_items_until(true, Some(name));
        body.attribute(name).cloned()
    }

    /// Parses everything outside of blocks, and returns the top-level attributes (as in a `.tfvars`
    /// file) along with any syntax errors.
    pub fn top_level(&self) -> Body {
        let mut all = Body::default();
        for index in self.index.non_blocks() {
            let chunk = self.index.chunk(&self.source, index);
            let error = match chunk.kind {
                ChunkKind::Unreadable(error) => Some(error),
                _ => None,
            };
            let mut parser = Parser::new(&self.source, chunk.span).with_split_error(error);
            let body = parser.parse_items(false);
            all.attributes.extend(body.attributes);
            if body.errors.is_empty() {
                all.errors.extend(error);
            }
            all.errors.extend(body.errors);
        }
        all.add_repeated_errors();
        all
    }

    /// Returns all syntax errors in the file: first those outside of blocks, then those in each
    /// block.
    pub fn syntax_errors(&self) -> Vec<SyntaxError> {
        self.syntax_errors_with(|id| self.parse_body(id).into())
    }

    /// Like [`Self::syntax_errors`], but obtains each block's body from `body`, so that the caller
    /// can reuse bodies it has already parsed.
    pub fn syntax_errors_with(&self, body: impl Fn(BlockId) -> Arc<Body>) -> Vec<SyntaxError> {
        let mut errors = self.top_level().errors;
        for index in 0..=self.index.len() {
            let space = self.index.space_before(&self.source, index);
            let mut parser = Parser::new(&self.source, space);
            parser.newline_is_token = false;
            // The splitter skips a lone carriage return, but HCL doesn't treat it as whitespace.
            if parser.peek().is_some() {
                errors.push(SyntaxError::Unexpected(parser.char_span()));
            }
        }
        for (id, block) in self.blocks() {
            self.add_block_errors(&block, &body(id), &mut errors);
        }
        errors
    }

    fn add_block_errors(&self, block: &Block, body: &Body, errors: &mut Vec<SyntaxError>) {
        let first = errors.len();
        let is_word = |text: &str| {
            text.bytes()
                .all(|byte| byte.is_ascii_alphanumeric() || byte == b'_')
        };
        let quoted = block.labels.iter().filter(|label| label.span != label.text);
        for label in
            quoted.filter(|label| block.error.is_some() || !is_word(self.source.slice(label.text)))
        {
            errors.extend(Parser::new(&self.source, label.span).parse_label().err());
        }
        body.collect_errors(errors);
        // A missing brace also causes errors on the block's last line, so list the brace first.
        let is_open = |error: &SyntaxError| matches!(error, SyntaxError::UnclosedBracket(_));
        if first == errors.len() {
            errors.extend(block.error);
        } else if !errors[first..].iter().any(is_open) {
            errors.splice(first..first, block.error.filter(is_open));
        }
    }
}

/// Whether the blocks and attributes in `span` parse without errors.
pub(super) fn is_valid(source: &Source, span: Span) -> bool {
    let mut errors = Vec::new();
    let body = Parser::new(source, span).parse_items(false);
    body.collect_errors(&mut errors);
    errors.is_empty()
}

/// Parses the expression in `span`. Newlines are treated as whitespace, as they are inside
/// parentheses.
pub fn parse_expression(source: &Source, span: Span) -> Expression {
    let mut parser = Parser::new(source, span);
    parser.newline_is_token = false;
    match parser.parse_expression() {
        Ok(expression) if parser.peek().is_none() => expression,
        _ => unreadable(span),
    }
}

/// Parses the unquoted template in `span`, such as a template file or a decoded JSON string. As in
/// a heredoc, backslashes have no special meaning.
pub(crate) fn parse_template(source: &Source, span: Span) -> Expression {
    Parser::new(source, span).parse_bare_template()
}

type ParseResult<T> = Result<T, SyntaxError>;

struct Parser<'a> {
    source: &'a Source,
    /// The source from the start of the file to the end of the range being parsed, so that offsets
    /// are relative to the file.
    text: &'a [u8],
    /// The offset of the next byte to read.
    pos: usize,
    /// Whether a newline terminates the current item, as opposed to being whitespace.
    newline_is_token: bool,
    /// The current recursion depth.
    depth: u32,
    /// The height of the most recently parsed subtree.
    height: u32,
    /// The offset from which brackets may be unclosed, or `usize::MAX` if none are expected. See
    /// [`Parser::try_next_line`].
    unclosed_from: usize,
    /// The indentation of the current item plus one, or 0 outside of an item.
    indent_limit: usize,
    /// The number of nested blocks that are currently open.
    open_blocks: u32,
    /// Used to skip over brackets during error recovery. Its budget limits how much text is reread.
    lexer: Lexer<'a, ()>,
    errors: Vec<SyntaxError>,
}

impl<'a> Parser<'a> {
    fn new(source: &'a Source, span: Span) -> Self {
        let text = source.text().as_bytes();
        let text = &text[..span.range().end.min(text.len())];
        let mut lexer = Lexer::new(text, 0, ());
        lexer.budget = 16 * span.len();
        Self {
            source,
            text,
            pos: span.range().start.min(text.len()),
            newline_is_token: true,
            depth: 0,
            height: 0,
            unclosed_from: usize::MAX,
            indent_limit: 0,
            open_blocks: 0,
            lexer,
            errors: Vec::new(),
        }
    }

    /// Passes in the error found while splitting the file, so that the parser expects unclosed
    /// brackets from that position on.
    fn with_split_error(mut self, error: Option<SyntaxError>) -> Self {
        let bracket_error = error.filter(|error| !matches!(error, SyntaxError::NotOnOwnLine(_)));
        self.unclosed_from = bracket_error.map_or(usize::MAX, |error| error.span().range().start);
        self
    }

    /// Skips whitespace and comments, and returns the next byte without consuming it. If newlines
    /// are tokens, any line ending is returned as `\n`.
    ///
    /// Returns `None` at the end of the text, or where `try_next_line` decides that the next item
    /// begins.
    #[inline]
    fn peek(&mut self) -> Option<u8> {
        match *self.text.get(self.pos)? {
            b' ' | b'\t' | b'\n' | b'\r' | b'#' | b'/' => self.peek_after_space(),
            byte => Some(byte),
        }
    }

    fn peek_after_space(&mut self) -> Option<u8> {
        loop {
            let rest = self.text.get(self.pos..)?;
            let spaces = rest.iter().take_while(|byte| **byte == b' ').count();
            self.pos += spaces;
            match &rest[spaces..] {
                [b'\t', ..] => self.pos += 1,
                [b'\n', ..] | [b'\r', b'\n', ..] => {
                    if self.newline_is_token {
                        return Some(b'\n');
                    }
                    if !self.try_next_line() {
                        return None;
                    }
                }
                [b'#', ..] | [b'/', b'/', ..] => self.pos = self.lexer.line_end(self.pos),
                [b'/', b'*', ..] => match self.lexer.block_comment_end(self.pos) {
                    Some(end) => self.pos = end,
                    None => return Some(b'/'),
                },
                rest => return rest.first().copied(),
            }
        }
    }

    /// Consumes a line ending, unless the next line appears to start a new item. Returns whether it
    /// was consumed.
    ///
    /// This only applies where brackets may be unclosed. A line then starts a new item if it looks
    /// like a block or attribute, and isn't indented further than the current item.
    fn try_next_line(&mut self) -> bool {
        let line = self.pos + if self.text[self.pos] == b'\r' { 2 } else { 1 };
        if self.pos >= self.unclosed_from
            && self.indent_limit > 0
            && let Some(at) = header::word_start(self.text, line, self.indent_limit - 1)
            && header::is_item(&self.text[at..])
        {
            return false;
        }
        self.pos = line;
        true
    }

    /// Records the indentation of the item that starts at `pos`, if it is the first on its line.
    /// Returns the previous `indent_limit`, for the caller to restore.
    fn start_item(&mut self) -> usize {
        let outer_limit = self.indent_limit;
        if let Some(blanks) = header::indent(self.text, self.pos) {
            self.indent_limit = blanks + 1;
        }
        outer_limit
    }

    /// Consumes `byte` if it comes next.
    fn eat(&mut self, byte: u8) -> bool {
        let is_next = self.peek() == Some(byte);
        self.pos += usize::from(is_next);
        is_next
    }

    fn peek_second(&self) -> Option<u8> {
        self.text.get(self.pos + 1).copied()
    }

    fn is_ellipsis(&self) -> bool {
        self.text[self.pos..].starts_with(b"...")
    }

    /// The span of the next character, which is empty at the end of a line.
    fn char_span(&self) -> Span {
        let rest = self.slice(self.pos, self.text.len());
        let character = rest.chars().next().filter(|c| !matches!(c, '\r' | '\n'));
        Span::new(self.pos, self.pos + character.map_or(0, char::len_utf8))
    }

    fn missing_error(&self, what: &'static str) -> SyntaxError {
        SyntaxError::Missing(self.char_span(), what)
    }

    fn slice(&self, start: usize, end: usize) -> &'a str {
        self.source.text().get(start..end).unwrap_or_default()
    }

    /// Returns the next identifier without consuming it.
    fn peek_word(&mut self) -> Option<Span> {
        if matches!(self.peek(), Some(b'0'..=b'9' | b'-')) {
            return None;
        }
        let start = self.pos;
        let mut at = start;
        loop {
            match *self.text.get(at).unwrap_or(&b' ') {
                byte if IN_WORD[usize::from(byte)] => at += 1,
                0x80.. => {
                    let character = self.source.text().get(at..)?.chars().next()?;
                    let is_start = at == start && unicode_ident::is_xid_start(character);
                    let continues = at > start && unicode_ident::is_xid_continue(character);
                    if !is_start && !continues {
                        break;
                    }
                    at += character.len_utf8();
                }
                _ => break,
            }
        }
        (at > start).then(|| Span::new(start, at))
    }

    fn eat_word(&mut self) -> Option<Span> {
        let word = self.peek_word()?;
        self.pos = word.range().end;
        Some(word)
    }

    fn eat_name(&mut self) -> ParseResult<Name> {
        let word = self.eat_word();
        let span = word.ok_or_else(|| self.missing_error("a name"))?;
        Ok(Name {
            text: self.source.slice(span).into(),
            span,
        })
    }

    fn is_keyword(&mut self, word: &str) -> bool {
        self.peek() == word.bytes().next()
            && self
                .peek_word()
                .is_some_and(|span| self.source.slice(span) == word)
    }

    fn eat_keyword(&mut self, word: &str) -> bool {
        let is_next = self.is_keyword(word);
        self.pos += if is_next { word.len() } else { 0 };
        is_next
    }

    /// Calls `read` with `newline_is_token` temporarily set to the given value.
    fn with_newlines<T>(&mut self, newline_is_token: bool, read: impl FnOnce(&mut Self) -> T) -> T {
        let before = std::mem::replace(&mut self.newline_is_token, newline_is_token);
        let result = read(self);
        self.newline_is_token = before;
        result
    }

    /// Calls `read` one recursion level deeper, or fails if that would exceed [`MAX_DEPTH`].
    fn descend<T>(&mut self, read: impl FnOnce(&mut Self) -> ParseResult<T>) -> ParseResult<T> {
        if self.depth == MAX_DEPTH {
            return Err(SyntaxError::TooDeep(self.char_span()));
        }
        self.depth += 1;
        let result = read(self);
        self.depth -= 1;
        result
    }

    /// Records a new node on top of a subtree of the given `height`, and fails if the tree becomes
    /// too tall.
    fn add_level(&mut self, height: u32) -> ParseResult<()> {
        self.height = height + 1;
        if self.height > MAX_DEPTH {
            return Err(SyntaxError::TooDeep(self.char_span()));
        }
        Ok(())
    }

    /// Consumes `closer`, which should match the opening bracket at byte `open`.
    fn close(&mut self, open: usize, closer: u8) -> ParseResult<()> {
        if self.eat(closer) {
            return Ok(());
        }
        Err(self.unclosed_error(open, closer))
    }

    /// Builds the error for a missing `closer`. `open` is the offset of the opening bracket.
    fn unclosed_error(&mut self, open: usize, closer: u8) -> SyntaxError {
        match (self.peek(), closer) {
            (None | Some(b'}'), _) => SyntaxError::UnclosedBracket(Span::new(open, open + 1)),
            (_, b')') => self.missing_error("`)`"),
            (_, b']') => self.missing_error("`]`"),
            _ => self.missing_error("`}`"),
        }
    }

    /// Records an error. Of several consecutive unclosed-bracket errors, only the first is kept,
    /// which is the innermost bracket.
    fn add_error(&mut self, error: SyntaxError) {
        let is_unclosed = |error: &SyntaxError| matches!(error, SyntaxError::UnclosedBracket(_));
        if !(is_unclosed(&error) && self.errors.last().is_some_and(is_unclosed)) {
            self.errors.push(error);
        }
    }

    /// Skips unparsable text, stopping before `closer`, any `}`, or a newline if newlines are
    /// tokens. If `commas` is set, also stops before a comma.
    fn skip(&mut self, closer: u8, commas: bool) {
        while let Some(byte) = self.peek() {
            match byte {
                b'\n' | b'}' => return,
                b',' if commas => return,
                _ if byte == closer => return,
                b'"' | b'(' | b'[' | b'{' => self.skip_nested(),
                b'<' if heredoc_start(self.text, self.pos).is_some() => self.skip_nested(),
                b'/' if self.peek_second() == Some(b'*') => {
                    self.pos = self.lexer.line_end(self.pos);
                }
                _ => self.pos += 1,
            }
        }
    }

    /// Skips the string, heredoc or bracketed text that starts at `pos`.
    fn skip_nested(&mut self) {
        let start = self.pos;
        if self.lexer.budget == 0 {
            self.pos = self.lexer.line_end(start);
            return;
        }
        self.lexer.reset(self.indent_limit.saturating_sub(1), false);
        self.lexer.pos = start;
        let stop = self.lexer.run();
        self.pos = self.lexer.pos;
        if stop == StopReason::End
            && let Some(point) = self.lexer.resume_point(true)
            && point.line > start
        {
            self.lexer.budget = self.lexer.budget.saturating_sub(self.pos - point.line);
            self.pos = point.line - 1;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// These inputs would take quadratic time if the parser reread them. The splitter is bypassed,
    /// because it would break them into small pieces.
    #[test]
    fn time_is_in_proportion_to_the_text() {
        for line in [
            "a = [\n",
            "a = {\n",
            "a = f(\n",
            "a = \"${\n",
            "a = <<A\n",
            "a = <<A\n${\n",
            "a = \"${f(\n",
            "a {\n",
            "/*\n",
            "a = \"${\"${\"${\n",
            "[",
            "(",
            "{",
            "\"${",
            "a = b[\n",
            "a = b.\n",
            "a = [for x in\n",
            "a = \"%{if x}\n",
            "a = {\nb\n",
            "a = [\"b\n",
            "a = 1 ? 2\n",
            "<<A\n",
            "a = [<<A\n",
            "a = ${\n",
            "${a+\n",
            "a = 1 /* \n",
            "%{if a}\n",
            "a = (((((\n",
            "a b c\n",
            "]\n",
            "a = 1\n",
            "a1 = {b=[(\"${c",
            "-",
            "1.",
            "a.",
            "a[",
            "\"\\",
            "$${",
            "${<<A\n",
            "a=<<-A\n ${~b~}\n",
            "a = 1 + /*\n",
            "\u{1a}",
            "a = \"\u{1a}\"\n",
            "a = {\n  b = [\n",
            "  a = {\n b = [\n",
            "a = [{\n",
            "${[\n",
            "a \"b",
            "x = a[*].",
            "#\n",
            "/**/",
            "a = !",
            "\"a\" = {",
            "a = f(1,",
            "<<A\n${<<B\n",
            "a = <<A\nB\n",
            "\n",
            "a=1 ",
        ] {
            let lines = line.repeat(30_000 / line.len());
            for text in [
                lines.clone(),
                format!("a = <<E\n{lines}\nE\n"),
                format!("a = [\n{lines}]\n"),
                format!("a = {{\n{lines}}}\n"),
                format!("a = \"{lines}\"\n"),
            ] {
                let source = Source::new(&text);
                let all = Span::new(0, text.len());
                for error in [None, Some(SyntaxError::Unexpected(Span::empty_at(0)))] {
                    // A busy machine can delay one attempt. A slow algorithm delays all of them.
                    let is_quick = (0..5).any(|_| {
                        let start = std::time::Instant::now();
                        Parser::new(&source, all)
                            .with_split_error(error)
                            .parse_items(true);
                        start.elapsed().as_secs() < 2
                    });
                    let head = &text[..text.len().min(20)];
                    assert!(is_quick, "{line:?} in {head:?}, {error:?}");
                }
            }
        }
    }
}
