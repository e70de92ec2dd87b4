//! Parses quoted strings and heredocs, including their `${…}` interpolations and `%{…}` directives.
//!
//! Like Terraform, this first builds a list of tokens, then trims whitespace as required by strip
//! markers (`~`) and indented heredocs (`<<-`), and finally builds the tree. The order matters: a
//! strip marker only affects its own line of a heredoc, and the indentation is measured afterward.

use compact_str::CompactString;
use gantrycd_base::text::Span;
use memchr::memchr3;
use smallvec::SmallVec;

use super::super::SyntaxError;
use super::super::expression::{Expression, ExpressionKind, Template, TemplateFor, TemplatePart};
use super::super::string_text::{find_heredoc_stop, find_string_stop, heredoc_end, heredoc_start};
use super::{ParseResult, Parser, unreadable};

enum Token {
    /// Literal text: its start and end in [`TemplateTokens::buffer`], and its span in the file.
    Literal(usize, usize, Span),
    Interpolation(Expression),
    If(Expression),
    Else,
    EndIf,
    For(Box<TemplateFor>),
    EndFor,
}

/// The tokens of a string or heredoc.
#[derive(Default)]
struct TemplateTokens {
    list: SmallVec<(Token, Span), 3>,
    /// The decoded text of all literals, concatenated.
    buffer: CompactString,
    /// The start of the current literal, as offsets into the buffer and into the file.
    literal_start: (usize, usize),
    /// Whether the current literal follows a `~}`, which strips its leading whitespace.
    trims_start: bool,
    /// The height of the tallest expression in the template.
    max_height: u32,
    /// The error from the first broken directive. It fails the whole template, because the
    /// remaining directives can't be matched up reliably.
    error: Option<SyntaxError>,
}

impl TemplateTokens {
    /// Starts a literal at byte `at` of the file.
    fn start_literal(&mut self, at: usize) {
        self.literal_start = (self.buffer.len(), at);
    }

    /// Ends the current literal just before byte `at` of the file, and adds its token unless it is
    /// empty in the source.
    fn end_literal(&mut self, at: usize) {
        let (mut from, start) = self.literal_start;
        if start < at {
            let text = &self.buffer[from..];
            if self.trims_start {
                from += text.len() - text.trim_start().len();
            }
            let span = Span::new(start, at);
            let token = Token::Literal(from, self.buffer.len(), span);
            self.list.push((token, span));
            self.trims_start = false;
        }
        self.start_literal(at);
    }

    /// Strips trailing whitespace from the last literal, for a `${~` or `%{~` that follows it.
    fn trim_end(&mut self) {
        if let Some((Token::Literal(from, to, _), _)) = self.list.last_mut() {
            *to = *from + self.buffer[*from..*to].trim_end().len();
        }
    }

    /// Removes the indentation common to all lines of a `<<-` heredoc. Blank lines are ignored, and
    /// a line that starts with an interpolation or directive has an indentation of zero.
    fn dedent(&mut self) {
        let buffer = &self.buffer;
        let mut indents = Vec::new();
        let mut least = usize::MAX;
        let mut starts_line = true;
        for (index, (token, _)) in self.list.iter().enumerate() {
            let text = match *token {
                Token::Literal(from, to, _) => Some(&buffer[from..to]),
                _ => None,
            };
            if starts_line {
                let text = text.unwrap_or_default();
                let blanks = text.len() - text.trim_start().len();
                if blanks < text.len() || !text.ends_with('\n') {
                    least = least.min(text[..blanks].chars().count());
                    indents.push(index);
                }
            }
            starts_line = text.is_some_and(|text| text.ends_with('\n'));
        }
        for index in indents {
            if let Token::Literal(from, to, span) = &mut self.list[index].0 {
                let mut characters = buffer[*from..*to].char_indices();
                let cut = characters.nth(least).map_or(*to - *from, |(at, _)| at);
                *from += cut;
                // This is approximate, since an escape sequence is longer in the file than in the
                // buffer.
                span.start = (span.start + cut as u32).min(span.end);
            }
        }
    }
}

