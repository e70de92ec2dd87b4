//! Evaluates conditional expressions: `predicate ? then : otherwise`.
//!
//! HCL evaluates both branches and converts the result to their common type, so `true ? 1 : "a"` is
//! the string `"1"`. Errors in the branch that isn't taken are ignored, but its type still matters.
//! If the predicate is unknown, we keep whatever the branches have in common, such as identical
//! tags in two maps.

use std::collections::BTreeSet;
use std::sync::Arc;

use gantrycd_base::text::Span;

use super::composition::{Branches, PieceText, TextPiece, has_branches};
use super::convert::{EvalError, EvalResult, convert, to_bool, with_unknown_type};
use super::evaluate::{Evaluator, Frame};
use super::types::Type;
use super::unify::unify;
use super::value::{KeyLookup, Marks, PartialObject, Value, ValueData, ValueOrigin};
use crate::syntax::{
    BinaryOperator, EntryExpression, Expression, ExpressionKind, TemplatePart, UnaryOperator,
};

/// One evaluated branch of a conditional.
struct Branch {
    result: EvalResult,
    possible_errors: u32,
    /// The type that Terraform assigns to the branch, or `None` if the branch fails and
    /// [`Evaluator::error_type`] can't determine it.
    ty: Option<Type>,
}

impl Branch {
    /// Sets the branch's type to unknown if the branch might fail in Terraform.
    ///
    /// A failing branch may have no type, in which case Terraform doesn't convert the result. We
    /// can keep the type if that makes no difference, because unifying it with `taken`, the type of
    /// the selected branch, leaves `taken` unchanged.
    fn forget_type_if_failing(&mut self, taken: Option<&Type>) {
        if self.possible_errors == 0 {
            return;
        }
        let keeps_type = match (&self.result, &self.ty, taken) {
            (_, Some(Type::Tuple(_) | Type::Object(_)), _) => false,
            (Ok(_), Some(own), Some(taken)) => {
                unify(&[own.clone(), taken.clone()]).as_ref() == Some(taken)
            }
            _ => false,
        };
        if !keeps_type {
            self.ty = Some(Type::Unknown);
        }
    }

    fn is_untyped_null(&self) -> bool {
        let value = self.result.as_ref().ok();
        value.is_some_and(|value| {
            matches!(value.data, ValueData::Null(Type::Any)) && !value.is_sensitive()
        })
    }
}

/// Returns a branch's sensitive mark, if any. A sensitive branch makes the result sensitive even if
/// it isn't taken.
pub(super) fn sensitive_mark(branch: &EvalResult) -> Marks {
    let value = branch.as_ref();
    value.map_or_default(|value| value.marks.only_sensitive())
}

