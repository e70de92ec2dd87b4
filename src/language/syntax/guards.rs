//! Says under which conditions an error in a part of an expression fails the whole.
//!
//! In `var.on ? try(a.x, b.y) : null`, an error in `b.y` counts only if `var.on` is true and `a.x`
//! fails too. Terraform and Terragrunt have the same rules, and each caller supplies the values.

use super::expression::{BinaryOperator, Call, Expression, ExpressionKind, Name, TemplatePart};

/// A condition under which the errors of some parts count.
#[derive(Clone, Copy)]
pub enum Guard<'a> {
    /// The expression has this value.
    Equals(&'a Expression, bool),
    /// The collection has an element. It is not listed as a part of its own, because its value
    /// decides what the variables are.
    Loop {
        collection: &'a Expression,
        key: Option<&'a Name>,
        value: &'a Name,
    },
    /// These earlier arguments of `try` all fail.
    AllFail(&'a [Expression]),
    /// The whole has a result without the part.
    Fallback,
}

pub enum Part<'a> {
    Plain(&'a Expression),
    Guarded(Guard<'a>, Vec<Part<'a>>),
}

impl Expression {
    /// Its [children](Self::children), with their guards.
    pub fn parts(&self) -> Vec<Part<'_>> {
        match &self.kind {
            ExpressionKind::Conditional(parts) => {
                let [condition, then, otherwise] = &**parts;
                vec![
                    Part::Plain(condition),
                    Part::behind(Guard::Equals(condition, true), then),
                    Part::behind(Guard::Equals(condition, false), otherwise),
                ]
            }
            ExpressionKind::Binary(
                operator @ (BinaryOperator::And | BinaryOperator::Or),
                left,
                right,
            ) => {
                // An operand that decides the result hides the errors of the other, on both sides.
                let neutral = *operator == BinaryOperator::And;
                vec![
                    Part::behind(Guard::Equals(right, neutral), left),
                    Part::behind(Guard::Equals(left, neutral), right),
                ]
            }
            ExpressionKind::Call(call) => call.parts().collect(),
            ExpressionKind::For(node) => {
                let results = node.result_key.iter().chain([&node.result]);
                let mut body: Vec<_> = results.map(Part::Plain).collect();
                if let Some(condition) = &node.condition {
                    let results = Part::Guarded(Guard::Equals(condition, true), body);
                    body = vec![Part::Plain(condition), results];
                }
                let guard = Guard::Loop {
                    collection: &node.collection,
                    key: node.key.as_ref(),
                    value: &node.value,
                };
                vec![Part::Guarded(guard, body)]
            }
            // The source may have no element.
            ExpressionKind::Splat(splat) => vec![
                Part::Plain(&splat.source),
                Part::behind(Guard::Fallback, &splat.each),
            ],
            ExpressionKind::Template(template) => template_parts(&template.parts),
            _ => self.children().into_iter().map(Part::Plain).collect(),
        }
    }
}

impl Call {
    /// One part for each argument.
    pub fn parts(&self) -> impl Iterator<Item = Part<'_>> {
        let function = self.name.text.trim_start_matches("core::");
        let arguments = self.arguments.iter().enumerate();
        arguments.map(move |(position, argument)| match function {
            "try" if position + 1 == self.arguments.len() => {
                Part::behind(Guard::AllFail(&self.arguments[..position]), argument)
            }
            "try" | "can" => Part::behind(Guard::Fallback, argument),
            _ => Part::Plain(argument),
        })
    }
}

impl<'a> Part<'a> {
    fn behind(guard: Guard<'a>, expression: &'a Expression) -> Self {
        Self::Guarded(guard, vec![Self::Plain(expression)])
    }
}

fn template_parts(template: &[TemplatePart]) -> Vec<Part<'_>> {
    let mut parts = Vec::new();
    for part in template {
        match part {
            TemplatePart::Literal(..) => {}
            TemplatePart::Interpolation(inner) => parts.push(Part::Plain(inner)),
            TemplatePart::If(condition, then, otherwise) => parts.extend([
                Part::Plain(condition),
                Part::Guarded(Guard::Equals(condition, true), template_parts(then)),
                Part::Guarded(Guard::Equals(condition, false), template_parts(otherwise)),
            ]),
            TemplatePart::For(node) => {
                let guard = Guard::Loop {
                    collection: &node.collection,
                    key: node.key.as_ref(),
                    value: &node.value,
                };
                parts.push(Part::Guarded(guard, template_parts(&node.body)));
            }
        }
    }
    parts
}
