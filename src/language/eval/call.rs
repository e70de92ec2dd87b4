//! Evaluates function calls.
//!
//! `try` and `can` are handled here because they need unevaluated arguments. Other calls go to the
//! `Scope` if it defines the function, as Terragrunt's does, and otherwise to the built-ins in
//! `functions`. Before running a built-in, we convert its arguments and handle null, unknown and
//! sensitive values the way Terraform does.
//!
//! See <https://github.com/hashicorp/hcl/blob/v2.23.0/hclsyntax/expression.go#L295> and
//! <https://github.com/zclconf/go-cty/blob/v1.16.0/cty/function/function.go#L211>.

use std::sync::Arc;

use gantrycd_base::text::Span;

use super::children::Children;
use super::convert::{EvalError, EvalResult, convert};
use super::decoded_texts::{self, shared_source};
use super::evaluate::{Evaluator, Frame};
use super::functions::{self, Function};
use super::opaque::{join_peers, reads_holes};
use super::types::Type;
use super::value::{Marks, Value, ValueData};
use crate::syntax::{Call, Expression, ExpressionKind};

impl Evaluator<'_> {
    pub(super) fn eval_call(&self, call: &Call, span: Span, frame: Frame<'_>) -> EvalResult {
        let name = &*call.name.text;
        let name = name.trim_prefix("core::");
        match name {
            "try" | "can" if call.expands_last => return Ok(self.unsupported()),
            "try" => return Ok(join_peers(name, self.eval_try(&call.arguments, frame)?)),
            "can" => return self.eval_can(&call.arguments, frame),
            // Rendering a template from within another template isn't supported.
            "templatefile" if self.in_template => return Err(EvalError),
            "templatestring" if !self.accepts_template(call) => return Ok(self.unsupported()),
            _ => {}
        }
        if self.scope.has_function(name) {
            let value = match self.eval_arguments(call, frame)? {
                Some(arguments) => {
                    self.explain_call(name, &arguments, span, self.scope.call(name, &arguments)?)
                }
                None => self.unsupported(),
            };
            return Ok(match self.budget.measure(&value) {
                Some(_) => self.fill_origins(value, span),
                None => self.unsupported(),
            });
        }
        let Some(function) = functions::find(name) else {
            return Ok(self.explain_call(name, &[], span, self.unsupported()));
        };
        let (function, call) = fuse_calls(name, call).unwrap_or((function, call));
        let Some(arguments) = self.eval_arguments(call, frame)? else {
            return Ok(self.unsupported());
        };
        if reads_holes(name, &arguments) {
            return Ok(self.fill_origins(self.call_with_holes(name, function, &arguments), span));
        }
        let apply = |arguments| self.call_function(name, function, arguments, span);
        let is_explained =
            self.scope.is_inspection() || !arguments.iter().all(Value::is_wholly_known);
        let inspected = is_explained.then(|| arguments.clone());
        let result = match find_cacheable_decode(call, &arguments) {
            Some((name, text)) => {
                let decoder = (name, Some(self.location(span)));
                let source = shared_source(text);
                self.decode_once(decoder, &source, || apply(arguments))
            }
            None => apply(arguments),
        };
        match inspected {
            Some(arguments) => Ok(self.explain_call(&call.name.text, &arguments, span, result?)),
            None => result,
        }
    }

    pub(super) fn call_function(
        &self,
        name: &str,
        function: &Function,
        arguments: Vec<Value>,
        span: Span,
    ) -> EvalResult {
        let result = join_peers(name, self.apply_function(function, arguments)?);
        Ok(self.fill_origins(result, span))
    }

    /// Whether `templatestring` is certain to accept its template argument. Terraform requires a
    /// reference, whereas OpenTofu allows any expression.
    fn accepts_template(&self, call: &Call) -> bool {
        let template = call.arguments.first().map(|it| &it.kind);
        let is_reference = matches!(template, Some(ExpressionKind::Attribute(..)));
        !self.in_template && (is_reference || self.scope.is_opentofu())
    }

    /// Evaluates a call's arguments, expanding a trailing `...`. Returns `None` if the expanded
    /// list is unknown or exceeds the budget.
    fn eval_arguments(
        &self,
        call: &Call,
        frame: Frame<'_>,
    ) -> Result<Option<Vec<Value>>, EvalError> {
        let (mut arguments, rest) = match (&*call.name.text, &call.arguments[..]) {
            ("lookup", [map, key, rest @ ..]) if !call.expands_last => {
                (self.eval_map_and_key(map, key, frame)?.into(), rest)
            }
            // These functions only need part of a collection, so avoid charging for all of it. That
            // doesn't apply if values will be shown to the user, because every argument is then
            // scanned for secrets.
            ("contains" | "element" | "index" | "length", [collection, rest @ ..])
                if !call.expands_last && !self.scope.is_inspection() =>
            {
                (vec![self.eval_for_selection(collection, frame)?], rest)
            }
            (_, all) => (Vec::with_capacity(all.len()), all),
        };
        for argument in rest {
            arguments.push(self.eval(argument, frame)?);
        }
        if call.expands_last
            && let Some(last) = arguments.pop()
        {
            match &last.data {
                ValueData::Tuple(_) | ValueData::List(..) | ValueData::Set(..) => {
                    let elements = last.elements().iter().cloned();
                    if !self.spend_steps(elements.len()) {
                        return Ok(None);
                    }
                    arguments.extend(elements.map(|it| it.with_marks(last.marks)));
                }
                ValueData::Unknown(ty) if ty.may_be_sequence() => return Ok(None),
                _ => return Err(EvalError),
            }
        }
        self.mark_secret_arguments(&call.name.text, &mut arguments);
        Ok(Some(arguments))
    }

    /// Checks and converts the arguments according to the function's parameters, and then runs it.
    /// Marks such as "sensitive" are moved from the arguments to the result, unless a parameter
    /// handles them itself.
    pub(super) fn apply_function(
        &self,
        function: &Function,
        mut arguments: Vec<Value>,
    ) -> EvalResult {
        let required = function.parameters.len();
        if arguments.len() < required || arguments.len() > required && function.rest.is_none() {
            return Err(EvalError);
        }
        let parameters = function
            .parameters
            .iter()
            .chain(function.rest.iter().cycle());
        let mut has_unread_argument = false;
        for (argument, parameter) in arguments.iter().zip(parameters.clone()) {
            let keeps_marks =
                parameter.allows(functions::SENSITIVE) || argument.all_marks() == Marks::default();
            if parameter.allows(functions::ANY_SIZE) && argument.is_collection() && keeps_marks {
                has_unread_argument = true;
            } else if self.spend_steps_for(argument).is_none() {
                return Ok(self.unsupported());
            }
        }
        let mut is_unknown = false;
        let mut marks = Marks::default();
        for (argument, parameter) in arguments.iter_mut().zip(parameters) {
            let is_known = if parameter.allows(functions::UNKNOWN_CONTENT) {
                argument.is_known()
            } else {
                argument.is_wholly_known()
            };
            if !is_known {
                self.note_possible_error();
            }
            *argument = convert(argument, &(parameter.ty)())?;
            if argument.is_null() && !parameter.allows(functions::NULL) {
                return Err(EvalError);
            }
            if !parameter.allows(functions::SENSITIVE) {
                let (stripped, stripped_marks) = argument.split_marks();
                *argument = stripped;
                marks |= stripped_marks;
            }
            is_unknown |= !argument.is_known() && !parameter.allows(functions::UNKNOWN);
        }
        let mut value = if is_unknown {
            Value::unknown()
        } else {
            (function.apply)(self, &arguments)?
        };
        if has_unread_argument && self.budget.measure(&value).is_none()
            || !self.budget.produce_text(count_new_bytes(&value))
        {
            value = self.unsupported();
        }
        if value.data == ValueData::Unknown(Type::Unknown) {
            value.data = ValueData::Unknown(function.result_type());
        }
        Ok(value.with_marks(marks))
    }

    /// Implements `try`, which returns the first argument that evaluates without an error. The
    /// result is unknown if we can't tell whether an argument would fail in Terraform.
    ///
    /// See <https://github.com/hashicorp/hcl/blob/v2.23.0/ext/tryfunc/tryfunc.go>.
    fn eval_try(&self, expressions: &[Expression], frame: Frame<'_>) -> EvalResult {
        for expression in expressions {
            let (result, possible_errors) =
                self.count_possible_errors(|| self.eval(expression, frame));
            if result.is_err() && self.scope.predicts_apply_errors() {
                self.discard_possible_errors(possible_errors);
            } else if possible_errors > 0 {
                return Ok(self.unsupported());
            }
            if result.is_ok() {
                return result;
            }
        }
        Err(EvalError)
    }

    fn eval_can(&self, expressions: &[Expression], frame: Frame<'_>) -> EvalResult {
        let [expression] = expressions else {
            return Err(EvalError);
        };
        let (result, possible_errors) = self.count_possible_errors(|| self.eval(expression, frame));
        Ok(if possible_errors > 0 {
            Value::unknown_of(Type::Bool)
        } else {
            Value::bool(result.is_ok())
        })
    }
}

