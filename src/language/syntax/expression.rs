//! The syntax tree: bodies and expressions with their spans. `eval` computes values from it.
//!
//! A part with a syntax error is [`ExpressionKind::Unreadable`], or is missing from the tree. In
//! both cases the error is in [`Body::errors`].

use std::sync::Arc;

use compact_str::CompactString;
use gantrycd_base::text::Span;

use super::SyntaxError;

/// The content of a block or a file. Values and nested blocks are shared, so that one of them can
/// be kept without the others.
#[derive(Clone, Debug, Default)]
pub struct Body {
    /// All attributes in order.
    pub attributes: Vec<Attribute>,
    /// All nested blocks in order.
    pub blocks: Vec<Arc<NestedBlock>>,
    /// Syntax errors, except for those in nested blocks.
    pub errors: Vec<SyntaxError>,
}

/// `name = value`
#[derive(Clone, Debug)]
pub struct Attribute {
    /// The name.
    pub name: Name,
    /// The value.
    pub value: Arc<Expression>,
}

/// A parsed block.
#[derive(Clone, Debug)]
pub struct NestedBlock {
    /// The keyword.
    pub keyword: Name,
    /// The labels, without their quotes.
    pub labels: Vec<Name>,
    /// From the keyword to the end of the last label, quotes included.
    pub header: Span,
    /// The content between the braces.
    pub body: Body,
}

impl NestedBlock {
    pub fn is_dynamic(&self) -> bool {
        *self.keyword.text == *"dynamic" && self.labels.len() == 1
    }

    /// Its keyword, or that of the blocks that it creates if it is a `dynamic` block.
    pub fn effective_keyword(&self) -> &str {
        match &self.labels[..] {
            [label] if self.is_dynamic() => &label.text,
            _ => &self.keyword.text,
        }
    }
}

/// A name and its span. Nearly all names are short enough to need no allocation.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Name {
    /// The name.
    pub text: CompactString,
    /// Without quotes.
    pub span: Span,
}

/// An expression and its span.
#[derive(Clone, Debug)]
pub struct Expression {
    /// With parentheses or quotes.
    pub span: Span,
    /// What kind of expression it is, with its parts.
    pub kind: ExpressionKind,
}

/// The kinds of expressions.
#[derive(Clone, Debug)]
pub enum ExpressionKind {
    /// `null`
    Null,
    /// `true` or `false`
    Bool(bool),
    /// A number as written.
    Number(CompactString),
    /// A quoted string or a heredoc. Without templates in it, it has at most one part.
    Template(Template),
    /// `[a, b]`
    Tuple(Vec<Expression>),
    /// `{ a = b }`. If a key occurs twice, both entries are here, and the last one counts.
    Object(Vec<EntryExpression>),
    /// The first name of a reference: `var`, `local`, `aws_s3_bucket`, or a variable of a `for`.
    Variable(CompactString),
    /// `source.name`
    Attribute(Box<Expression>, Name),
    /// `source[key]` or `source.0`.
    Index(Box<Expression>, Box<Expression>),
    /// `source[*]…` and `source.*…`
    Splat(Box<Splat>),
    /// The current element. Only within [`Splat::each`].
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

/// One entry of an object.
#[derive(Clone, Debug)]
pub struct EntryExpression {
    /// The key.
    pub key: KeyExpression,
    /// The value.
    pub value: Expression,
}

/// An entry together with its object.
#[derive(Clone, Debug)]
pub struct EntryRef {
    /// The object.
    pub object: Expression,
    /// The index of the entry.
    pub index: usize,
}

impl EntryRef {
    /// All entries of the object.
    pub fn entries(&self) -> &[EntryExpression] {
        self.object.entries()
    }

