//! The syntax tree for block bodies and expressions, with source spans. The HCL, JSON and YAML
//! parsers all produce these types, and `eval` computes values from them.
//!
//! A tree is built even if the source has syntax errors. A broken part is either left out or
//! represented as [`ExpressionKind::Unreadable`], and the error is listed in [`Body::errors`].

use std::sync::Arc;

use compact_str::CompactString;
use gantrycd_base::text::Span;

use super::SyntaxError;

/// The contents of a block or file. Attribute values and nested blocks are reference-counted, so
/// that one of them can be kept without the rest.
#[derive(Clone, Debug, Default)]
pub struct Body {
    /// The attributes, in source order.
    pub attributes: Vec<Attribute>,
    /// The nested blocks, in source order.
    pub blocks: Vec<Arc<NestedBlock>>,
    /// The syntax errors in this body, excluding those in nested blocks.
    pub errors: Vec<SyntaxError>,
}

/// `name = value`
#[derive(Clone, Debug)]
pub struct Attribute {
    pub name: Name,
    pub value: Arc<Expression>,
}

/// A block whose body has been parsed.
#[derive(Clone, Debug)]
pub struct NestedBlock {
    /// The block type, such as `lifecycle`.
    pub keyword: Name,
    /// The labels, without their quotes.
    pub labels: Vec<Name>,
    /// The span from the keyword to the end of the last label, including quotes.
    pub header: Span,
    /// The content between the braces.
    pub body: Body,
}

impl NestedBlock {
    pub fn is_dynamic(&self) -> bool {
        *self.keyword.text == *"dynamic" && self.labels.len() == 1
    }

    /// Returns the block's keyword or, for a `dynamic` block, the keyword of the blocks it
    /// generates.
    pub fn effective_keyword(&self) -> &str {
        match &self.labels[..] {
            [label] if self.is_dynamic() => &label.text,
            _ => &self.keyword.text,
        }
    }
}

/// An identifier or label with its span. Nearly all names are short enough to be stored without
/// allocating.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Name {
    pub text: CompactString,
    /// The name's position, excluding any quotes.
    pub span: Span,
}

/// An expression and its span.
#[derive(Clone, Debug)]
pub struct Expression {
    /// The expression's position, including any parentheses or quotes.
    pub span: Span,
    pub kind: ExpressionKind,
}

/// The syntactic form of an [`Expression`], with its subexpressions.
#[derive(Clone, Debug)]
pub enum ExpressionKind {
    /// `null`
    Null,
    /// `true` or `false`
    Bool(bool),
    /// A number literal, as written in the source.
    Number(CompactString),
    /// A quoted string or heredoc. Without interpolations or directives, it has at most one part.
    Template(Template),
    /// `[a, b]`
    Tuple(Vec<Expression>),
    /// `{ a = b }`. If a key is repeated, all its entries are listed, and the last one wins during
    /// evaluation.
    Object(Vec<EntryExpression>),
    /// The first name in a reference, such as `var`, `local`, `aws_s3_bucket` or a `for` variable.
    Variable(CompactString),
    /// `source.name`
    Attribute(Box<Expression>, Name),
    /// `source[key]` or `source.0`.
    Index(Box<Expression>, Box<Expression>),
    /// `source[*]…` and `source.*…`
    Splat(Box<Splat>),
    /// The current element of a splat. Only occurs within [`Splat::each`].
    Element,
    /// `name(arguments…)`
    Call(Box<Call>),
    /// `!a`, `-a`
    Unary(UnaryOperator, Box<Expression>),
    /// `a + b`
    Binary(BinaryOperator, Box<Expression>, Box<Expression>),
    /// `predicate ? then : otherwise`
    Conditional(Box<[Expression; 3]>),
    /// `[for …]` and `{for …}`
    For(Box<ForExpression>),
    /// `(a)`
    Parenthesis(Box<Expression>),
    /// An expression with a syntax error.
    Unreadable,
}

/// A `key = value` entry in an object expression.
#[derive(Clone, Debug)]
pub struct EntryExpression {
    pub key: KeyExpression,
    pub value: Expression,
}

/// An object entry, together with the object expression that contains it.
#[derive(Clone, Debug)]
pub struct EntryRef {
    pub object: Expression,
    /// The entry's index in `object`.
    pub index: usize,
}

