//! The functions of Terraform and OpenTofu whose arguments decide their result.
//!
//! The result of every other function is unknown. So is the result of these where a function
//! returns [`Value::unknown`].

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

/// A function of Terraform.
pub(super) struct Function {
    name: &'static str,
    pub(super) parameters: &'static [ValueSpec],
    /// The parameter for all further arguments, if there can be any.
    pub(super) rest: Option<ValueSpec>,
    returns: fn() -> Type,
    /// Computes the result. Each argument has the type of its parameter and is neither null, unknown
    /// nor sensitive unless the parameter allows it.
    pub(super) apply: fn(&Evaluator<'_>, &[Value]) -> EvalResult,
}

impl Function {
    /// The type of the result when it is not known.
    pub(super) fn result_type(&self) -> Type {
        match (self.returns)() {
            Type::Any => Type::Unknown,
            ty => ty,
        }
    }
}

/// Describes a parameter or the result of a function.
///
/// See <https://github.com/zclconf/go-cty/blob/v1.16.0/cty/function/argument.go>.
#[derive(Clone, Copy)]
pub(super) struct ValueSpec {
    /// A function, because the type of a list cannot be written in a constant.
    pub(super) ty: fn() -> Type,
    allowed: u8,
}

/// The argument can be null.
pub(super) const NULL: u8 = 1;
/// The argument can be unknown or known in part.
pub(super) const UNKNOWN: u8 = 2;
/// The argument can be sensitive.
pub(super) const SENSITIVE: u8 = 4;
/// Unknown elements in the argument cannot make the call an error.
pub(super) const UNKNOWN_CONTENT: u8 = 8;
/// The function mostly needs only one child of the argument. Otherwise it takes the steps itself.
pub(super) const ANY_SIZE: u8 = 16;

impl ValueSpec {
    const fn new(ty: fn() -> Type) -> Self {
        Self { ty, allowed: 0 }
    }

    /// Returns a copy that also allows these kinds of arguments.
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
/// Every value, also a null or an unknown one, without its marks.
const NULLABLE: ValueSpec = ANY.allow(NULL | UNKNOWN);
/// A collection of which unknown elements cannot make the call an error.
const COLLECTION: ValueSpec = ANY.allow(SENSITIVE | UNKNOWN_CONTENT);
/// Every value without a change.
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

/// Declares a function with any number of arguments.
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
    // The search is linear, so the rare functions come last.
    encodings::FUNCTIONS,
    hashes::FUNCTIONS,
    networks::FUNCTIONS,
    numbers::FUNCTIONS,
    times::FUNCTIONS,
    yaml_encoding::FUNCTIONS,
];

/// Finds a function by its name.
pub(super) fn find(name: &str) -> Option<&'static Function> {
    FAMILIES
        .iter()
        .copied()
        .flatten()
        .find(|function| function.name == name)
}

/// Returns the result, or else an unknown value. `None` stands for a result that is not computed
/// here, or for an error.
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
