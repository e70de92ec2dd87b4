//! Visits the expressions of a file, and decides whether an error in one fails the whole file.

use crate::language::eval::{Location, Value, try_evaluate};
use crate::language::syntax::{
    BinaryOperator, Body, Expression, ExpressionKind, Name, TemplatePart,
};

use super::scope::FileScope;

/// Whether an error in an expression fails its file.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum Failure {
    Certain,
    /// It does if this unknown condition is true.
    If(Location),
    /// Other unknown values decide.
    Unknown,
    /// Terragrunt skips the expression, or has a fallback for it.
    Never,
}

/// A condition under which the errors of an expression count.
#[derive(Clone, Copy)]
enum Guard<'a> {
    Equals(&'a Expression, bool),
    /// The body of a loop over `collection`, with the variables of the loop.
    Loop {
        collection: &'a Expression,
        variables: [Option<&'a Name>; 2],
    },
    /// The last argument of `try` follows these.
    AllFail(&'a [Expression]),
    Fallback,
}

/// The conditions around an expression, the outermost first.
pub(super) struct Guards<'a, 'unit> {
    scope: &'a FileScope<'unit>,
    stack: Vec<Guard<'a>>,
}

/// Returns whether the parts of the expression are to be visited too.
type Visitor<'a> = dyn FnMut(&Expression, &Guards) -> bool + 'a;

/// Visits each expression of a body and of its nested blocks.
pub(super) fn visit_body(scope: &FileScope, body: &Body, visitor: &mut Visitor) {
    for attribute in &body.attributes {
        visit_expression(scope, &attribute.value, visitor);
    }
    for block in &body.blocks {
        visit_body(scope, &block.body, visitor);
    }
}

/// Visits an expression that Terragrunt always evaluates, and its parts.
pub(super) fn visit_expression(scope: &FileScope, expression: &Expression, visitor: &mut Visitor) {
    let stack = Vec::new();
    Guards { scope, stack }.visit(expression, visitor);
}

impl<'a> Guards<'a, '_> {
    fn visit(&mut self, expression: &'a Expression, visitor: &mut Visitor) {
        if !visitor(expression, self) {
            return;
        }
        match &expression.kind {
            ExpressionKind::Conditional(parts) => {
                let [condition, then, otherwise] = &**parts;
                self.visit(condition, visitor);
                self.visit_behind(Guard::Equals(condition, true), then, visitor);
                self.visit_behind(Guard::Equals(condition, false), otherwise, visitor);
            }
            ExpressionKind::Binary(
                operator @ (BinaryOperator::And | BinaryOperator::Or),
                left,
                right,
            ) => {
                // An operand that decides the result hides the errors of the other.
                let neutral = *operator == BinaryOperator::And;
                self.visit_behind(Guard::Equals(right, neutral), left, visitor);
                self.visit_behind(Guard::Equals(left, neutral), right, visitor);
            }
            ExpressionKind::Call(call) if matches!(&*call.name.text, "try" | "can") => {
                for (position, argument) in call.arguments.iter().enumerate() {
                    let is_last = *call.name.text == *"try" && position + 1 == call.arguments.len();
                    let guard = if is_last {
                        Guard::AllFail(&call.arguments[..position])
                    } else {
                        Guard::Fallback
                    };
                    self.visit_behind(guard, argument, visitor);
                }
            }
            ExpressionKind::For(node) => {
                self.visit(&node.collection, visitor);
                let depth = self.stack.len();
                self.stack.push(Guard::Loop {
                    collection: &node.collection,
                    variables: [node.key.as_ref(), Some(&node.value)],
                });
                if let Some(condition) = &node.condition {
                    self.visit(condition, visitor);
                    self.stack.push(Guard::Equals(condition, true));
                }
                for result in node.result_key.iter().chain([&node.result]) {
                    self.visit(result, visitor);
                }
                self.stack.truncate(depth);
            }
            ExpressionKind::Splat(splat) => {
                self.visit(&splat.source, visitor);
                self.visit_behind(Guard::Fallback, &splat.each, visitor);
            }
            ExpressionKind::Template(template) => self.visit_parts(&template.parts, visitor),
            ExpressionKind::Attribute(source, _) => self.visit(source, visitor),
            _ => {
                for child in expression.children() {
                    self.visit(child, visitor);
                }
            }
        }
    }

    fn visit_behind(&mut self, guard: Guard<'a>, part: &'a Expression, visitor: &mut Visitor) {
        self.stack.push(guard);
        self.visit(part, visitor);
        self.stack.pop();
    }

    fn visit_parts(&mut self, parts: &'a [TemplatePart], visitor: &mut Visitor) {
        for part in parts {
            let bodies = match part {
                TemplatePart::Literal(..) => continue,
                TemplatePart::Interpolation(inner) => {
                    self.visit(inner, visitor);
                    continue;
                }
                TemplatePart::If(condition, then, otherwise) => {
                    self.visit(condition, visitor);
                    let [if_true, if_false] = [true, false].map(|it| Guard::Equals(condition, it));
                    vec![(if_true, then), (if_false, otherwise)]
                }
                TemplatePart::For(node) => {
                    self.visit(&node.collection, visitor);
                    let guard = Guard::Loop {
                        collection: &node.collection,
                        variables: [node.key.as_ref(), Some(&node.value)],
                    };
                    vec![(guard, &node.body)]
                }
            };
            for (guard, body) in bodies {
                self.stack.push(guard);
                self.visit_parts(body, visitor);
                self.stack.pop();
            }
        }
    }

    /// Evaluates the conditions for the current expression.
    pub(super) fn failure(&self) -> Failure {
        let failures = self.stack.iter().map(|guard| self.failure_behind(*guard));
        failures.fold(Failure::Certain, Failure::and)
    }

    fn failure_behind(&self, guard: Guard) -> Failure {
        let (tested, is_met) = match guard {
            Guard::Fallback => return Failure::Never,
            Guard::AllFail(earlier) => {
                let fails = |argument| {
                    !self.uses_loop_variable(argument)
                        && try_evaluate(argument, self.scope, &self.scope.file.path).is_err()
                };
                return if earlier.iter().all(fails) {
                    Failure::Certain
                } else {
                    Failure::Never
                };
            }
            Guard::Equals(condition, expected) => {
                let value = self.evaluate(condition).as_bool();
                (condition, value.map(|it| it == expected))
            }
            Guard::Loop { collection, .. } => {
                let value = Some(self.evaluate(collection)).filter(Value::is_known);
                (collection, value.map(|it| it.children().next().is_some()))
            }
        };
        match (is_met, guard) {
            (Some(true), _) => Failure::Certain,
            (Some(false), _) => Failure::Never,
            (None, _) if tested.may_test_presence() => Failure::Never,
            (None, Guard::Equals(_, true)) => Failure::If(self.scope.file.location(tested.span)),
            (None, _) => Failure::Unknown,
        }
    }

    /// The variables of loops are unknown.
    pub(super) fn evaluate(&self, expression: &Expression) -> Value {
        if self.uses_loop_variable(expression) {
            return Value::unknown();
        }
        self.scope.evaluate(expression)
    }

    pub(super) fn uses_loop_variable(&self, expression: &Expression) -> bool {
        let ExpressionKind::Variable(name) = &expression.kind else {
            let mut children = expression.children().into_iter();
            return children.any(|child| self.uses_loop_variable(child));
        };
        self.stack.iter().any(|guard| match guard {
            Guard::Loop { variables, .. } => variables.iter().flatten().any(|it| it.text == *name),
            _ => false,
        })
    }
}

impl Failure {
    /// The failure of an expression that is behind both conditions.
    pub(super) fn and(self, other: Self) -> Self {
        match (self, other) {
            (Self::Never, _) | (_, Self::Never) => Self::Never,
            (Self::Certain, only) | (only, Self::Certain) => only,
            _ => Self::Unknown,
        }
    }
}