impl EntryRef {
    /// All entries of the containing object.
    pub fn entries(&self) -> &[EntryExpression] {
        self.object.entries()
    }

    pub fn entry(&self) -> &EntryExpression {
        &self.entries()[self.index]
    }
}

/// The key of an entry in an object expression.
#[derive(Clone, Debug)]
pub enum KeyExpression {
    /// An unquoted name, which HCL treats as a literal key rather than a reference.
    Name(Name),
    /// Any other key, such as a string, a number or a parenthesized expression.
    Expression(Expression),
}

/// A string made up of literal text, interpolations and directives. Escape sequences are already
/// decoded, and whitespace is trimmed as required by strip markers (`~`) and `<<-`.
#[derive(Clone, Debug)]
pub struct Template {
    /// The parts, in source order.
    ///
    /// A template that consists of a single interpolation keeps the type of its expression. If a
    /// strip marker removes all the text around an interpolation, an empty literal is left behind
    /// so that the result is still a string. No other literal is empty.
    pub parts: Vec<TemplatePart>,
    /// The span between the quotes, or of the lines between a heredoc's markers.
    pub inner: Span,
    pub is_heredoc: bool,
}

/// A piece of literal text, an interpolation or a directive in a [`Template`].
#[derive(Clone, Debug)]
pub enum TemplatePart {
    /// Literal text with its escape sequences decoded, and its span in the source.
    Literal(CompactString, Span),
    /// `${expression}`
    Interpolation(Expression),
    /// `%{ if condition }then%{ else }otherwise%{ endif }`
    If(Box<Expression>, Vec<TemplatePart>, Vec<TemplatePart>),
    /// `%{ for key, value in collection }body%{ endfor }`
    For(Box<TemplateFor>),
}

/// A `%{ for }` directive in a template.
#[derive(Clone, Debug)]
pub struct TemplateFor {
    /// The key variable, if the loop declares two variables.
    pub key: Option<Name>,
    /// The value variable.
    pub value: Name,
    /// The collection to iterate over.
    pub collection: Expression,
    /// The parts to repeat for each element.
    pub body: Vec<TemplatePart>,
}

/// A splat expression such as `var.subnets[*].id`.
#[derive(Clone, Debug)]
pub struct Splat {
    /// The expression before the splat operator.
    pub source: Expression,
    /// The expression to evaluate for each element, in which [`ExpressionKind::Element`] stands for
    /// that element.
    ///
    /// The legacy `.*` operator only covers the attributes that follow it, so `a.*.b[0]` means
    /// `(a.*.b)[0]`. `[*]` covers indexes as well.
    pub each: Expression,
}

/// A function call.
#[derive(Clone, Debug)]
pub struct Call {
    /// The function name, including any namespace, as in `provider::aws::arn_parse`.
    pub name: Name,
    pub arguments: Vec<Expression>,
    /// Whether `...` follows the last argument.
    pub expands_last: bool,
}

impl Call {
    /// Whether this calls a built-in function that reads from the path in its first argument, such
    /// as `file`, `fileset` or `templatefile`.
    pub fn reads_files(&self) -> bool {
        let name = self.name.text.trim_start_matches("core::");
        name.starts_with("file") || name == "templatefile"
    }
}

/// A `for` expression.
#[derive(Clone, Debug)]
pub struct ForExpression {
    /// The key variable, if the loop declares two variables.
    pub key: Option<Name>,
    /// The value variable.
    pub value: Name,
    /// The collection to iterate over.
    pub collection: Expression,
    /// The key expression before `=>`, if the result is an object.
    pub result_key: Option<Expression>,
    /// The expression that computes each element or entry value.
    pub result: Expression,
    /// The condition after `if`. Elements for which it is false are skipped.
    pub condition: Option<Expression>,
    /// Whether values with the same key are grouped, using `...`.
    pub is_grouped: bool,
}

/// A prefix operator: `!` or `-`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[allow(missing_docs)] // These are HCL's standard operators.
pub enum UnaryOperator {
    Not,
    Minus,
}