/// An `if` or `for` directive whose `endif` or `endfor` hasn't been reached yet.
enum OpenDirective {
    /// The condition and, once `else` has been read, the parts of the first branch.
    If(Expression, Option<Vec<TemplatePart>>),
    For(Box<TemplateFor>),
}

impl Parser<'_> {
    pub(super) fn parse_quoted(&mut self) -> ParseResult<Expression> {
        let quote = self.pos;
        let inner = quote + 1;
        self.pos = inner;
        if let Some(plain) = self.parse_plain_string(quote) {
            return Ok(plain);
        }
        self.pos = inner;
        let mut tokens = TemplateTokens::default();
        tokens.start_literal(inner);
        loop {
            let start = self.pos;
            let end = find_string_stop(self.text, start);
            self.decode_text(&mut tokens, end, true);
            match self.text.get(end) {
                Some(b'"') => {
                    tokens.end_literal(end);
                    self.pos += 1;
                    let parts = self.build_parts(tokens)?;
                    return Ok(self.template_expression(
                        quote,
                        Span::new(inner, end),
                        parts,
                        false,
                    ));
                }
                Some(b'$' | b'%') => self.parse_sequence(&mut tokens, Some(quote))?,
                _ => {
                    self.pos = self.lexer.line_end(start);
                    return Err(SyntaxError::UnclosedQuote(Span::new(quote, self.pos)));
                }
            }
        }
    }

    /// Fast path for the most common strings, which only contain plain text and simple references
    /// such as `${var.name}`, and so need no token list.
    ///
    /// Returns `None` for any other string, in which case the caller must reset the position.
    fn parse_plain_string(&mut self, quote: usize) -> Option<Expression> {
        let is_special = |byte: &u8| matches!(byte, b'"' | b'\\' | b'$' | b'%' | ..b' ');
        let mut parts = Vec::new();
        let mut height = 0;
        loop {
            let start = self.pos;
            self.pos += self.text.get(start..)?.iter().position(is_special)?;
            let is_last = self.text[self.pos] == b'"';
            if self.pos > start {
                let span = Span::new(start, self.pos);
                // Most strings have only one part, so avoid allocating room for more.
                parts.reserve_exact(usize::from(is_last));
                parts.push(TemplatePart::Literal(self.source.slice(span).into(), span));
            }
            if is_last {
                break;
            }
            parts.push(TemplatePart::Interpolation(self.parse_plain_reference()?));
            height = height.max(self.height);
        }
        self.add_level(height).ok()?;
        let inner = Span::new(quote + 1, self.pos);
        self.pos += 1;
        Some(self.template_expression(quote, inner, parts, false))
    }

    /// Parses an interpolation that consists only of names and dots, such as `${a.b}`. This records
    /// no errors even if it fails, so the caller can safely backtrack.
    fn parse_plain_reference(&mut self) -> Option<Expression> {
        let inner = self.text[self.pos..].strip_prefix(b"${")?;
        let length = inner
            .iter()
            .position(|byte| !super::IN_WORD[usize::from(*byte)] && *byte != b'.')?;
        if inner[length] != b'}' {
            return None;
        }
        self.pos += "${".len();
        let reference = self.parse_expression().ok()?;
        self.eat(b'}').then_some(reference)
    }

    fn template_expression(
        &self,
        start: usize,
        inner: Span,
        parts: Vec<TemplatePart>,
        is_heredoc: bool,
    ) -> Expression {
        let template = Template {
            parts,
            inner,
            is_heredoc,
        };
        Expression {
            span: Span::new(start, self.pos),
            kind: ExpressionKind::Template(template),
        }
    }

    /// Appends the text up to byte `end` to the current literal, decoding its escape sequences.
    /// Backslash escapes only apply if `is_quoted` is set.
    fn decode_text(&mut self, tokens: &mut TemplateTokens, end: usize, is_quoted: bool) {
        let invalid = self.source.invalid_offsets();
        let first = invalid.partition_point(|offset| (*offset as usize) < self.pos);
        if let Some(offset) = invalid.get(first).map(|offset| *offset as usize)
            && offset < end
        {
            self.add_error(SyntaxError::InvalidUtf8(Span::new(offset, offset + 1)));
        }
        while self.pos < end {
            let rest = &self.text[self.pos..end];
            let plain = memchr3(b'\\', b'$', b'%', rest).unwrap_or(rest.len());
            tokens
                .buffer
                .push_str(self.slice(self.pos, self.pos + plain));
            self.pos += plain;
            match rest[plain..] {
                [] => {}
                [b'\\', ..] if is_quoted => self.decode_escape(tokens),
                [first, ref behind @ ..] => {
                    // `$${` and `%%{` are escapes for a literal `${` and `%{`.
                    let is_escape = first != b'\\' && behind.starts_with(&[first, b'{']);
                    self.pos += 1 + usize::from(is_escape);
                    tokens.buffer.push(first.into());
                }
            }
        }
    }

    /// Decodes the backslash escape at the current position. An invalid escape is reported and kept
    /// as written.
    fn decode_escape(&mut self, tokens: &mut TemplateTokens) {
        let start = self.pos;
        let hex = |length: usize| {
            let digits = self.slice(start + 2, start + 2 + length);
            let is_hex = digits.bytes().all(|byte| byte.is_ascii_hexdigit());
            if !is_hex {
                return None;
            }
            let code = u32::from_str_radix(digits, 16).ok()?;
            Some((char::from_u32(code)?, 2 + length))
        };
        let decoded = match self.peek_second() {
            Some(b'n') => Some(('\n', 2)),
            Some(b'r') => Some(('\r', 2)),
            Some(b't') => Some(('\t', 2)),
            Some(b'"') => Some(('"', 2)),
            Some(b'\\') => Some(('\\', 2)),
            Some(b'u') => hex(4),
            Some(b'U') => hex(8),
            _ => None,
        };
        if let Some((character, length)) = decoded {
            tokens.buffer.push(character);
            self.pos += length;
            return;
        }
        self.pos += 1;
        let end = self.char_span().range().end;
        self.add_error(SyntaxError::InvalidEscape(Span::new(start, end)));
        tokens.buffer.push_str(self.slice(start, end));
        self.pos = end;
    }

    /// Parses an interpolation or directive, from its `${` or `%{` to the closing brace. `quote` is
    /// the offset of the string's opening quote, or `None` in a heredoc or unquoted template.
    ///
    /// Recovers from syntax errors where it can, and only fails if the rest of the string can't be
    /// parsed either.
    fn parse_sequence(
        &mut self,
        tokens: &mut TemplateTokens,
        quote: Option<usize>,
    ) -> ParseResult<()> {
        let open = self.pos;
        tokens.end_literal(open);
        let is_directive = self.text[open] == b'%';
        self.pos += 2;
        if self.text.get(self.pos) == Some(&b'~') {
            self.pos += 1;
            tokens.trim_end();
        }
        self.height = 1;
        let read = self.with_newlines(false, |parser| {
            let token = if is_directive {
                parser.parse_directive()?
            } else {
                Token::Interpolation(parser.parse_expression()?)
            };
            let trims = parser.peek() == Some(b'~') && parser.peek_second() == Some(b'}');
            parser.pos += usize::from(trims);
            parser.close(open, b'}')?;
            Ok((token, trims))
        });
        let error = match read {
            Ok((token, trims)) => {
                tokens.max_height = tokens.max_height.max(self.height);
                tokens.list.push((token, Span::new(open, self.pos)));
                tokens.trims_start = trims;
                tokens.start_literal(self.pos);
                return Ok(());
            }
            Err(SyntaxError::UnclosedBracket(_)) => {
                SyntaxError::UnclosedBracket(Span::new(open, open + 2))
            }
            Err(error) => error,
        };
        tokens.trims_start = false;
        let passed = self.pos.saturating_sub(open);
        if passed > self.lexer.budget {
            return Err(error);
        }
        self.lexer.budget -= passed;
        // Recover after the closing brace, if there is one on the same line.
        let end = self.lexer.line_end(open);
        let mut depth = 0;
        let close = self.text[open..end].iter().position(|byte| {
            match byte {
                b'{' => depth += 1,
                b'}' => depth -= 1,
                _ => {}
            }
            *byte == b'}' && depth == 0
        });
        self.pos = close.map_or(end, |length| open + length + 1);
        if let (None, Some(quote)) = (close, quote) {
            // The string's closing quote was mistaken for the start of a nested string.
            return Err(match error {
                SyntaxError::UnclosedQuote(_) => SyntaxError::UnclosedQuote(Span::new(quote, end)),
                error => error,
            });
        }
        if is_directive {
            tokens.error.get_or_insert(error);
        } else {
            self.add_error(error);
            let span = Span::new(open, self.pos);
            let token = Token::Interpolation(unreadable(span));
            tokens.list.push((token, span));
        }
        tokens.start_literal(self.pos);
        Ok(())
    }

    fn parse_directive(&mut self) -> ParseResult<Token> {
        let word = self.eat_word().map(|span| self.source.slice(span));
        Ok(match word.unwrap_or_default() {
            "if" => Token::If(self.parse_expression()?),
            "else" => Token::Else,
            "endif" => Token::EndIf,
            "for" => {
                let (key, value, collection) = self.parse_for_head()?;
                Token::For(Box::new(TemplateFor {
                    key,
                    value,
                    collection,
                    body: Vec::new(),
                }))
            }
            "endfor" => Token::EndFor,
            word => {
                self.pos -= word.len();
                return Err(self.missing_error("`if`, `else`, `endif`, `for` or `endfor`"));
            }
        })
    }

    pub(super) fn parse_heredoc(&mut self) -> ParseResult<Expression> {
        let start = self.pos;
        let Some((marker, inner)) = heredoc_start(self.text, start) else {
            return Err(self.missing_error("a value"));
        };
        self.pos = inner;
        let mut tokens = TemplateTokens::default();
        let marker_text = &self.text[marker.range()];
        let Some(end) = self.parse_lines_until(Some(marker_text), &mut tokens)? else {
            let passed = self.pos - start;
            if passed <= self.lexer.budget {
                self.lexer.budget -= passed;
                self.pos = start;
                self.skip_nested();
            }
            let opener = Span::new(start, marker.range().end);
            return Err(SyntaxError::UnclosedHeredoc(opener));
        };
        if self.text[start + 2] == b'-' {
            tokens.dedent();
        }
        let parts = self.build_parts(tokens)?;
        Ok(self.template_expression(start, Span::new(inner, end), parts, true))
    }

    pub(super) fn parse_bare_template(mut self) -> Expression {
        let start = self.pos;
        let span = Span::new(start, self.text.len());
        let mut tokens = TemplateTokens::default();
        let read = self.parse_lines_until(None, &mut tokens);
        match read.and_then(|_| self.build_parts(tokens)) {
            Ok(parts) => self.template_expression(start, span, parts, false),
            Err(_) => unreadable(span),
        }
    }

    /// Parses lines up to and including the end `marker`. Returns the start of the marker's line,
    /// or `None` if the text ends first.
    fn parse_lines_until(
        &mut self,
        marker: Option<&[u8]>,
        tokens: &mut TemplateTokens,
    ) -> ParseResult<Option<usize>> {
        // The marker's line ending may lie beyond the range being parsed.
        let all = self.source.text().as_bytes();
        loop {
            if let Some(end) = marker.and_then(|marker| heredoc_end(all, self.pos, marker))
                && end <= self.text.len()
                && all[end..].contains(&b'\n')
            {
                return Ok(Some(std::mem::replace(&mut self.pos, end)));
            }
            tokens.start_literal(self.pos);
            loop {
                let end = find_heredoc_stop(self.text, self.pos);
                self.decode_text(tokens, end, false);
                match self.text.get(end) {
                    None => {
                        tokens.end_literal(end);
                        return Ok(None);
                    }
                    Some(b'\n') => {
                        tokens.buffer.push('\n');
                        self.pos += 1;
                        tokens.end_literal(self.pos);
                        break;
                    }
                    Some(_) => self.parse_sequence(tokens, None)?,
                }
            }
        }
    }

    /// Builds the template's tree from its tokens, matching up directives and merging adjacent
    /// literals.
    fn build_parts(&mut self, tokens: TemplateTokens) -> ParseResult<Vec<TemplatePart>> {
        if let Some(error) = tokens.error {
            return Err(error);
        }
        let buffer = &tokens.buffer;
        // A lone interpolation keeps its value's type. Keep an empty literal next to one, so that
        // the result is still a string.
        let keeps_empty = matches!(
            &tokens.list[..],
            [(Token::Literal(..), _), (Token::Interpolation(_), _)]
                | [(Token::Interpolation(_), _), (Token::Literal(..), _)]
        );
        let mut height = tokens.max_height;
        let mut stack: Vec<(OpenDirective, Span, Vec<TemplatePart>)> = Vec::new();
        let mut parts = Vec::with_capacity(tokens.list.len());
        let mut list = tokens.list.into_iter().peekable();
        while let Some((token, span)) = list.next() {
            match token {
                Token::Literal(from, to, mut span) => {
                    let mut text = std::borrow::Cow::Borrowed(&buffer[from..to]);
                    while let Some((Token::Literal(from, to, more), _)) =
                        list.next_if(|next| matches!(next.0, Token::Literal(..)))
                    {
                        text.to_mut().push_str(&buffer[from..to]);
                        span.end = more.end;
                    }
                    if keeps_empty || !text.is_empty() {
                        parts.push(TemplatePart::Literal(text.into(), span));
                    }
                }
                Token::Interpolation(expression) => {
                    parts.push(TemplatePart::Interpolation(expression))
                }
                Token::If(condition) => {
                    let before = std::mem::take(&mut parts);
                    stack.push((OpenDirective::If(condition, None), span, before));
                }
                Token::For(head) => {
                    let before = std::mem::take(&mut parts);
                    stack.push((OpenDirective::For(head), span, before));
                }
                Token::Else => match stack.last_mut() {
                    Some((OpenDirective::If(_, then @ None), ..)) => {
                        *then = Some(std::mem::take(&mut parts))
                    }
                    _ => return Err(SyntaxError::UnmatchedDirective(span)),
                },
                Token::EndIf => match stack.pop() {
                    Some((OpenDirective::If(condition, then), _, before)) => {
                        let last = std::mem::replace(&mut parts, before);
                        let (then, otherwise) = match then {
                            Some(then) => (then, last),
                            None => (last, Vec::new()),
                        };
                        parts.push(TemplatePart::If(Box::new(condition), then, otherwise));
                    }
                    _ => return Err(SyntaxError::UnmatchedDirective(span)),
                },
                Token::EndFor => match stack.pop() {
                    Some((OpenDirective::For(mut head), _, before)) => {
                        head.body = std::mem::replace(&mut parts, before);
                        parts.push(TemplatePart::For(head));
                    }
                    _ => return Err(SyntaxError::UnmatchedDirective(span)),
                },
            }
            height = height.max(tokens.max_height + stack.len() as u32);
            if height > super::MAX_DEPTH {
                return Err(SyntaxError::TooDeep(span));
            }
        }
        if let Some((_, span, _)) = stack.pop() {
            return Err(SyntaxError::UnmatchedDirective(span));
        }
        self.add_level(height)?;
        Ok(parts)
    }
}
