//! Parses the body of an HCL block or file, which is a sequence of items: attributes
//! (`name = value`) and nested blocks.
//!
//! After a syntax error, the parser skips to the end of the line and continues with the next item.
//! An attribute with a broken value is kept, with an unreadable expression as its value.

use gantrycd_base::text::Span;

use super::super::expression::{Attribute, Body, ExpressionKind, Name, NestedBlock, TemplatePart};
use super::super::{SyntaxError, header};
use super::{ParseResult, Parser, unreadable};

impl Parser<'_> {
    /// Parses items until the end of the text, or until the closing brace of the current nested
    /// block.
    ///
    /// `has_braces` says that the items are enclosed in braces. In that case, they can't share a
    /// line with a brace, except in a single-line block with one attribute, such as `a { b = 1 }`.
    pub(super) fn parse_items(&mut self, has_braces: bool) -> Body {
        self.parse_items_until(has_braces, None)
    }

    /// Like [`Self::parse_items`], but stops after the attribute named `last`.
    pub(super) fn parse_items_until(&mut self, has_braces: bool, last: Option<&str>) -> Body {
        let outer_errors = std::mem::take(&mut self.errors);
        let mut body = Body::default();
        let mut is_one_line = has_braces && !matches!(self.peek(), None | Some(b'\n' | b'}'));
        let mut item_on_line: Option<Span> = None;
        loop {
            match self.peek() {
                Some(b'\n') => {
                    if let (true, Some(item)) = (is_one_line, item_on_line) {
                        self.add_error(SyntaxError::NotOnOwnLine(item));
                    }
                    is_one_line = false;
                    item_on_line = None;
                    if !self.try_next_line() {
                        break;
                    }
                }
                end @ (None | Some(b'}')) if end.is_none() || self.open_blocks > 0 => {
                    if has_braces && item_on_line.is_some() && !is_one_line {
                        // The brace may lie just beyond the range being parsed.
                        let all = self.source.text().as_bytes();
                        let brace = usize::from(all.get(self.pos) == Some(&b'}'));
                        let span = Span::new(self.pos, self.pos + brace);
                        self.add_error(SyntaxError::NotOnOwnLine(span));
                    }
                    break;
                }
                Some(b')' | b']' | b'}') => {
                    self.add_error(SyntaxError::UnmatchedBracket(self.char_span()));
                    self.pos += 1;
                }
                _ => {
                    let outer_limit = self.start_item();
                    let block_count = body.blocks.len();
                    match self.parse_item(&mut body) {
                        Ok(item) => {
                            let is_block = body.blocks.len() > block_count;
                            if item_on_line.is_some() || is_one_line && is_block {
                                self.add_error(SyntaxError::NotOnOwnLine(item));
                            }
                            item_on_line = Some(item);
                        }
                        Err(error) => {
                            self.add_error(error);
                            self.skip(b'}', false);
                            is_one_line = false;
                        }
                    }
                    self.indent_limit = outer_limit;
                    if last.is_some() && body.attributes.last().map(|it| &*it.name.text) == last {
                        break;
                    }
                }
            }
        }
        body.errors = std::mem::replace(&mut self.errors, outer_errors);
        body.add_repeated_errors();
        body
    }

    /// Parses an attribute or block into `body`, and returns the span of its name or header.
    fn parse_item(&mut self, body: &mut Body) -> ParseResult<Span> {
        let start = self.pos;
        let Ok(name) = self.eat_name() else {
            let end = self.lexer.line_end(start).max(self.char_span().range().end);
            let length = self.slice(start, end).trim_end().len();
            return Err(SyntaxError::Unexpected(Span::new(start, start + length)));
        };
        let span = name.span;
        match self.peek() {
            Some(b'=') if !matches!(self.peek_second(), Some(b'=' | b'>')) => {
                self.pos += 1;
                let attribute = self.parse_attribute(name);
                body.attributes.push(attribute);
                Ok(span)
            }
            next if matches!(next, Some(b'"' | b'{')) || self.peek_word().is_some() => {
                let block = self.parse_block(name)?;
                let header = block.header;
                body.blocks.push(block.into());
                Ok(header)
            }
            _ => Err(SyntaxError::Unexpected(span)),
        }
    }

    fn parse_attribute(&mut self, name: Name) -> Attribute {
        self.peek();
        let start = self.pos;
        let value = self.parse_expression().and_then(|value| match self.peek() {
            None | Some(b'\n' | b'}') => Ok(value),
            // Another item follows on the same line, which is reported when that item is parsed.
            _ if header::is_item(&self.text[self.pos..]) => Ok(value),
            _ => Err(SyntaxError::Unexpected(self.char_span())),
        });
        let value = value.unwrap_or_else(|error| {
            self.add_error(error);
            self.skip(b'}', false);
            unreadable(Span::new(start, self.pos.max(start)))
        });
        Attribute {
            name,
            value: value.into(),
        }
    }

    fn parse_block(&mut self, keyword: Name) -> ParseResult<NestedBlock> {
        let mut labels: Vec<Name> = Vec::new();
        let mut header = keyword.span;
        let open = loop {
            match self.peek() {
                Some(b'{') => break self.pos,
                Some(b'"') => labels.push(self.parse_label()?),
                _ => {
                    let label = self.eat_name();
                    labels.push(label.map_err(|_| SyntaxError::MissingBrace(header))?);
                }
            }
            header.end = self.pos as u32;
        };
        let body = self.descend(|parser| {
            parser.pos += 1;
            parser.open_blocks += 1;
            let body = parser.parse_items(true);
            parser.open_blocks -= 1;
            Ok(body)
        });
        let body = match body {
            Ok(body) => {
                if !self.eat(b'}') {
                    self.add_error(SyntaxError::UnclosedBracket(Span::new(open, open + 1)));
                }
                body
            }
            Err(error) => {
                self.skip_nested();
                Body {
                    errors: vec![error],
                    ..Body::default()
                }
            }
        };
        Ok(NestedBlock {
            keyword,
            labels,
            header,
            body,
        })
    }

    /// Parses a quoted block label, which must not contain interpolations or directives.
    pub(super) fn parse_label(&mut self) -> ParseResult<Name> {
        let quoted = self.parse_quoted()?;
        let ExpressionKind::Template(mut template) = quoted.kind else {
            return Err(SyntaxError::Unexpected(quoted.span));
        };
        let text = match (template.parts.pop(), template.parts.is_empty()) {
            (None, _) => "".into(),
            (Some(TemplatePart::Literal(text, _)), true) => text,
            _ => return Err(SyntaxError::Unexpected(quoted.span)),
        };
        Ok(Name {
            text,
            span: template.inner,
        })
    }
}
