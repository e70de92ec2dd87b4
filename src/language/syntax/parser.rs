//! Parses bodies and expressions as Terraform does, and continues after syntax errors.
//!
//! A function that fails returns its error. The caller that holds the nearest bracket continues
//! after that bracket. So a broken entry, element or attribute becomes
//! [`ExpressionKind::Unreadable`], and its neighbours are not affected. A budget limits how much
//! text is read twice, so the time is always proportional to the length of the text.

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

/// The ASCII characters of an identifier.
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
        // the parser does not see that the closing brace is missing
        if let Some(SyntaxError::UnclosedBracket(_)) = error
            && body.errors.is_empty()
        {
            body.errors.extend(error);
        }
        body
    }

    /// The value of an argument of a block. Parses only the items up to that argument.
    pub fn parse_argument(&self, id: BlockId, name: &str) -> Option<Arc<Expression>> {
        let (_, span, error) = self.index.block(id.index())?;
        let mut parser = Parser::new(&self.source, span?).with_split_error(error);
        let body = parser.parse_items_until(true, Some(name));
        body.attribute(name).cloned()
    }

    /// The attributes outside of blocks, as in a `.tfvars` file, and the errors of all text outside
    /// of blocks.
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

    /// All syntax errors: first those outside of blocks, then block by block.
    pub fn syntax_errors(&self) -> Vec<SyntaxError> {
        self.syntax_errors_with(|id| self.parse_body(id).into())
    }

    /// Like [`Self::syntax_errors`], for a caller that has parsed some bodies already.
    pub fn syntax_errors_with(&self, body: impl Fn(BlockId) -> Arc<Body>) -> Vec<SyntaxError> {
        let mut errors = self.top_level().errors;
        for index in 0..=self.index.len() {
            let space = self.index.space_before(&self.source, index);
            let mut parser = Parser::new(&self.source, space);
            parser.newline_is_token = false;
            // a carriage return without a line feed is not white space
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
        // a missing brace also causes the errors in the last line of the block
        let is_open = |error: &SyntaxError| matches!(error, SyntaxError::UnclosedBracket(_));
        if first == errors.len() {
            errors.extend(block.error);
        } else if !errors[first..].iter().any(is_open) {
            errors.splice(first..first, block.error.filter(is_open));
        }
    }
}

/// Whether the items in `span` of `source` have no syntax error.
pub(super) fn is_valid(source: &Source, span: Span) -> bool {
    let mut errors = Vec::new();
    let body = Parser::new(source, span).parse_items(false);
    body.collect_errors(&mut errors);
    errors.is_empty()
}

/// Parses the expression in `span` of `source`. Newlines count as white space, as in parentheses.
pub fn parse_expression(source: &Source, span: Span) -> Expression {
    let mut parser = Parser::new(source, span);
    parser.newline_is_token = false;
    match parser.parse_expression() {
        Ok(expression) if parser.peek().is_none() => expression,
        _ => unreadable(span),
    }
}

/// Parses the template in `span` of `source`. It has no quotes around it, and its escapes are those
/// of a heredoc, like a string of a JSON file after JSON's own escapes are decoded.
pub(crate) fn parse_template(source: &Source, span: Span) -> Expression {
    Parser::new(source, span).parse_bare_template()
}

type ParseResult<T> = Result<T, SyntaxError>;

struct Parser<'a> {
    source: &'a Source,
    /// From the start of the file to the end of the text to parse.
    text: &'a [u8],
    /// The next byte to read.
    pos: usize,
    /// Whether the end of a line ends an item. Otherwise it is white space.
    newline_is_token: bool,
    /// The number of levels that are being parsed.
    depth: u32,
    /// The number of levels of the last tree.
    height: u32,
    /// From this byte on brackets may not be closed: see [`Parser::try_next_line`].
    unclosed_from: usize,
    /// One more than the indentation of the current item. 0 if there is none.
    indent_limit: usize,
    /// The number of open blocks within the text to parse.
    open_blocks: u32,
    /// Skips brackets. Its budget limits how much text is read twice.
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

    /// Expects unclosed brackets after the position of `error`, which splitting found.
    fn with_split_error(mut self, error: Option<SyntaxError>) -> Self {
        let bracket_error = error.filter(|error| !matches!(error, SyntaxError::NotOnOwnLine(_)));
        self.unclosed_from = bracket_error.map_or(usize::MAX, |error| error.span().range().start);
        self
    }

    /// Skips white space and comments, and returns the next byte without consuming it. The end of a
    /// line is `\n` if it is a token. `None` at the end of the text.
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

    /// Consumes the end of a line.
    ///
    /// If brackets may not be closed, the next line may already be the next item: it has the form
    /// of one, and is not indented deeper than the current item. Then this consumes nothing and
    /// returns false.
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

    /// Sets the indentation of the item that starts here, if it is the first on its line. Returns
    /// the previous value of `indent_limit`.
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

    /// The next character. Empty at the end of a line.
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

    /// The identifier that comes next. Does not consume it.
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

    /// Calls `read` with another value of `newline_is_token`.
    fn with_newlines<T>(&mut self, newline_is_token: bool, read: impl FnOnce(&mut Self) -> T) -> T {
        let before = std::mem::replace(&mut self.newline_is_token, newline_is_token);
        let result = read(self);
        self.newline_is_token = before;
        result
    }

    /// Calls `read` one level deeper.
    fn descend<T>(&mut self, read: impl FnOnce(&mut Self) -> ParseResult<T>) -> ParseResult<T> {
        if self.depth == MAX_DEPTH {
            return Err(SyntaxError::TooDeep(self.char_span()));
        }
        self.depth += 1;
        let result = read(self);
        self.depth -= 1;
        result
    }

    /// Adds a level on top of a tree of `height` levels.
    fn add_level(&mut self, height: u32) -> ParseResult<()> {
        self.height = height + 1;
        if self.height > MAX_DEPTH {
            return Err(SyntaxError::TooDeep(self.char_span()));
        }
        Ok(())
    }

    /// Consumes the bracket that closes the one at `open`.
    fn close(&mut self, open: usize, closer: u8) -> ParseResult<()> {
        if self.eat(closer) {
            return Ok(());
        }
        Err(self.unclosed_error(open, closer))
    }

    /// The error if `closer` does not come next. `open` is the position of the opening bracket.
    fn unclosed_error(&mut self, open: usize, closer: u8) -> SyntaxError {
        match (self.peek(), closer) {
            (None | Some(b'}'), _) => SyntaxError::UnclosedBracket(Span::new(open, open + 1)),
            (_, b')') => self.missing_error("`)`"),
            (_, b']') => self.missing_error("`]`"),
            _ => self.missing_error("`}`"),
        }
    }

    /// Adds an error. If several brackets are not closed at the same place, only the innermost is
    /// reported.
    fn add_error(&mut self, error: SyntaxError) {
        let is_unclosed = |error: &SyntaxError| matches!(error, SyntaxError::UnclosedBracket(_));
        if !(is_unclosed(&error) && self.errors.last().is_some_and(is_unclosed)) {
            self.errors.push(error);
        }
    }

    /// Skips text that cannot be parsed, up to `closer`, to any `}`, or to the end of a line if
    /// that is a token. With `commas`, also stops at a comma.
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

    /// Skips the string, the heredoc or the brackets that start here.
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

    /// Texts that would take quadratic time if the parser read them repeatedly. The splitter is not
    /// used, because it would cut them into pieces.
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