/// An infix operator.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[allow(missing_docs)] // These are HCL's standard operators.
pub enum BinaryOperator {
    Or,
    And,
    Equal,
    NotEqual,
    Less,
    LessOrEqual,
    Greater,
    GreaterOrEqual,
    Add,
    Subtract,
    Multiply,
    Divide,
    Modulo,
}

impl Body {
    /// Returns the expression assigned to the first attribute called `name`.
    pub fn attribute(&self, name: &str) -> Option<&Arc<Expression>> {
        let attribute = self
            .attributes
            .iter()
            .find(|attribute| *attribute.name.text == *name)?;
        Some(&attribute.value)
    }

    /// Iterates over the directly nested blocks with this keyword.
    pub fn blocks<'a>(&'a self, keyword: &'a str) -> impl Iterator<Item = &'a Arc<NestedBlock>> {
        self.blocks
            .iter()
            .filter(move |block| *block.keyword.text == *keyword)
    }

    /// Finds the object entry whose key or value has exactly this span, searching nested blocks
    /// too.
    pub fn entry_at(&self, span: Span) -> Option<EntryRef> {
        let found = self
            .attributes
            .iter()
            .find_map(|attribute| attribute.value.entry_at(span));
        found.or_else(|| {
            self.blocks
                .iter()
                .find_map(|block| block.body.entry_at(span))
        })
    }

    /// Appends all syntax errors, including those of nested blocks.
    pub fn collect_errors(&self, errors: &mut Vec<SyntaxError>) {
        errors.extend(&self.errors);
        for block in &self.blocks {
            block.body.collect_errors(errors);
        }
    }

    /// Adds an error for each attribute that repeats an earlier attribute's name.
    pub(super) fn add_repeated_errors(&mut self) {
        let names = self.attributes.iter().map(|attribute| &attribute.name);
        // For a short body, comparing all pairs is faster than sorting.
        let is_first =
            |(at, name): (usize, &Name)| names.clone().take(at).all(|it| it.text != name.text);
        if names.len() <= 16 && names.clone().enumerate().all(is_first) {
            return;
        }
        let mut names: Vec<_> = names.map(|name| (&*name.text, name.span)).collect();
        names.sort_unstable();
        let repeated = names.windows(2).filter(|pair| pair[0].0 == pair[1].0);
        let errors = repeated.map(|pair| SyntaxError::RepeatedAttribute(pair[1].1));
        self.errors.extend(errors);
    }
}

impl KeyExpression {
    /// Returns the key and its span without quotes, if it is an unquoted name or a string literal.
    pub fn literal(&self) -> Option<(&str, Span)> {
        match self {
            KeyExpression::Name(name) => Some((&name.text, name.span)),
            KeyExpression::Expression(key) => key.literal(),
        }
    }

    /// The key's span, including any quotes or parentheses.
    pub fn span(&self) -> Span {
        match self {
            KeyExpression::Name(name) => name.span,
            KeyExpression::Expression(key) => key.span,
        }
    }
}

impl Template {
    /// Creates a plain string, with no interpolations or directives.
    pub(super) fn literal(text: &str, inner: Span, is_heredoc: bool) -> Self {
        let part = (!text.is_empty()).then(|| TemplatePart::Literal(text.into(), inner));
        Self {
            parts: part.into_iter().collect(),
            inner,
            is_heredoc,
        }
    }
}

/// Creates the placeholder for an expression with a syntax error.
pub(super) fn unreadable(span: Span) -> Expression {
    Expression {
        span,
        kind: ExpressionKind::Unreadable,
    }
}

impl Expression {
    /// Finds the object entry whose key or value has exactly this span, like [`Body::entry_at`].
    pub fn entry_at(&self, span: Span) -> Option<EntryRef> {
        if !self.span.contains(span) {
            return None;
        }
        let is_match =
            |entry: &EntryExpression| entry.key.span() == span || entry.value.span == span;
        if let Some(index) = self.entries().iter().position(is_match) {
            let object = self.clone();
            return Some(EntryRef { object, index });
        }
        self.children().into_iter().find_map(|it| it.entry_at(span))
    }

    /// The entries of an object expression. Empty for other expressions.
    pub fn entries(&self) -> &[EntryExpression] {
        match &self.kind {
            ExpressionKind::Object(entries) => entries,
            _ => &[],
        }
    }

