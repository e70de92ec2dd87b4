//! Evaluates the strings in a GitHub Actions workflow, which may contain `${{ … }}` expressions, to
//! find the directories and variable values that Terraform runs with.
//!
//! References to `env` and `matrix` are substituted, while `vars.NAME` is kept as a reference to be
//! looked up later. Functions and operators evaluate to unknown, except that `a || b` yields `a` if
//! that isn't falsy. See
//! <https://docs.github.com/en/actions/reference/workflows-and-actions/expressions>.

use gantrycd_base::limits::Limit;
use gantrycd_base::text::{Source, Span};
use gantrycd_language::syntax::{Expression, ExpressionKind, Name};

/// A string from a workflow, evaluated as far as the workflow file alone allows.
#[derive(Clone, PartialEq, Debug)]
pub struct WorkflowText {
    /// The parts in order. Adjacent parts of the same kind aren't merged.
    pub parts: Vec<TextPart>,
    /// The string's location in the source, excluding quotes.
    pub span: Span,
}

/// A part of a [`WorkflowText`].
#[derive(Clone, PartialEq, Debug)]
pub enum TextPart {
    /// Text whose value is known.
    Literal(Box<str>),
    /// A `${{ vars.NAME }}` reference. Holds the name, with a span that covers all of `vars.NAME`.
    Variable(Name),
    /// Text that isn't known until the workflow runs.
    Unknown,
}

impl TextPart {
    /// Returns the part's size in memory, in bytes.
    fn size(&self) -> usize {
        size_of::<Self>()
            + match self {
                Self::Literal(text) => text.len(),
                Self::Variable(name) => name.text.len(),
                Self::Unknown => 0,
            }
    }
}

impl WorkflowText {
    pub(super) fn unknown(span: Span) -> Self {
        let parts = vec![TextPart::Unknown];
        Self { parts, span }
    }

    /// Returns the complete string, provided that every part is a literal.
    pub(super) fn as_literal(&self) -> Option<String> {
        let literal = |part: &TextPart| match part {
            TextPart::Literal(text) => Some(text.to_string()),
            TextPart::Variable(_) | TextPart::Unknown => None,
        };
        self.parts.iter().map(literal).collect()
    }
}

/// Resolves references to GitHub Actions contexts, such as `env` and `matrix`.
pub(super) trait Contexts {
    /// Returns the value of a reference, or `None` if it's unknown. For `matrix.stack.path`,
    /// `context` is `matrix` and `names` holds the other two parts.
    fn resolve(&self, context: &str, names: &[&str]) -> Option<WorkflowText>;
}

/// Treats every context as unknown.
impl Contexts for () {
    fn resolve(&self, _: &str, _: &[&str]) -> Option<WorkflowText> {
        None
    }
}

/// Evaluates a YAML scalar as a string. Lists and maps evaluate to unknown.
pub(super) fn evaluate(
    value: &Expression,
    source: &Source,
    contexts: &dyn Contexts,
) -> WorkflowText {
    let span = value.span;
    let literal = |text: &str| WorkflowText {
        parts: vec![TextPart::Literal(text.into())],
        span,
    };
    match &value.kind {
        ExpressionKind::Null => literal(""),
        ExpressionKind::Bool(value) => literal(&value.to_string()),
        // GitHub formats numbers in their shortest form, so only trust a number that is already
        // written that way.
        ExpressionKind::Number(number) => match number.parse::<f64>() {
            Ok(parsed) if parsed.to_string() == **number => literal(number),
            _ => WorkflowText::unknown(span),
        },
        _ => match value.literal() {
            Some((text, inner)) => {
                let is_verbatim = source.slice(inner) == text;
                let span_at = |start: usize, end: usize| {
                    let span = Span::new(start, end).shifted(inner.start);
                    if is_verbatim { span } else { inner }
                };
                WorkflowText {
                    parts: evaluate_text(text, &span_at, contexts),
                    span: inner,
                }
            }
            None => WorkflowText::unknown(span),
        },
    }
}

fn evaluate_text(
    text: &str,
    span_at: &dyn Fn(usize, usize) -> Span,
    contexts: &dyn Contexts,
) -> Vec<TextPart> {
    let mut parts = Vec::new();
    let mut start = 0;
    let mut inserted = 0;
    for range in expression_ranges(text) {
        // Keep the literal text before `${{`.
        if start < range.start - 3 {
            parts.push(TextPart::Literal(text[start..range.start - 3].into()));
        }
        if Limit::WorkflowText.allows(inserted) {
            let value = evaluate_expression(text, range.clone(), span_at, contexts);
            inserted += value.iter().map(TextPart::size).sum::<usize>();
            parts.extend(value);
        } else {
            parts.push(TextPart::Unknown);
        }
        start = (range.end + 2).min(text.len());
    }
    if start < text.len() {
        parts.push(TextPart::Literal(text[start..].into()));
    }
    parts
}

/// Returns the byte ranges between each `${{` and its `}}`. An unclosed expression extends to the
/// end of the string.
pub(super) fn expression_ranges(text: &str) -> Vec<std::ops::Range<usize>> {
    let mut ranges = Vec::new();
    let mut from = 0;
    while let Some(found) = text[from..].find("${{") {
        let start = from + found + 3;
        let mut is_quoted = false;
        let end = text[start..].char_indices().find(|(at, next)| {
            is_quoted ^= *next == '\'';
            !is_quoted && text[start + at..].starts_with("}}")
        });
        let end = end.map_or(text.len(), |(at, _)| start + at);
        ranges.push(start..end);
        from = (end + 2).min(text.len());
    }
    ranges
}

fn evaluate_expression(
    text: &str,
    range: std::ops::Range<usize>,
    span_at: &dyn Fn(usize, usize) -> Span,
    contexts: &dyn Contexts,
) -> Vec<TextPart> {
    let unknown = || vec![TextPart::Unknown];
    if range.end == text.len() {
        return unknown();
    }
    // `a || b` evaluates to `a` unless `a` is falsy. GitHub doesn't allow empty variables, so the
    // fallback is ignored for `vars.NAME`.
    let (operand, has_default) = match text[range.clone()].split_once("||") {
        Some((first, _)) => (first, true),
        None => (&text[range.clone()], false),
    };
    let reference = operand.trim();
    let mut names = reference.split('.');
    let is_name = |name: &str| {
        let is_valid = |c: char| c.is_ascii_alphanumeric() || matches!(c, '_' | '-');
        !name.is_empty() && name.chars().all(is_valid)
    };
    if !names.clone().all(is_name) {
        return unknown();
    }
    let context = names.next().unwrap_or_default();
    let names: Vec<&str> = names.collect();
    if let ("vars", [name]) = (context, &names[..]) {
        let start = range.start + operand.len() - operand.trim_start().len();
        return vec![TextPart::Variable(Name {
            text: (*name).into(),
            span: span_at(start, start + reference.len()),
        })];
    }
    let Some(value) = contexts.resolve(context, &names) else {
        return unknown();
    };
    if has_default && matches!(value.as_literal().as_deref(), Some("" | "false" | "0")) {
        return unknown();
    }
    value.parts
}
