//! Rewrites all source spans in an expression after it has been parsed.
//!
//! This is needed when the parsed offsets don't match the file, because the text has moved or the
//! parser was given a decoded copy. For example, a JSON string with escapes is decoded before it is
//! parsed as a template, but findings must point at the original text.

use gantrycd_base::text::Span;

use super::expression::{Expression, ExpressionKind, KeyExpression, Name, TemplatePart};

impl Expression {
    /// Replaces every span in the expression with the result of `remap`.
    pub fn remap_spans(&mut self, remap: &dyn Fn(Span) -> Span) {
        self.span = remap(self.span);
        match &mut self.kind {
            ExpressionKind::Null
            | ExpressionKind::Bool(_)
            | ExpressionKind::Number(_)
            | ExpressionKind::Variable(_)
            | ExpressionKind::Element
            | ExpressionKind::Unreadable => {}
            ExpressionKind::Template(template) => {
                template.inner = remap(template.inner);
                remap_parts(&mut template.parts, remap);
            }
            ExpressionKind::Tuple(elements) => {
                elements.iter_mut().for_each(|it| it.remap_spans(remap));
            }
            ExpressionKind::Object(entries) => {
                for entry in entries {
                    match &mut entry.key {
                        KeyExpression::Name(name) => name.remap_span(remap),
                        KeyExpression::Expression(key) => key.remap_spans(remap),
                    }
                    entry.value.remap_spans(remap);
                }
            }
            ExpressionKind::Attribute(source, name) => {
                source.remap_spans(remap);
                name.remap_span(remap);
            }
            ExpressionKind::Index(a, b) | ExpressionKind::Binary(_, a, b) => {
                a.remap_spans(remap);
                b.remap_spans(remap);
            }
            ExpressionKind::Splat(splat) => {
                splat.source.remap_spans(remap);
                splat.each.remap_spans(remap);
            }
            ExpressionKind::Call(call) => {
                call.name.remap_span(remap);
                call.arguments
                    .iter_mut()
                    .for_each(|it| it.remap_spans(remap));
            }
            ExpressionKind::Unary(_, inner) | ExpressionKind::Parenthesis(inner) => {
                inner.remap_spans(remap);
            }
            ExpressionKind::Conditional(parts) => {
                parts.iter_mut().for_each(|it| it.remap_spans(remap));
            }
            ExpressionKind::For(parts) => {
                for name in parts.key.iter_mut().chain([&mut parts.value]) {
                    name.remap_span(remap);
                }
                let expressions = [&mut parts.collection, &mut parts.result].into_iter();
                let optional = parts.result_key.iter_mut().chain(&mut parts.condition);
                expressions
                    .chain(optional)
                    .for_each(|it| it.remap_spans(remap));
            }
        }
    }
}

impl Name {
    fn remap_span(&mut self, remap: &dyn Fn(Span) -> Span) {
        self.span = remap(self.span);
    }
}

fn remap_parts(parts: &mut [TemplatePart], remap: &dyn Fn(Span) -> Span) {
    for part in parts {
        match part {
            TemplatePart::Literal(_, span) => *span = remap(*span),
            TemplatePart::Interpolation(expression) => expression.remap_spans(remap),
            TemplatePart::If(condition, then, otherwise) => {
                condition.remap_spans(remap);
                remap_parts(then, remap);
                remap_parts(otherwise, remap);
            }
            TemplatePart::For(parts) => {
                for name in parts.key.iter_mut().chain([&mut parts.value]) {
                    name.remap_span(remap);
                }
                parts.collection.remap_spans(remap);
                remap_parts(&mut parts.body, remap);
            }
        }
    }
}
