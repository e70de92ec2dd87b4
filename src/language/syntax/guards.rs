//! Describes the conditions under which an error in a subexpression makes the whole expression
//! fail. This is needed to tell whether reading something that doesn't exist, such as a removed
//! output, will break an apply.
//!
//! In `var.on ? try(a.x, b.y) : null`, an error in `b.y` only matters if `var.on` is true and `a.x`
//! fails too. Each of these conditions is a [`Guard`]. Terraform and Terragrunt follow the same
//! rules, so this module only looks at syntax, and leaves evaluating the guards to the caller.

use super::expression::{BinaryOperator, Call, Expression, ExpressionKind, Name, TemplatePart};

/// A condition that must hold for an error in the guarded parts to fail the enclosing expression.
#[derive(Clone, Copy)]
pub enum Guard<'a> {
    /// The expression evaluates to the given Boolean.
    Equals(&'a Expression, bool),
    /// The loop's collection has at least one element. The collection isn't listed as a separate
    /// [`Part`], because its value determines the loop variables.
    Loop {
        collection: &'a Expression,
        key: Option<&'a Name>,
        value: &'a Name,
    },
    /// All of these earlier arguments to `try` fail.
    AllFail(&'a [Expression]),
    /// The enclosing expression can produce a result without the guarded part, as `can(…)` does.
    Fallback,
}

/// A subexpression whose errors propagate unconditionally, or a group of parts behind a [`Guard`].
pub enum Part<'a> {
    Plain(&'a Expression),
    Guarded(Guard<'a>, Vec<Part<'a>>),
}

impl Expression {
    /// Returns the expression's [children](Self::children), each behind the guards that apply to
    /// it.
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
                // An operand that determines the result hides errors in the other one, whichever
                // side it is on.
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
            // The source may be empty, in which case `each` isn't evaluated.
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
    /// Returns one part per argument. The arguments of `try` and `can` are guarded.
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
