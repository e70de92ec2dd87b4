//! The evaluator's entry points and its main dispatch over expression kinds.
//!
//! Evaluation closely follows HCL as used by Terraform 1.11:
//! <https://github.com/hashicorp/hcl/blob/v2.23.0/hclsyntax/expression.go>. Anything that exceeds
//! the [`Budget`] becomes unknown.
//!
//! An operation on a value that we don't know might succeed or fail in Terraform. The evaluator
//! counts these *possible errors*, because they determine whether we can predict the result of
//! `try` and `can`.

use std::cell::Cell;
use std::path::Path;
use std::sync::Arc;

use gantrycd_base::limits::Limit;
use gantrycd_base::text::Span;

use super::budget::{BYTES_PER_STEP, Budget};
use super::children::Contents;
use super::convert::{EvalError, EvalResult, convert};
use super::number::Number;
use super::scope::Scope;
use super::types::Type;
use super::value::{Location, Marks, Value, ValueData, ValueEntry, ValueOrigin};
use crate::syntax::{self, Expression, ExpressionKind, KeyExpression, Name};

/// Evaluates an expression written in `file`. The result is unknown if Terraform would report an
/// error.
pub fn evaluate(expression: &Expression, scope: &dyn Scope, file: &Arc<Path>) -> Value {
    try_evaluate(expression, scope, file).unwrap_or_else(|_| Value::unknown())
}

/// Like [`evaluate`], but returns evaluation errors instead of converting them to an unknown value.
pub fn try_evaluate(expression: &Expression, scope: &dyn Scope, file: &Arc<Path>) -> EvalResult {
    evaluate_with_uncertainty(expression, scope, file).0
}

/// Like [`try_evaluate`], but also returns whether the outcome is uncertain, meaning that some
/// subexpression may or may not fail in Terraform.
pub fn evaluate_with_uncertainty(
    expression: &Expression,
    scope: &dyn Scope,
    file: &Arc<Path>,
) -> (EvalResult, bool) {
    let own_budget;
    let budget = match scope.budget() {
        Some(shared) => shared,
        None => {
            own_budget = Budget::default();
            &own_budget
        }
    };
    let evaluator = Evaluator {
        scope,
        file,
        budget,
        in_template: false,
        possible_errors: Cell::new(0),
    };
    let result = budget.run_expression(|| evaluator.eval(expression, Frame::default()));
    (result, evaluator.possible_errors.get() > 0)
}

/// Evaluates an expression in an empty scope, where every reference is unknown.
pub fn constant(expression: &Expression, file: &Arc<Path>) -> Value {
    evaluate(expression, &(), file)
}

/// The context for evaluating one top-level expression or template file.
pub(super) struct Evaluator<'a> {
    pub(super) scope: &'a dyn Scope,
    file: &'a Arc<Path>,
    pub(super) budget: &'a Budget,
    /// Whether a template passed to `templatefile` or `templatestring` is being rendered.
    pub(super) in_template: bool,
    /// The number of subexpressions that may or may not fail in Terraform. While this is zero, we
    /// are certain whether the expression succeeds.
    possible_errors: Cell<u32>,
}

/// The local bindings introduced by enclosing `for` and splat expressions, which are available in
/// addition to the names in the scope.
#[derive(Clone, Copy, Default)]
pub(super) struct Frame<'a> {
    pub(super) variables: Option<&'a ForVariables<'a>>,
    /// The current element of a splat, which [`ExpressionKind::Element`] evaluates to.
    pub(super) element: Option<&'a Value>,
    /// Whether the result will be interpolated into a string, in which case the references it
    /// passes through don't need to be recorded.
    pub(super) is_in_text: bool,
}