/// Returns the function name and argument if `call` passes a large, unmarked string to `jsondecode`
/// or `yamldecode`. The results of these calls are worth caching.
fn find_cacheable_decode<'a>(
    call: &Call,
    arguments: &'a [Value],
) -> Option<(&'static str, &'a str)> {
    let [argument] = arguments else {
        return None;
    };
    let text = argument
        .as_text()
        .filter(|it| it.len() >= decoded_texts::MIN_LENGTH)?;
    let name = ["jsondecode", "yamldecode"]
        .into_iter()
        .find(|name| *name == call.name.text)?;
    (argument.marks == Marks::default()).then_some((name, text))
}

/// Counts the bytes in a result's strings and keys, excluding those shared with other values.
fn count_new_bytes(value: &Value) -> usize {
    let if_new = |text: &Arc<str>| match Arc::strong_count(text) {
        1 => text.len(),
        _ => 0,
    };
    if let ValueData::Text(text) = &value.data {
        return if_new(text);
    }
    if value.element_list().is_some_and(Children::is_shared)
        || value.entry_list().is_some_and(Children::is_shared)
    {
        return 0;
    }
    let keys = value.entries().iter().map(|entry| if_new(&entry.key));
    keys.chain(value.children().map(count_new_bytes)).sum()
}

/// Recognizes `yamldecode(file(…))` and `jsondecode(jsonencode(…))`, and returns a single
/// equivalent function along with the inner call. Skipping the intermediate string preserves the
/// locations within the file, or the shape of a partly unknown value.
fn fuse_calls<'a>(outer: &str, call: &'a Call) -> Option<(&'static Function, &'a Call)> {
    let (inner, fused) = match outer {
        "yamldecode" => ("file", &functions::yaml::DECODE_FILE),
        "jsondecode" => ("jsonencode", &functions::json::ROUND_TRIP),
        _ => return None,
    };
    match &call.arguments[..] {
        [argument] if !call.expands_last => Some((fused, argument.call_of(inner)?)),
        _ => None,
    }
}
