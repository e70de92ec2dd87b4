//! The registry of built-in Terraform and OpenTofu functions.
//!
//! Each submodule declares a table of [`Function`]s, using [`fixed`] or [`variadic`] with the name,
//! parameters, return type and implementation. We only implement functions whose result is
//! predictable, so calls to others, such as `timestamp`, evaluate to unknown. An implementation can
//! also return [`Value::unknown`] when it can't be sure of matching Terraform.

mod choices;
mod conversions;
mod encodings;
mod files;
mod format;
mod hashes;
pub(super) mod json;
mod maps;
mod networks;
mod numbers;
mod patterns;
mod sequences;
mod sets;
mod texts;
mod times;
pub(super) mod yaml;
mod yaml_encoding;

pub(super) use patterns::RegexCache;

use super::convert::{EvalError, EvalResult};
use super::evaluate::Evaluator;
use super::number::Number;
use super::types::Type;
use super::value::{Marks, Value, ValueData};

/// The signature and implementation of a built-in function.
pub(super) struct Function {
    name: &'static str,
    pub(super) parameters: &'static [ValueSpec],
    /// The parameter that applies to any additional arguments, if the function is variadic.
    pub(super) rest: Option<ValueSpec>,
    returns: fn() -> Type,
    /// Computes the result. Each argument has already been converted to its parameter's type, and
    /// is neither null, unknown nor sensitive unless the parameter allows it. A collection may
    /// still contain unknown elements.
    pub(super) apply: fn(&Evaluator<'_>, &[Value]) -> EvalResult,
}

impl Function {
    /// Returns the type to use for an unknown result.
    pub(super) fn result_type(&self) -> Type {
        match (self.returns)() {
            Type::Any => Type::Unknown,
            ty => ty,
        }
    }
}

/// The type of a function's parameter or result, plus flags such as [`NULL`] that say which special
/// arguments a parameter accepts.
///
/// See <https://github.com/zclconf/go-cty/blob/v1.16.0/cty/function/argument.go>.
#[derive(Clone, Copy)]
pub(super) struct ValueSpec {
    /// Builds the type. This is a function because collection types can't be constructed in a
    /// constant.
    pub(super) ty: fn() -> Type,
    allowed: u8,
}

/// The parameter accepts null, which is otherwise an error.
pub(super) const NULL: u8 = 1;
/// The parameter accepts unknown values and partly known objects. Without this flag, they make the
/// result unknown and the function isn't run.
pub(super) const UNKNOWN: u8 = 2;
/// The function receives the argument with its marks, such as "sensitive". Without this flag, they
/// are stripped and reapplied to the result.
pub(super) const SENSITIVE: u8 = 4;
/// Unknown elements inside the argument can't make the call fail, so they aren't recorded as a
/// possible error.
pub(super) const UNKNOWN_CONTENT: u8 = 8;
/// The function usually reads at most one child of the argument, so the call isn't charged for the
/// whole collection. If the function reads more, it must charge the steps itself.
pub(super) const ANY_SIZE: u8 = 16;

impl ValueSpec {
    const fn new(ty: fn() -> Type) -> Self {
        Self { ty, allowed: 0 }
    }

    /// Returns a copy with the `allowed` flags added.
    const fn allow(self, allowed: u8) -> Self {
        Self {
            ty: self.ty,
            allowed: self.allowed | allowed,
        }
    }

    pub(super) fn allows(&self, argument: u8) -> bool {
        self.allowed & argument != 0
    }
}

const ANY: ValueSpec = ValueSpec::new(|| Type::Any);
const BOOL: ValueSpec = ValueSpec::new(|| Type::Bool);
const NUMBER: ValueSpec = ValueSpec::new(|| Type::Number);
const TEXT: ValueSpec = ValueSpec::new(|| Type::Text);
const TEXTS: ValueSpec = ValueSpec::new(|| Type::list(Type::Text));
const BOOLS: ValueSpec = ValueSpec::new(|| Type::list(Type::Bool));
const LIST: ValueSpec = ValueSpec::new(|| Type::list(Type::Any));
const SET: ValueSpec = ValueSpec::new(|| Type::set(Type::Any));
/// Accepts any value, including null and unknown ones. Marks are stripped.
const NULLABLE: ValueSpec = ANY.allow(NULL | UNKNOWN);
/// Accepts a collection with its marks intact, for functions that can't fail because of unknown
/// elements.
const COLLECTION: ValueSpec = ANY.allow(SENSITIVE | UNKNOWN_CONTENT);
/// Accepts any value and passes it to the function unchanged.
const VERBATIM: ValueSpec = ANY.allow(NULL | UNKNOWN | SENSITIVE);

/// Declares a function with a fixed number of arguments.
const fn fixed(
    name: &'static str,
    parameters: &'static [ValueSpec],
    returns: ValueSpec,
    apply: fn(&Evaluator<'_>, &[Value]) -> EvalResult,
) -> Function {
    Function {
        name,
        parameters,
        rest: None,
        returns: returns.ty,
        apply,
    }
}

/// Declares a function that takes `parameters`, followed by any number of `rest` arguments.
const fn variadic(
    name: &'static str,
    parameters: &'static [ValueSpec],
    rest: ValueSpec,
    returns: ValueSpec,
    apply: fn(&Evaluator<'_>, &[Value]) -> EvalResult,
) -> Function {
    Function {
        rest: Some(rest),
        ..fixed(name, parameters, returns, apply)
    }
}

const FAMILIES: &[&[Function]] = &[
    choices::FUNCTIONS,
    conversions::FUNCTIONS,
    files::FUNCTIONS,
    format::FUNCTIONS,
    json::FUNCTIONS,
    maps::FUNCTIONS,
    patterns::FUNCTIONS,
    sequences::FUNCTIONS,
    sets::FUNCTIONS,
    texts::FUNCTIONS,
    yaml::FUNCTIONS,
    // Lookup is a linear search, so rarely used functions come last.
    encodings::FUNCTIONS,
    hashes::FUNCTIONS,
    networks::FUNCTIONS,
    numbers::FUNCTIONS,
    times::FUNCTIONS,
    yaml_encoding::FUNCTIONS,
];

/// Looks up a built-in function by name.
pub(super) fn find(name: &str) -> Option<&'static Function> {
    FAMILIES
        .iter()
        .copied()
        .flatten()
        .find(|function| function.name == name)
}

/// Unwraps `result`, treating `None` as an unknown value and a possible error. Implementations use
/// `None` both for unsupported cases and for errors that they don't distinguish from those.
fn or_unknown(evaluator: &Evaluator<'_>, result: Option<Value>) -> EvalResult {
    Ok(result.unwrap_or_else(|| evaluator.unsupported()))
}

fn text(value: &Value) -> Result<&str, EvalError> {
    value.as_text().ok_or(EvalError)
}

fn number(value: &Value) -> Result<Number, EvalError> {
    match &value.data {
        ValueData::Number(number) => Ok(*number),
        _ => Err(EvalError),
    }
}

fn integer(value: &Value) -> Result<i64, EvalError> {
    number(value)?.as_integer().ok_or(EvalError)
}

fn is_sequence(value: &Value) -> bool {
    matches!(value.data, ValueData::List(..) | ValueData::Tuple(_))
}

fn is_collection(value: &Value) -> bool {
    is_sequence(value) || matches!(value.data, ValueData::Set(..))
}
