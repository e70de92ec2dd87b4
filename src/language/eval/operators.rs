//! Evaluates HCL's unary and binary operators, such as `!a`, `a + b` and `a == b`.
//!
//! An unknown operand usually produces an unknown result of the operator's type, although
//! `false && x` and `true || x` are known even if `x` isn't. The result inherits the marks of the
//! operands, such as sensitivity.

use std::mem::discriminant;

use super::convert::{EvalError, EvalResult, to_bool, to_number};
use super::evaluate::{Evaluator, Frame};
use super::number::Number;
use super::opaque::can_compare;
use super::set;
use super::types::Type;
use super::value::Value;
use crate::syntax::{BinaryOperator, Expression, ExpressionKind, UnaryOperator};

impl Evaluator<'_> {
    pub(super) fn eval_unary(
        &self,
        operator: UnaryOperator,
        operand: &Expression,
        frame: Frame<'_>,
    ) -> EvalResult {
        let operand = self.eval(operand, frame)?;
        let value = match operator {
            UnaryOperator::Not => bool_or_unknown(to_bool(&operand)?.map(|value| !value)),
            UnaryOperator::Minus => {
                number_or_unknown(to_number(&operand)?.and_then(Number::negated))
            }
        };
        let value = value.with_marks(operand.marks);
        Ok(value.derived_from(discriminant(&operator), &[&operand]))
    }

    /// Evaluates a chain of binary operators such as `a + b + c`. The left operands can be deeply
    /// nested, so this uses a loop instead of recursion.
    pub(super) fn eval_binary(&self, expression: &Expression, frame: Frame<'_>) -> EvalResult {
        let mut chain = Vec::new();
        let mut first = expression;
        while let ExpressionKind::Binary(operator, left, right) = &first.kind {
            chain.push((*operator, right));
            first = left;
        }
        let mut left = match chain.last() {
            Some((_, right)) if self.tests_opaque_length(first, right, frame) => {
                Ok(Value::integer(1))
            }
            _ => self.eval(first, frame),
        };
        for (operator, right) in chain.into_iter().rev() {
            if !self.spend_steps(1) {
                return Ok(self.unsupported());
            }
            left = match operator {
                BinaryOperator::And | BinaryOperator::Or => {
                    self.apply_logical(operator, left, self.eval(right, frame))
                }
                _ => left.and_then(|left| {
                    self.apply_operator(operator, &left, &self.eval(right, frame)?)
                }),
            };
        }
        left
    }

    /// Whether `left` is the length of an opaque string and `right` is zero. Modules use
    /// `length(name) > 0` to test for an empty string, which an opaque one never is.
    fn tests_opaque_length(&self, left: &Expression, right: &Expression, frame: Frame<'_>) -> bool {
        let Some([text]) = left.call_of("length").map(|it| &it.arguments[..]) else {
            return false;
        };
        self.scope.has_opaque_inputs()
            && matches!(&right.kind, ExpressionKind::Number(it) if &**it == "0")
            && (self.eval_for_selection(text, frame)).is_ok_and(|it| it.is_opaque())
    }

    /// Applies `&&` or `||` to operands that may have failed to evaluate.
    ///
    /// Terraform 1.11 reports an error in either operand, whereas later versions ignore it if the
    /// other operand determines the result. In that case, this returns the result and notes a
    /// possible error.
    fn apply_logical(
        &self,
        operator: BinaryOperator,
        left: EvalResult,
        right: EvalResult,
    ) -> EvalResult {
        match (left, right) {
            (Ok(left), Ok(right)) => self
                .apply_operator(operator, &left, &right)
                .inspect_err(|_| self.note_possible_error()),
            (left, right) => {
                self.note_possible_error();
                let side = left.or(right)?;
                let decisive = operator == BinaryOperator::Or;
                if !side.is_known() && self.scope.predicts_apply_errors() {
                    return Ok(Value::unknown_of(Type::Bool));
                }
                if to_bool(&side)? != Some(decisive) {
                    return Err(EvalError);
                }
                Ok(Value::bool(decisive).with_marks(side.marks))
            }
        }
    }

    fn apply_operator(&self, operator: BinaryOperator, left: &Value, right: &Value) -> EvalResult {
        use BinaryOperator::*;
        if !left.is_known() || !right.is_known() {
            self.note_possible_error();
        }
        let value = match operator {
            Equal | NotEqual => {
                let fits = [left, right]
                    .iter()
                    .all(|side| self.spend_steps_for(side).is_some());
                let is_equal = (fits && can_compare(left, right))
                    .then(|| set::equal(left, right))
                    .flatten();
                bool_or_unknown(is_equal.map(|is_equal| is_equal == (operator == Equal)))
            }
            And | Or => {
                let sides = [to_bool(left)?, to_bool(right)?];
                // One operand can determine the result even if the other is unknown.
                let decisive = operator == Or;
                bool_or_unknown(if sides.contains(&Some(decisive)) {
                    Some(decisive)
                } else if sides.contains(&None) {
                    None
                } else {
                    Some(!decisive)
                })
            }
            Less | LessOrEqual | Greater | GreaterOrEqual => {
                let sides = to_number(left)?.zip(to_number(right)?);
                bool_or_unknown(sides.map(|(left, right)| match operator {
                    Less => left < right,
                    LessOrEqual => left <= right,
                    Greater => left > right,
                    _ => left >= right,
                }))
            }
            Add | Subtract | Multiply | Divide | Modulo => {
                let sides = to_number(left)?.zip(to_number(right)?);
                number_or_unknown(sides.and_then(|(left, right)| match operator {
                    Add => left.plus(right),
                    Subtract => left.minus(right),
                    Multiply => left.times(right),
                    Divide => left.divided_by(right),
                    _ => left.modulo(right),
                }))
            }
        };
        let value = value.with_marks(left.all_marks() | right.all_marks());
        Ok(value.derived_from(discriminant(&operator), &[left, right]))
    }
}

fn bool_or_unknown(value: Option<bool>) -> Value {
    value.map_or_else(|| Value::unknown_of(Type::Bool), Value::bool)
}

fn number_or_unknown(value: Option<Number>) -> Value {
    value.map_or_else(|| Value::unknown_of(Type::Number), Value::from)
}
