//! Walks the expressions in a Terragrunt file and determines whether an error in one of them would
//! make the whole file fail.
//!
//! That depends on the *guards* around the expression: conditionals, loops, `try` and `can`. For
//! example, a missing output is harmless in `try(dependency.vpc.outputs.id, null)`, so removing it
//! upstream doesn't break this unit.

use gantrycd_language::eval::{Location, Value, try_evaluate};
use gantrycd_language::syntax::{Body, Expression, ExpressionKind, Guard, Part};

use super::scope::FileScope;

/// Whether an error in an expression makes its whole file fail.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum Failure {
    Certain,
    /// The file fails if the unknown condition at this location is true.
    If(Location),
    /// The outcome depends on unknown values in some other way.
    Unknown,
    /// Terragrunt skips the expression or has a fallback for it. We also assume this behind an
    /// unknown condition that may be testing whether an attribute exists.
    Never,
}

/// The guards that enclose the expression being visited, outermost first.
pub(super) struct Guards<'a, 'unit> {
    scope: &'a FileScope<'unit>,
    stack: Vec<Guard<'a>>,
}

/// A callback for each expression, which returns whether to visit its subexpressions too.
type Visitor<'a> = dyn FnMut(&Expression, &Guards) -> bool + 'a;

/// Visits every expression in a body, including its nested blocks.
pub(super) fn visit_body(scope: &FileScope, body: &Body, visitor: &mut Visitor) {
    for attribute in &body.attributes {
        visit_expression(scope, &attribute.value, visitor);
    }
    for block in &body.blocks {
        visit_body(scope, &block.body, visitor);
    }
}

/// Visits an expression and its subexpressions, assuming that Terragrunt evaluates it
/// unconditionally.
pub(super) fn visit_expression(scope: &FileScope, expression: &Expression, visitor: &mut Visitor) {
    let stack = Vec::new();
    Guards { scope, stack }.visit(Part::Plain(expression), visitor);
}

impl<'a> Guards<'a, '_> {
    fn visit(&mut self, part: Part<'a>, visitor: &mut Visitor) {
        let depth = self.stack.len();
        let parts = match part {
            Part::Plain(expression) if visitor(expression, self) => expression.parts(),
            Part::Plain(_) => return,
            Part::Guarded(guard, parts) => {
                if let Guard::Loop { collection, .. } = guard {
                    self.visit(Part::Plain(collection), visitor);
                }
                self.stack.push(guard);
                parts
            }
        };
        for part in parts {
            self.visit(part, visitor);
        }
        self.stack.truncate(depth);
    }

    /// Evaluates the guards to determine whether an error in the current expression would fail the
    /// file.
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

    /// Evaluates an expression. The result is unknown if it uses a variable of an enclosing loop.
    pub(super) fn evaluate(&self, expression: &Expression) -> Value {
        if self.uses_loop_variable(expression) {
            return Value::unknown();
        }
        self.scope.evaluate(expression)
    }

    pub(super) fn uses_loop_variable(&self, expression: &Expression) -> bool {
        let ExpressionKind::Variable(name) = &expression.kind else {
            return expression
                .children()
                .into_iter()
                .any(|child| self.uses_loop_variable(child));
        };
        self.stack.iter().any(|guard| match guard {
            Guard::Loop { key, value, .. } => key.iter().chain([value]).any(|it| it.text == *name),
            _ => false,
        })
    }
}

impl Failure {
    /// Combines the results of two guards that both enclose an expression.
    pub(super) fn and(self, other: Self) -> Self {
        match (self, other) {
            (Self::Never, _) | (_, Self::Never) => Self::Never,
            (Self::Certain, only) | (only, Self::Certain) => only,
            _ => Self::Unknown,
        }
    }
}
