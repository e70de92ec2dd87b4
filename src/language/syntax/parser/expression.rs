//! Parses HCL expressions: conditionals, operators, traversals, function calls, collections and
//! `for` expressions. Strings and heredocs are handled in `template`.
//!
//! Errors are caught at the nearest enclosing bracket, so in `{ a = var., b = 1 }` only the value
//! of `a` is unreadable. The parser also tracks the height of each subtree in `height` and rejects
//! trees that are too tall, so that they can safely be walked recursively.

use compact_str::CompactString;
use gantrycd_base::text::Span;

use super::super::SyntaxError;
use super::super::expression::{
    BinaryOperator, Call, EntryExpression, Expression, ExpressionKind, ForExpression,
    KeyExpression, Name, Splat, UnaryOperator,
};
use super::{ParseResult, Parser, unreadable};

fn new_expression(start: u32, end: usize, kind: ExpressionKind) -> Expression {
    Expression {
        span: Span::new(start as usize, end),
        kind,
    }
}

/// An operator's precedence. Higher values bind more tightly.
fn precedence(operator: BinaryOperator) -> u8 {
    use BinaryOperator::*;
    match operator {
        Or => 0,
        And => 1,
        Equal | NotEqual => 2,
        Less | LessOrEqual | Greater | GreaterOrEqual => 3,
        Add | Subtract => 4,
        Multiply | Divide | Modulo => 5,
    }
}