    /// Returns the first entry of an object expression that has this literal key.
    pub fn entry(&self, key: &str) -> Option<&EntryExpression> {
        self.entries()
            .iter()
            .find(|entry| entry.key.literal().is_some_and(|(name, _)| name == key))
    }

    /// Returns the value of the entry that [`Self::entry`] finds.
    pub fn get(&self, key: &str) -> Option<&Expression> {
        Some(&self.entry(key)?.value)
    }

    /// The elements of a tuple expression. Empty for other expressions.
    pub fn elements(&self) -> &[Expression] {
        match &self.kind {
            ExpressionKind::Tuple(elements) => elements,
            _ => &[],
        }
    }

    /// Returns the call if this expression is a call to the function `name`.
    pub fn call_of(&self, name: &str) -> Option<&Call> {
        match &self.kind {
            ExpressionKind::Call(call) if *call.name.text == *name => Some(call),
            _ => None,
        }
    }

    /// Whether the expression calls `can`, `try`, `lookup` or `keys` anywhere. A condition like
    /// that may be testing whether an attribute exists, to avoid reading a missing one.
    pub fn may_test_presence(&self) -> bool {
        let is_test = |call: &Call| matches!(&*call.name.text, "can" | "try" | "lookup" | "keys");
        matches!(&self.kind, ExpressionKind::Call(call) if is_test(call))
            || self.children().into_iter().any(Self::may_test_presence)
    }

    /// The expression's span, excluding the quotes if it is a [literal](Self::literal).
    pub fn text_span(&self) -> Span {
        self.literal().map_or(self.span, |(_, inner)| inner)
    }

    /// Returns the immediate subexpressions.
    pub fn children(&self) -> Vec<&Expression> {
        match &self.kind {
            ExpressionKind::Null
            | ExpressionKind::Bool(_)
            | ExpressionKind::Number(_)
            | ExpressionKind::Variable(_)
            | ExpressionKind::Element
            | ExpressionKind::Unreadable => Vec::new(),
            ExpressionKind::Template(template) => {
                let mut found = Vec::new();
                add_children(&template.parts, &mut found);
                found
            }
            ExpressionKind::Tuple(elements) => elements.iter().collect(),
            ExpressionKind::Object(entries) => {
                let mut found = Vec::new();
                for entry in entries {
                    if let KeyExpression::Expression(key) = &entry.key {
                        found.push(key);
                    }
                    found.push(&entry.value);
                }
                found
            }
            ExpressionKind::Attribute(inner, _)
            | ExpressionKind::Unary(_, inner)
            | ExpressionKind::Parenthesis(inner) => vec![inner],
            ExpressionKind::Index(a, b) | ExpressionKind::Binary(_, a, b) => vec![a, b],
            ExpressionKind::Splat(splat) => vec![&splat.source, &splat.each],
            ExpressionKind::Call(call) => call.arguments.iter().collect(),
            ExpressionKind::Conditional(parts) => parts.iter().collect(),
            ExpressionKind::For(parts) => {
                let mut found = vec![&parts.collection, &parts.result];
                found.extend(&parts.result_key);
                found.extend(&parts.condition);
                found
            }
        }
    }

    /// Returns the value of a plain string literal and the span between its quotes, or `None` for
    /// any other expression. For an empty string, the span includes the quotes.
    pub fn literal(&self) -> Option<(&str, Span)> {
        let ExpressionKind::Template(template) = &self.kind else {
            return None;
        };
        match &template.parts[..] {
            [] => Some(("", self.span)),
            [TemplatePart::Literal(text, _)] => Some((text, template.inner)),
            _ => None,
        }
    }
}

pub(super) fn add_children<'a>(parts: &'a [TemplatePart], found: &mut Vec<&'a Expression>) {
    for part in parts {
        match part {
            TemplatePart::Literal(..) => {}
            TemplatePart::Interpolation(expression) => found.push(expression),
            TemplatePart::If(condition, then, otherwise) => {
                found.push(condition);
                add_children(then, found);
                add_children(otherwise, found);
            }
            TemplatePart::For(parts) => {
                found.push(&parts.collection);
                add_children(&parts.body, found);
            }
        }
    }
}