impl Evaluator<'_> {
    pub(super) fn eval_conditional(&self, parts: &[Expression; 3], frame: Frame<'_>) -> EvalResult {
        let [condition, then, otherwise] = parts;
        let predicate = self.eval(condition, frame)?;
        let taken = to_bool(&predicate)?;
        let taken_span = if taken == Some(true) {
            then.span
        } else {
            otherwise.span
        };
        let mut then = self.eval_branch(then, frame);
        let mut otherwise = self.eval_branch(otherwise, frame);
        if taken != Some(true) {
            then.forget_type_if_failing(otherwise.ty.as_ref().filter(|_| taken.is_some()));
        }
        if taken != Some(false) {
            otherwise.forget_type_if_failing(then.ty.as_ref().filter(|_| taken.is_some()));
        }
        let (Some(then_type), Some(otherwise_type)) = (&then.ty, &otherwise.ty) else {
            return Ok(self.unsupported());
        };
        let ty = match (then_type, otherwise_type) {
            (_, ty) if then.is_untyped_null() => ty.clone(),
            (ty, _) if otherwise.is_untyped_null() => ty.clone(),
            // Terraform doesn't convert the result if either type is undetermined.
            (Type::Any, _) | (_, Type::Any) => Type::Any,
            (then, otherwise) => {
                if then.contains_unknown() || otherwise.contains_unknown() {
                    self.note_possible_error();
                }
                unify(&[then.clone(), otherwise.clone()]).ok_or(EvalError)?
            }
        };
        let marks =
            predicate.marks | sensitive_mark(&then.result) | sensitive_mark(&otherwise.result);
        let (taken, other) = match taken {
            Some(true) => (then, otherwise),
            Some(false) => (otherwise, then),
            None => {
                self.note_possible_error();
                let value = match (&then.result, &otherwise.result) {
                    (Ok(then), Ok(otherwise)) => {
                        let common = common_value(then, otherwise, ty).with_marks(marks);
                        let common = common.derived_from("?", &[&predicate, then, otherwise]);
                        self.keep_branches(common, parts, [then, otherwise])
                    }
                    _ => Value::unknown_of(ty),
                };
                return Ok(value.with_marks(marks));
            }
        };
        self.discard_possible_errors(other.possible_errors);
        let mut value = taken.result?;
        if ty.contains_unknown() && value.children().next().is_none() {
            // An empty tuple has no origin yet, and needs one to remember its value through the
            // conversion.
            value = self.fill_origins(value, taken_span);
        }
        if ty.contains_unknown() && !value.is_null() || !value.is_wholly_known() && value.ty() != ty
        {
            self.note_possible_error();
        }
        Ok(convert(&value, &ty)?.with_marks(marks))
    }

    /// Attaches both possible strings to the unknown result of a conditional, if the scope may use
    /// them to generate code.
    fn keep_branches(&self, result: Value, parts: &[Expression; 3], values: [&Value; 2]) -> Value {
        let is_text = |value: &&Value| has_branches(value) || value.ty() == Type::Text;
        if !self.scope.generates_code() || result.is_known() || !values.iter().any(is_text) {
            return result;
        }
        let [condition, _, last] = parts;
        let location = self.location(Span::new(
            condition.span.range().start,
            last.span.range().end,
        ));
        let pieces = vec![TextPiece {
            branches: Branches::new(self.location(condition.span), values),
            ..TextPiece::new(PieceText::UnknownValue, location.clone())
        }];
        result.with_origin(ValueOrigin {
            pieces: Some(pieces.into()),
            ..ValueOrigin::computed(location)
        })
    }

    fn eval_branch(&self, expression: &Expression, frame: Frame<'_>) -> Branch {
        let (result, possible_errors) = self.count_possible_errors(|| self.eval(expression, frame));
        let ty = match &result {
            Ok(value) => Some(value.ty()),
            Err(_) => {
                let (ty, ignored) =
                    self.count_possible_errors(|| self.error_type(expression, frame));
                self.discard_possible_errors(ignored);
                ty
            }
        };
        Branch {
            result,
            possible_errors,
            ty,
        }
    }

    /// Returns the type that HCL assigns to an expression that fails, which is [`Type::Any`] if HCL
    /// can't determine one. Returns `None` for the rarer kinds of expression that we don't model.
    fn error_type(&self, expression: &Expression, frame: Frame<'_>) -> Option<Type> {
        let child_type = |child: &Expression| match self.eval(child, frame) {
            Ok(value) => Some(value.ty()),
            Err(_) => self.error_type(child, frame),
        };
        match &expression.kind {
            ExpressionKind::Attribute(..) | ExpressionKind::Index(..) | ExpressionKind::Call(_) => {
                Some(Type::Any)
            }
            ExpressionKind::Parenthesis(inner) => self.error_type(inner, frame),
            ExpressionKind::Template(template) => match &template.parts[..] {
                [TemplatePart::Interpolation(inner)] => self.error_type(inner, frame),
                _ => Some(Type::Text),
            },
            ExpressionKind::Unary(UnaryOperator::Minus, _) => Some(Type::Number),
            ExpressionKind::Unary(UnaryOperator::Not, _) => Some(Type::Bool),
            ExpressionKind::Binary(operator, ..) => Some(match operator {
                BinaryOperator::Add
                | BinaryOperator::Subtract
                | BinaryOperator::Multiply
                | BinaryOperator::Divide
                | BinaryOperator::Modulo => Type::Number,
                _ => Type::Bool,
            }),
            ExpressionKind::Tuple(elements) => {
                let types: Option<_> = elements.iter().map(child_type).collect();
                types.map(Type::Tuple)
            }
            ExpressionKind::Object(entries) => {
                let attribute = |entry: &EntryExpression| {
                    let name: Arc<str> = entry.key.literal()?.0.into();
                    Some((name, child_type(&entry.value)?))
                };
                let mut types: Vec<_> = entries.iter().map(attribute).collect::<Option<_>>()?;
                types.sort_by(|(a, _), (b, _)| a.cmp(b));
                Some(Type::Object(types.into()))
            }
            ExpressionKind::For(node) => match self.eval(&node.collection, frame) {
                Ok(collection) => self.iterate(&collection).is_err().then_some(Type::Any),
                Err(_) => self
                    .error_type(&node.collection, frame)
                    .filter(|ty| *ty == Type::Any),
            },
            _ => None,
        }
    }
}

/// Returns what `a` and `b` have in common, which is the result of a conditional with an unknown
/// predicate. Equal strings and shared object keys are kept, and anything else becomes unknown.
fn common_value(a: &Value, b: &Value, ty: Type) -> Value {
    let is_object = |value: &Value| {
        matches!(
            value.data,
            ValueData::Object(_) | ValueData::Map(..) | ValueData::Partial(_)
        )
    };
    match (&a.data, &b.data) {
        (ValueData::Text(left), ValueData::Text(right)) if left == right => return a.clone(),
        _ if is_object(a) && is_object(b) => {}
        _ => return Value::unknown_of(ty),
    }
    let mut possible_keys: BTreeSet<Arc<str>> = BTreeSet::new();
    let mut may_have_more = false;
    for value in [a, b] {
        possible_keys.extend(value.entries().iter().map(|entry| entry.key.clone()));
        if let ValueData::Partial(partial) = &value.data {
            possible_keys.extend(partial.possible_keys.iter().cloned());
            may_have_more |= partial.may_have_more;
        }
    }
    let mut entries = Vec::new();
    for entry in a.entries() {
        if let KeyLookup::Entry(other) = b.get(&entry.key) {
            let left = with_unknown_type(&entry.value);
            let right = with_unknown_type(&other.value);
            let marks = left.marks | right.marks;
            let value = common_value(&left, &right, Type::Unknown).with_marks(marks);
            entries.push(entry.with_value(value));
            possible_keys.remove(&entry.key);
        }
    }
    ValueData::Partial(Arc::new(PartialObject {
        entries: entries.into(),
        possible_keys: possible_keys.into_iter().collect(),
        may_have_more,
        hashed_entries: None,
    }))
    .into()
}