impl Parser<'_> {
    /// Builds an expression that spans from `start` to the current position. `height` is the height
    /// of its tallest child other than the most recently parsed one, which is in `self.height`.
    fn build(&mut self, start: u32, height: u32, kind: ExpressionKind) -> ParseResult<Expression> {
        self.add_level(height.max(self.height))?;
        Ok(new_expression(start, self.pos, kind))
    }

    pub(super) fn parse_expression(&mut self) -> ParseResult<Expression> {
        self.descend(Self::parse_conditional)
    }

    fn parse_conditional(&mut self) -> ParseResult<Expression> {
        let first = self.parse_operand();
        // Fast path: nearly all expressions are a single operand.
        if first.is_err() || matches!(self.peek(), None | Some(b'\n' | b',' | b')' | b']' | b'}')) {
            return first;
        }
        self.parse_after_operand(first?)
    }

    /// Parses any binary operators and the conditional that follow the `first` operand.
    fn parse_after_operand(&mut self, first: Expression) -> ParseResult<Expression> {
        let predicate = self.parse_operation(first)?;
        if !self.eat(b'?') {
            return Ok(predicate);
        }
        let mut height = self.height;
        let then = self.parse_expression()?;
        height = height.max(self.height);
        self.eat_colon()?;
        let otherwise = self.parse_expression()?;
        self.add_level(height.max(self.height))?;
        let start = predicate.span.start;
        let end = otherwise.span.range().end;
        let kind = ExpressionKind::Conditional(Box::new([predicate, then, otherwise]));
        Ok(new_expression(start, end, kind))
    }

    fn eat_colon(&mut self) -> ParseResult<()> {
        if self.peek() == Some(b':') && self.peek_second() != Some(b':') {
            self.pos += 1;
            return Ok(());
        }
        Err(self.missing_error("`:`"))
    }

    /// Parses the binary operators and operands that follow `first`, respecting precedence.
    ///
    /// Left operands that are still waiting for their right side are kept on an explicit stack,
    /// because a long chain of operators would recurse too deeply.
    fn parse_operation(&mut self, first: Expression) -> ParseResult<Expression> {
        let mut pending: Vec<(Expression, u32, BinaryOperator)> = Vec::new();
        let mut right = first;
        loop {
            let next = self.peek_operator();
            let binds_before_next = |operator: BinaryOperator| {
                next.is_none_or(|(next, _)| precedence(operator) >= precedence(next))
            };
            while let Some((left, height, operator)) =
                pending.pop_if(|(.., operator)| binds_before_next(*operator))
            {
                self.add_level(height.max(self.height))?;
                let start = left.span.start;
                let end = right.span.range().end;
                let kind = ExpressionKind::Binary(operator, Box::new(left), Box::new(right));
                right = new_expression(start, end, kind);
            }
            let Some((operator, width)) = next else {
                return Ok(right);
            };
            self.pos += width;
            pending.push((right, self.height, operator));
            right = self.parse_operand()?;
        }
    }

    /// Returns the next binary operator and its length in bytes, without consuming it.
    fn peek_operator(&mut self) -> Option<(BinaryOperator, usize)> {
        use BinaryOperator::*;
        let first = self.peek()?;
        Some(match (first, self.peek_second()) {
            (b'|', Some(b'|')) => (Or, 2),
            (b'&', Some(b'&')) => (And, 2),
            (b'=', Some(b'=')) => (Equal, 2),
            (b'!', Some(b'=')) => (NotEqual, 2),
            (b'<', Some(b'=')) => (LessOrEqual, 2),
            (b'>', Some(b'=')) => (GreaterOrEqual, 2),
            (b'<', _) => (Less, 1),
            (b'>', _) => (Greater, 1),
            (b'+', _) => (Add, 1),
            (b'-', _) => (Subtract, 1),
            (b'*', _) => (Multiply, 1),
            // A `/*` here is an unclosed comment, not a division.
            (b'/', second) if second != Some(b'*') => (Divide, 1),
            (b'%', _) => (Modulo, 1),
            _ => return None,
        })
    }

    /// Parses a term along with any unary operators before it and any traversal after it.
    fn parse_operand(&mut self) -> ParseResult<Expression> {
        if matches!(self.peek(), Some(b'-' | b'!')) {
            return self.parse_signed_operand();
        }
        let term = self.parse_term();
        match self.text.get(self.pos) {
            Some(b',' | b')' | b']' | b'}') => term,
            Some(b'\n') if self.newline_is_token => term,
            _ => self.parse_traversal(term?),
        }
    }

    #[cold]
    fn parse_signed_operand(&mut self) -> ParseResult<Expression> {
        let mut signs = Vec::new();
        loop {
            let sign = match self.peek() {
                Some(b'-') => UnaryOperator::Minus,
                Some(b'!') if self.peek_second() != Some(b'=') => UnaryOperator::Not,
                _ => break,
            };
            signs.push((sign, self.pos));
            self.pos += 1;
        }
        let term = self.parse_term()?;
        let mut operand = self.parse_traversal(term)?;
        for (sign, at) in signs.into_iter().rev() {
            self.add_level(self.height)?;
            let end = operand.span.range().end;
            let kind = ExpressionKind::Unary(sign, Box::new(operand));
            operand = new_expression(at as u32, end, kind);
        }
        Ok(operand)
    }

    /// Parses the attribute accesses, indexes and splats that follow `source`.
    fn parse_traversal(&mut self, mut source: Expression) -> ParseResult<Expression> {
        loop {
            let end = self.pos;
            source = match self.peek() {
                Some(b'.') if !self.is_ellipsis() => {
                    let dot = self.pos;
                    self.pos += 1;
                    match self.peek() {
                        Some(b'*') => self.parse_attribute_splat(source, dot)?,
                        _ => self.parse_traversal_step(source)?,
                    }
                }
                Some(b'[') => {
                    let open = self.pos;
                    self.pos += 1;
                    match self.peek() {
                        Some(b'*') => self.parse_full_splat(source, open)?,
                        _ => self.parse_index(source, open)?,
                    }
                }
                _ => {
                    // Don't include trailing whitespace in the expression.
                    self.pos = end;
                    return Ok(source);
                }
            };
        }
    }

    /// Parses what follows a dot: an attribute name, or a legacy index as in `a.0`.
    fn parse_traversal_step(&mut self, source: Expression) -> ParseResult<Expression> {
        let start = source.span.start;
        let kind = if matches!(self.peek(), Some(b'0'..=b'9')) {
            let key = self.parse_number()?;
            if self.source.slice(key.span).contains('.') {
                return Err(SyntaxError::LegacyIndex(key.span));
            }
            ExpressionKind::Index(Box::new(source), Box::new(key))
        } else {
            ExpressionKind::Attribute(Box::new(source), self.eat_name()?)
        };
        self.build(start, 0, kind)
    }

    fn parse_index(&mut self, source: Expression, open: usize) -> ParseResult<Expression> {
        let start = source.span.start;
        let height = self.height;
        let key = self.parse_enclosed(open, b']');
        let kind = ExpressionKind::Index(Box::new(source), Box::new(key));
        self.build(start, height, kind)
    }

    /// Parses a `.*` splat and the attributes that follow it. The parser must be at the `*`.
    fn parse_attribute_splat(&mut self, source: Expression, dot: usize) -> ParseResult<Expression> {
        self.pos += 1;
        let height = std::mem::replace(&mut self.height, 1);
        let mut each = new_expression(dot as u32, self.pos, ExpressionKind::Element);
        loop {
            let end = self.pos;
            if self.peek() != Some(b'.') || self.is_ellipsis() {
                self.pos = end;
                break;
            }
            self.pos += 1;
            each = self.parse_traversal_step(each)?;
        }
        self.build_splat(source, each, height)
    }

    /// Parses a `[*]` splat and the entire traversal that follows it. The parser must be at the
    /// `*`.
    fn parse_full_splat(&mut self, source: Expression, open: usize) -> ParseResult<Expression> {
        self.pos += 1;
        self.close(open, b']')?;
        let height = std::mem::replace(&mut self.height, 1);
        let element = new_expression(open as u32, self.pos, ExpressionKind::Element);
        let each = self.descend(|parser| parser.parse_traversal(element))?;
        self.build_splat(source, each, height)
    }

    fn build_splat(
        &mut self,
        source: Expression,
        each: Expression,
        height: u32,
    ) -> ParseResult<Expression> {
        let start = source.span.start;
        let kind = ExpressionKind::Splat(Box::new(Splat { source, each }));
        self.build(start, height, kind)
    }

    fn parse_term(&mut self) -> ParseResult<Expression> {
        self.height = 1;
        match self.peek() {
            Some(b'(') => self.parse_parenthesis(),
            Some(b'[') => self.parse_collection(b']'),
            Some(b'{') => self.parse_collection(b'}'),
            Some(b'"') => self.parse_quoted(),
            Some(b'<') => self.parse_heredoc(),
            Some(b'0'..=b'9') => self.parse_number(),
            _ => self.parse_identifier(),
        }
    }

    /// Parses `true`, `false`, `null`, a function call or the first name of a reference.
    fn parse_identifier(&mut self) -> ParseResult<Expression> {
        let Some(word) = self.eat_word() else {
            return Err(self.missing_error("a value"));
        };
        let end = self.pos;
        match self.peek() {
            Some(b'(') => return self.parse_call(word),
            Some(b':') if self.peek_second() == Some(b':') => return self.parse_call(word),
            _ => self.pos = end,
        }
        let kind = match self.source.slice(word) {
            "true" => ExpressionKind::Bool(true),
            "false" => ExpressionKind::Bool(false),
            "null" => ExpressionKind::Null,
            name => ExpressionKind::Variable(name.into()),
        };
        Ok(Expression { span: word, kind })
    }

    fn parse_number(&mut self) -> ParseResult<Expression> {
        let start = self.pos;
        let mut at = start;
        let mut end = start;
        loop {
            at += match self.text[at..] {
                [b'0'..=b'9', ..] => 1,
                [b'e' | b'E', b'0'..=b'9', ..] => 2,
                [b'e' | b'E', b'+' | b'-', b'0'..=b'9', ..] => 3,
                // A dot is only part of the number if more digits follow, so don't advance `end`
                // yet.
                [b'.', ..] => {
                    at += 1;
                    continue;
                }
                _ => break,
            };
            end = at;
        }
        self.pos = end;
        let span = Span::new(start, end);
        let text = self.source.slice(span);
        // Rust's float syntax matches HCL's for these characters.
        if !text.bytes().all(|byte| byte.is_ascii_digit()) && text.parse::<f64>().is_err() {
            return Err(SyntaxError::InvalidNumber(span));
        }
        let kind = ExpressionKind::Number(text.into());
        Ok(Expression { span, kind })
    }

    fn parse_parenthesis(&mut self) -> ParseResult<Expression> {
        let open = self.pos;
        self.pos += 1;
        let inner = self.parse_enclosed(open, b')');
        let kind = ExpressionKind::Parenthesis(Box::new(inner));
        self.build(open as u32, 0, kind)
    }

    /// Parses an expression and its closing bracket. After a syntax error, skips past the bracket
    /// and returns an unreadable expression.
    fn parse_enclosed(&mut self, open: usize, closer: u8) -> Expression {
        let start = self.pos;
        self.with_newlines(false, |parser| {
            let read = parser.parse_expression().and_then(|expression| {
                parser.close(open, closer)?;
                Ok(expression)
            });
            read.unwrap_or_else(|error| {
                parser.recover(error, closer);
                unreadable(Span::new(start, parser.pos))
            })
        })
    }

    /// Records `error`, and skips past `closer` if it can be found.
    fn recover(&mut self, error: SyntaxError, closer: u8) {
        self.add_error(error);
        self.skip(closer, false);
        self.eat(closer);
        self.height = 1;
    }

    /// Parses a tuple, an object or a `for` expression.
    fn parse_collection(&mut self, closer: u8) -> ParseResult<Expression> {
        let open = self.pos;
        let inner = open + 1;
        self.pos = inner;
        if self.with_newlines(false, |parser| parser.is_keyword("for")) {
            return self.parse_for(open, closer);
        }
        self.pos = inner;
        let kind = if closer == b']' {
            ExpressionKind::Tuple(self.parse_list(open, closer).0)
        } else {
            ExpressionKind::Object(self.with_newlines(true, |parser| parser.parse_entries(open)))
        };
        self.build(open as u32, 0, kind)
    }

    /// Parses comma-separated tuple elements or function arguments, up to and including `closer`.
    /// Also returns whether `...` follows the last one.
    fn parse_list(&mut self, open: usize, closer: u8) -> (Vec<Expression>, bool) {
        self.with_newlines(false, |parser| {
            let mut elements = Vec::new();
            let mut expands_last = false;
            let mut height = 0;
            while !parser.eat(closer) {
                let start = parser.pos;
                let element = parser.parse_expression().and_then(|element| {
                    match parser.peek() {
                        Some(b',') => parser.pos += 1,
                        Some(byte) if byte == closer => {}
                        Some(b'.') if closer == b')' && parser.is_ellipsis() => {
                            parser.pos += 3;
                            expands_last = true;
                            if parser.peek() != Some(closer) {
                                return Err(parser.unclosed_error(open, closer));
                            }
                        }
                        None | Some(b'}') => return Err(parser.unclosed_error(open, closer)),
                        _ => return Err(parser.missing_error("a comma")),
                    }
                    Ok(element)
                });
                height = height.max(parser.height);
                match element {
                    Ok(element) => elements.push(element),
                    Err(error) => {
                        parser.add_error(error);
                        let end = parser.pos;
                        // An unclosed string has already consumed the rest of its line.
                        if !matches!(parser.text[end..], [b'\n', ..] | [b'\r', b'\n', ..]) {
                            parser.skip(closer, true);
                        }
                        elements.push(unreadable(Span::new(start, parser.pos.max(start))));
                        if matches!(parser.peek(), None | Some(b'}')) {
                            break;
                        }
                        parser.eat(b',');
                    }
                }
            }
            parser.height = height;
            (elements, expands_last)
        })
    }

    fn parse_call(&mut self, first: Span) -> ParseResult<Expression> {
        let mut text = CompactString::new(self.source.slice(first));
        let mut span = first;
        while self.peek() == Some(b':') && self.peek_second() == Some(b':') {
            self.pos += 2;
            let name = self.eat_name()?;
            text += "::";
            text += &name.text;
            span.end = name.span.end;
        }
        if self.peek() != Some(b'(') {
            return Err(self.missing_error("`(`"));
        }
        let open = self.pos;
        self.pos += 1;
        let (arguments, expands_last) = self.parse_list(open, b')');
        let call = Call {
            name: Name { text, span },
            arguments,
            expands_last,
        };
        self.build(first.start, 0, ExpressionKind::Call(Box::new(call)))
    }

    fn parse_entries(&mut self, open: usize) -> Vec<EntryExpression> {
        let mut entries = Vec::new();
        let mut height = 0;
        while let Some(byte) = self.peek() {
            match byte {
                b'\n' => {
                    if !self.try_next_line() {
                        break;
                    }
                }
                b'}' => {
                    self.pos += 1;
                    self.height = height;
                    return entries;
                }
                _ => {
                    let outer_limit = self.start_item();
                    entries.push(self.parse_entry(open));
                    self.indent_limit = outer_limit;
                    height = height.max(self.height);
                }
            }
        }
        self.add_error(SyntaxError::UnclosedBracket(Span::new(open, open + 1)));
        let end = Span::empty_at(self.pos);
        entries.push(EntryExpression {
            key: KeyExpression::Expression(unreadable(end)),
            value: unreadable(end),
        });
        self.height = height;
        entries
    }

    fn parse_entry(&mut self, open: usize) -> EntryExpression {
        let mut start = self.pos;
        let mut key = None;
        let value = self.parse_entry_value(open, &mut start, &mut key);
        let value = value.unwrap_or_else(|error| {
            self.add_error(error);
            self.skip(b'}', true);
            self.eat(b',');
            self.height = 1;
            unreadable(Span::new(start, self.pos.max(start)))
        });
        let key = key.unwrap_or_else(|| KeyExpression::Expression(unreadable(value.span)));
        EntryExpression { key, value }
    }

    /// Parses an object entry and the comma after it, and returns the value. `key` and `start` (the
    /// offset of the value) are set as soon as they are known, so that the caller still has them
    /// after an error.
    fn parse_entry_value(
        &mut self,
        open: usize,
        start: &mut usize,
        key: &mut Option<KeyExpression>,
    ) -> ParseResult<Expression> {
        *key = Some(self.parse_key()?);
        let height = self.height;
        match (self.peek(), self.peek_second()) {
            (Some(b'='), Some(b'=' | b'>')) | (Some(b':'), Some(b':')) => {
                return Err(self.missing_error("`=`"));
            }
            (Some(b'=' | b':'), _) => self.pos += 1,
            (None, _) => return Err(self.unclosed_error(open, b'}')),
            _ => return Err(self.missing_error("`=`")),
        }
        self.peek();
        *start = self.pos;
        let value = self.parse_expression()?;
        match self.peek() {
            Some(b',') => self.pos += 1,
            Some(b'\n' | b'}') => {}
            None => return Err(self.unclosed_error(open, b'}')),
            _ => return Err(self.missing_error("a comma or a new line")),
        }
        self.height = height.max(self.height);
        Ok(value)
    }

    fn parse_key(&mut self) -> ParseResult<KeyExpression> {
        let is_key = |parser: &Self, word: Span| {
            let rest = &parser.text[word.range().end..];
            rest[rest.iter().take_while(|byte| **byte == b' ').count()..].starts_with(b"= ")
        };
        let span = match self.peek_word() {
            // Fast path: nearly all keys are a bare name followed by `= `.
            Some(word) if is_key(self, word) && self.depth < super::MAX_DEPTH => {
                (self.pos, self.height) = (word.range().end, 1);
                word
            }
            _ => {
                let key = self.parse_expression()?;
                match key.kind {
                    ExpressionKind::Bool(_)
                    | ExpressionKind::Null
                    | ExpressionKind::Variable(_) => key.span,
                    _ => return Ok(KeyExpression::Expression(key)),
                }
            }
        };
        let text = self.source.slice(span).into();
        Ok(KeyExpression::Name(Name { text, span }))
    }

    fn parse_for(&mut self, open: usize, closer: u8) -> ParseResult<Expression> {
        let read = self.with_newlines(false, |parser| {
            let read = parser.parse_for_parts(closer).and_then(|parts| {
                parser.close(open, closer)?;
                Ok(parts)
            });
            read.map_err(|error| parser.recover(error, closer))
        });
        let kind = read.map_or(ExpressionKind::Unreadable, ExpressionKind::For);
        self.build(open as u32, 0, kind)
    }

    fn parse_for_parts(&mut self, closer: u8) -> ParseResult<Box<ForExpression>> {
        self.eat_keyword("for");
        let (key, value, collection) = self.parse_for_head()?;
        let mut height = self.height;
        self.eat_colon()?;
        let mut result = self.parse_expression()?;
        height = height.max(self.height);
        let mut result_key = None;
        if self.peek() == Some(b'=') && self.peek_second() == Some(b'>') {
            if closer == b']' {
                return Err(SyntaxError::Unexpected(Span::new(self.pos, self.pos + 2)));
            }
            self.pos += 2;
            result_key = Some(std::mem::replace(&mut result, self.parse_expression()?));
            height = height.max(self.height);
        } else if closer == b'}' {
            return Err(self.missing_error("`=>`"));
        }
        let is_grouped = self.peek() == Some(b'.') && self.is_ellipsis();
        if is_grouped {
            if closer == b']' {
                return Err(SyntaxError::Unexpected(Span::new(self.pos, self.pos + 3)));
            }
            self.pos += 3;
        }
        let mut condition = None;
        if self.eat_keyword("if") {
            condition = Some(self.parse_expression()?);
            height = height.max(self.height);
        }
        self.height = height;
        Ok(Box::new(ForExpression {
            key,
            value,
            collection,
            result_key,
            result,
            condition,
            is_grouped,
        }))
    }

    /// Parses `key, value in collection`.
    pub(super) fn parse_for_head(&mut self) -> ParseResult<(Option<Name>, Name, Expression)> {
        let mut value = self.eat_name()?;
        let mut key = None;
        if self.eat(b',') {
            key = Some(std::mem::replace(&mut value, self.eat_name()?));
        }
        if !self.eat_keyword("in") {
            return Err(self.missing_error("`in`"));
        }
        Ok((key, value, self.parse_expression()?))
    }
}