    /// The entry.
    pub fn entry(&self) -> &EntryExpression {
        &self.entries()[self.index]
    }
}

/// The key of an object's entry.
#[derive(Clone, Debug)]
pub enum KeyExpression {
    /// A name without quotes. It is a literal key, not a reference.
    Name(Name),
    /// Anything else: a string, a number or an expression in parentheses.
    Expression(Expression),
}

/// A string made of parts. Escapes are decoded, and white space is removed as strip markers (`~`)
/// and `<<-` demand.
#[derive(Clone, Debug)]
pub struct Template {
    /// All parts in order. A single interpolation keeps the type of its expression. If a strip
    /// marker removed all text beside it, an empty literal remains, and the value is a string.
    /// There are no other empty literals.
    pub parts: Vec<TemplatePart>,
    /// The text between the quotes, or the lines between the markers of a heredoc.
    pub inner: Span,
    /// Whether it is a heredoc.
    pub is_heredoc: bool,
}

/// One part of a template.
#[derive(Clone, Debug)]
pub enum TemplatePart {
    /// Decoded text and its span.
    Literal(CompactString, Span),
    /// `${expression}`
    Interpolation(Expression),
    /// `%{ if condition }then%{ else }otherwise%{ endif }`
    If(Box<Expression>, Vec<TemplatePart>, Vec<TemplatePart>),
    /// `%{ for key, value in collection }body%{ endfor }`
    For(Box<TemplateFor>),
}

/// A `for` directive of a template.
#[derive(Clone, Debug)]
pub struct TemplateFor {
    /// The variable of the key, if there are two variables.
    pub key: Option<Name>,
    /// The variable of the value.
    pub value: Name,
    /// The collection to iterate over.
    pub collection: Expression,
    /// The parts to repeat for each element.
    pub body: Vec<TemplatePart>,
}

/// A splat.
#[derive(Clone, Debug)]
pub struct Splat {
    /// The list before the splat.
    pub source: Expression,
    /// The expression to evaluate for each [`ExpressionKind::Element`]. `.*` applies only to the
    /// attributes that follow (`a.*.b[0]` is `(a.*.b)[0]`), `[*]` also to indexes.
    pub each: Expression,
}

/// A function call.
#[derive(Clone, Debug)]
pub struct Call {
    /// The name, with the namespace of a provider's function: `provider::aws::arn_parse`.
    pub name: Name,
    /// The arguments.
    pub arguments: Vec<Expression>,
    /// Whether `...` follows the last argument.
    pub expands_last: bool,
}

/// A `for` expression.
#[derive(Clone, Debug)]
pub struct ForExpression {
    /// The variable of the key, if there are two variables.
    pub key: Option<Name>,
    /// The variable of the value.
    pub value: Name,
    /// The collection to iterate over.
    pub collection: Expression,
    /// The key of each entry, if the result is an object.
    pub result_key: Option<Expression>,
    /// The value of each entry or element.
    pub result: Expression,
    /// The condition after `if`. Elements that do not fulfil it are skipped.
    pub condition: Option<Expression>,
    /// Whether values with equal keys are grouped (`...`).
    pub is_grouped: bool,
}

/// `!` and `-`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[allow(missing_docs)] // operators of the language
pub enum UnaryOperator {
    Not,
    Minus,
}

/// The operators between two operands.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[allow(missing_docs)] // operators of the language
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
    /// The value of an attribute.
    pub fn attribute(&self, name: &str) -> Option<&Arc<Expression>> {
        let attribute = self
            .attributes
            .iter()
            .find(|attribute| *attribute.name.text == *name)?;
        Some(&attribute.value)
    }

    /// The nested blocks with this keyword.
    pub fn blocks<'a>(&'a self, keyword: &'a str) -> impl Iterator<Item = &'a Arc<NestedBlock>> {
        self.blocks
            .iter()
            .filter(move |block| *block.keyword.text == *keyword)
    }

    /// The object entry whose key or value has exactly this span, also in nested blocks.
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

    /// Adds an error for each attribute whose name occurred before.
    pub(super) fn add_repeated_errors(&mut self) {
        let names = self.attributes.iter().map(|attribute| &attribute.name);
        // In a short body, a comparison of all pairs is faster than sorting.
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
    /// The constant name, and its span without quotes.
    pub fn literal(&self) -> Option<(&str, Span)> {
        match self {
            KeyExpression::Name(name) => Some((&name.text, name.span)),
            KeyExpression::Expression(key) => key.literal(),
        }
    }

    /// The span of the key, with its quotes or parentheses.
    pub fn span(&self) -> Span {
        match self {
            KeyExpression::Name(name) => name.span,
            KeyExpression::Expression(key) => key.span,
        }
    }
}

impl Template {
    /// A string without templates.
    pub(super) fn literal(text: &str, inner: Span, is_heredoc: bool) -> Self {
        let part = (!text.is_empty()).then(|| TemplatePart::Literal(text.into(), inner));
        Self {
            parts: part.into_iter().collect(),
            inner,
            is_heredoc,
        }
    }
}

/// An expression with a syntax error.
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

    /// The entries of an object. Other expressions have none.
    pub fn entries(&self) -> &[EntryExpression] {
        match &self.kind {
            ExpressionKind::Object(entries) => entries,
            _ => &[],
        }
    }

    /// The first entry of an object with this constant key.
    pub fn entry(&self, key: &str) -> Option<&EntryExpression> {
        self.entries()
            .iter()
            .find(|entry| entry.key.literal().is_some_and(|(name, _)| name == key))
    }

    /// The value of [`Self::entry`].
    pub fn get(&self, key: &str) -> Option<&Expression> {
        Some(&self.entry(key)?.value)
    }

    /// The elements of a tuple. Other expressions have none.
    pub fn elements(&self) -> &[Expression] {
        match &self.kind {
            ExpressionKind::Tuple(elements) => elements,
            _ => &[],
        }
    }

    /// The call, if it is one of the function with this name.
    pub fn call_of(&self, name: &str) -> Option<&Call> {
        match &self.kind {
            ExpressionKind::Call(call) if *call.name.text == *name => Some(call),
            _ => None,
        }
    }

    /// Whether it may test for an attribute, so that the read of a missing one is skipped.
    pub fn may_test_presence(&self) -> bool {
        let is_test = |call: &Call| matches!(&*call.name.text, "can" | "try" | "lookup" | "keys");
        matches!(&self.kind, ExpressionKind::Call(call) if is_test(call))
            || self.children().into_iter().any(Self::may_test_presence)
    }

    /// The span, for a [literal](Self::literal) without its quotes.
    pub fn text_span(&self) -> Span {
        self.literal().map_or(self.span, |(_, inner)| inner)
    }

    /// The direct parts of the expression.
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

    /// The value of a string without templates, and the span between its quotes. The span of an
    /// empty string includes the quotes.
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