/// The key and value variables for one iteration of a `for`, linked to those of the enclosing loop.
pub(super) struct ForVariables<'a> {
    key: Option<(&'a str, Value)>,
    value: (&'a str, Value),
    outer: Option<&'a ForVariables<'a>>,
}

impl<'a> ForVariables<'a> {
    pub(super) fn new(
        (key_name, value_name): (&'a Option<Name>, &'a Name),
        (key, value): (Value, Value),
        outer: Frame<'a>,
    ) -> Self {
        Self {
            key: key_name.as_ref().map(|name| (&*name.text, key)),
            value: (&*value_name.text, value),
            outer: outer.variables,
        }
    }
}

impl<'a> Frame<'a> {
    pub(super) fn with_variables(self, variables: &'a ForVariables<'a>) -> Self {
        Self {
            variables: Some(variables),
            ..self
        }
    }

    pub(super) fn find(&self, name: &str) -> Option<&Value> {
        let mut scopes = std::iter::successors(self.variables, |it| it.outer);
        // If the key and value variables have the same name, the value shadows the key.
        scopes.find_map(|variables| {
            [Some(&variables.value), variables.key.as_ref()]
                .into_iter()
                .flatten()
                .find_map(|(variable, value)| (*variable == name).then_some(value))
        })
    }
}

impl Evaluator<'_> {
    /// Evaluates a template file in its own scope.
    pub(super) fn eval_template_file(
        &self,
        template: &Expression,
        scope: &dyn Scope,
        file: &Arc<Path>,
    ) -> EvalResult {
        let inner = Evaluator {
            scope,
            file,
            budget: self.budget,
            in_template: true,
            possible_errors: self.possible_errors.clone(),
        };
        let result = inner.eval(template, Frame::default());
        self.possible_errors.set(inner.possible_errors.get());
        result
    }

    /// Charges `steps` to the budget. Returns `false` if a limit is exceeded.
    pub(super) fn spend_steps(&self, steps: usize) -> bool {
        self.budget.spend_steps(steps)
    }

    /// Charges for reading all of `value`, including its strings. Returns `None` if a limit is
    /// exceeded.
    pub(super) fn spend_steps_for(&self, value: &Value) -> Option<Contents> {
        self.budget.measure(value).filter(|size| {
            self.budget.check(Limit::TextLength, size.bytes)
                && self.spend_steps(size.bytes / BYTES_PER_STEP)
        })
    }

    /// Charges for a collection of `count` values that a function is about to build. Returns
    /// `false` if a limit is exceeded.
    pub(super) fn reserve_values(&self, count: usize) -> bool {
        self.budget.check(Limit::ValueSize, count) && self.spend_steps(count)
    }

    /// Whether a function may build a string of `length` bytes.
    pub(super) fn allows_text(&self, length: usize) -> bool {
        self.budget.check(Limit::TextLength, length)
    }

    /// Records that the current expression may or may not fail in Terraform.
    pub(super) fn note_possible_error(&self) {
        self.possible_errors.set(self.possible_errors.get() + 1);
    }

    /// Discards `count` possible errors that turned out not to matter, such as those in a branch
    /// that isn't taken.
    pub(super) fn discard_possible_errors(&self, count: u32) {
        self.possible_errors.set(self.possible_errors.get() - count);
    }

    /// Runs `step`, and returns its result along with the number of possible errors it recorded.
    pub(super) fn count_possible_errors<T>(&self, step: impl FnOnce() -> T) -> (T, u32) {
        let before = self.possible_errors.get();
        let result = step();
        (result, self.possible_errors.get() - before)
    }

    pub(super) fn location(&self, span: Span) -> Location {
        Location::new(self.file, span)
    }

    /// Attributes every part of `value` that has no origin yet to the expression at `span`.
    pub(super) fn fill_origins(&self, value: Value, span: Span) -> Value {
        if !value.contents().lacks_origin {
            return value;
        }
        if value.as_text().is_some() {
            return value.with_origin(ValueOrigin::computed(self.location(span)));
        }
        value.map_all(&mut |value| {
            if value.origin.is_some() {
                return value;
            }
            value.with_origin(ValueOrigin::computed(self.location(span)))
        })
    }

    /// Returns the result for an expression that we can't evaluate: an unknown value, recorded as a
    /// possible error.
    pub(super) fn unsupported(&self) -> Value {
        self.note_possible_error();
        Value::unknown()
    }

    pub(super) fn eval(&self, expression: &Expression, frame: Frame<'_>) -> EvalResult {
        let result = if self.spend_steps(1) {
            self.budget.descend(|| self.dispatch(expression, frame))
        } else {
            None
        };
        // Spans inside a template file mean nothing to the scope, so leave the limit to be reported
        // at the call that renders it.
        if !self.in_template
            && let Some(limit) = self.budget.take_exceeded()
        {
            self.note_possible_error();
            self.scope.report_limit(limit, expression.span);
        }
        match result {
            Some(Ok(value)) if value.may_have_holes() => Ok(self.name_holes(value, expression)),
            Some(result) => result,
            None => Ok(self.unsupported()),
        }
    }

    /// Evaluates an expression according to its kind. The arms delegate to other functions to keep
    /// this recursive function's stack frame small.
    fn dispatch(&self, expression: &Expression, frame: Frame<'_>) -> EvalResult {
        let span = expression.span;
        match &expression.kind {
            ExpressionKind::Null => Ok(self.literal(Value::null(Type::Any), span)),
            ExpressionKind::Bool(value) => Ok(self.literal(Value::bool(*value), span)),
            ExpressionKind::Number(text) => Ok(self.eval_number(text, span)),
            ExpressionKind::Template(template) => match expression.literal() {
                Some((text, inner)) => Ok(self
                    .literal(Value::text(text), inner)
                    .with_marks(self.scope.mark_literal())),
                None => self.eval_template(template, span, frame),
            },
            ExpressionKind::Tuple(elements) => self.eval_tuple(elements, frame),
            ExpressionKind::Object(entries) => {
                self.mark_secret_entries(self.eval_object(entries, frame))
            }
            ExpressionKind::Variable(_)
            | ExpressionKind::Attribute(..)
            | ExpressionKind::Index(..) => self.eval_traversal(expression, frame),
            ExpressionKind::Splat(splat) => {
                self.finish_operation(self.eval_splat(splat, frame), None)
            }
            ExpressionKind::Element => Ok(frame
                .element
                .map_or_else(|| self.unsupported(), Value::clone)),
            ExpressionKind::Call(call) => {
                self.finish_operation(self.eval_call(call, span, frame), None)
            }
            ExpressionKind::Unary(operator, operand) => {
                self.finish_operation(self.eval_unary(*operator, operand, frame), Some(span))
            }
            ExpressionKind::Binary(..) => {
                self.finish_operation(self.eval_binary(expression, frame), Some(span))
            }
            ExpressionKind::Conditional(parts) => self.eval_conditional(parts, frame),
            ExpressionKind::For(node) => self.finish_operation(self.eval_for(node, frame), None),
            ExpressionKind::Parenthesis(inner) => self.eval(inner, frame),
            ExpressionKind::Unreadable => Ok(self.unsupported()),
        }
    }

    fn literal(&self, value: Value, span: Span) -> Value {
        value.with_origin(ValueOrigin::literal(self.location(span)))
    }

    fn eval_number(&self, text: &str, span: Span) -> Value {
        let value = match Number::parse(text) {
            Ok(Some(number)) => number.into(),
            _ => Value::unknown_of(Type::Number),
        };
        self.literal(value, span)
            .with_marks(self.scope.mark_literal())
    }

    /// Post-processes the result of an operation, recording a possible error if it is unknown.
    ///
    /// If `span` is given, it becomes the origin of a result that has none. Operations that can
    /// build objects pass `None`, and have their entries checked for secrets instead.
    pub(super) fn finish_operation(&self, result: EvalResult, span: Option<Span>) -> EvalResult {
        let value = result?;
        if !value.is_known() {
            self.note_possible_error();
        }
        match span {
            Some(span) => Ok(self.fill_origins(value, span)),
            None => self.mark_secret_entries(Ok(value)),
        }
    }

    fn eval_tuple(&self, elements: &[Expression], frame: Frame<'_>) -> EvalResult {
        let elements = elements.iter().map(|element| self.eval(element, frame));
        Ok(Value::tuple(elements.collect::<Result<Vec<_>, _>>()?))
    }

    fn eval_object(&self, entries: &[syntax::EntryExpression], frame: Frame<'_>) -> EvalResult {
        let mut found = Vec::with_capacity(entries.len());
        let mut may_have_more = false;
        let mut marks = Marks::default();
        for entry in entries {
            let (key, span) = match &entry.key {
                KeyExpression::Name(name) => (Value::text(&name.text), name.span),
                KeyExpression::Expression(key) => (self.eval_object_key(key, frame)?, key.span),
            };
            marks |= key.marks;
            let value = self.eval(&entry.value, frame)?;
            if let ValueData::Text(key) = key.data {
                let key_location = Some(self.location(span));
                found.push(ValueEntry {
                    key,
                    key_location,
                    value,
                });
            } else {
                self.note_possible_error();
                // An unknown key could overwrite any earlier entry, so those are no longer certain.
                // A key that the user is still typing is assumed to be new.
                let is_half_typed = matches!(&entry.key, KeyExpression::Expression(key)
                    if matches!(key.kind, ExpressionKind::Unreadable));
                if !is_half_typed {
                    found.clear();
                }
                may_have_more = true;
            }
        }
        let value = if may_have_more {
            Value::partial(found, true)
        } else {
            Value::object(found)
        };
        Ok(value.with_marks(marks))
    }

    fn eval_object_key(&self, key: &Expression, frame: Frame<'_>) -> EvalResult {
        let value = match &key.kind {
            ExpressionKind::Variable(name) => Value::text(name),
            ExpressionKind::Null => Value::text("null"),
            // Terraform requires parentheses around a reference that is used as a key.
            ExpressionKind::Attribute(..) => return Err(EvalError),
            _ => self.eval(key, frame)?,
        };
        if value.is_null() {
            return Err(EvalError);
        }
        convert(&value, &Type::Text)
    }
}
