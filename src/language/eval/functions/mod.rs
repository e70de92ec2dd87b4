//! Terraform's functions, as far as tags, `count` and `for_each` use them.
//!
//! The result of every other function is unknown. So is the result of these where a function
//! returns [`Value::unknown`].

mod choices;
mod conversions;
mod files;
mod format;
pub(super) mod json;
mod maps;
mod patterns;
mod sequences;
mod sets;
mod texts;
pub(super) mod yaml;

pub(super) use patterns::RegexCache;

use super::convert::{EvalError, EvalResult};
use super::evaluate::Evaluator;
use super::number::Number;
use super::types::Type;
use super::value::{Marks, Value, ValueData};

/// A function of Terraform.
pub(super) struct Function {
    name: &'static str,
    pub(super) parameters: &'static [Parameter],
    /// The parameter for all further arguments, if there can be any.
    pub(super) rest: Option<Parameter>,
    /// The type of the result when it is not known.
    pub(super) returns: ConstType,
    /// Computes the result. Each argument has the type of its parameter and is neither null, unknown
    /// nor sensitive unless the parameter allows it.
    pub(super) apply: fn(&Evaluator<'_>, &[Value]) -> EvalResult,
}

/// A parameter of a function.
///
/// See <https://github.com/zclconf/go-cty/blob/v1.16.0/cty/function/argument.go>.
#[derive(Clone, Copy)]
pub(super) struct Parameter {
    pub(super) ty: ConstType,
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

impl Parameter {
    const fn new(ty: ConstType) -> Self {
        Self { ty, allowed: 0 }
    }

    /// Also allows these arguments.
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

/// A type that can be written in a constant.
#[derive(Clone, Copy)]
pub(super) enum ConstType {
    Any,
    Bool,
    Number,
    Text,
    Bools,
    Texts,
    List,
    Set,
}

impl ConstType {
    pub(super) fn to_type(self) -> Type {
        match self {
            ConstType::Any => Type::Any,
            ConstType::Bool => Type::Bool,
            ConstType::Number => Type::Number,
            ConstType::Text => Type::Text,
            ConstType::Bools => Type::list(Type::Bool),
            ConstType::Texts => Type::list(Type::Text),
            ConstType::List => Type::list(Type::Any),
            ConstType::Set => Type::set(Type::Any),
        }
    }

    /// The type of an unknown result.
    pub(super) fn to_result_type(self) -> Type {
        match self {
            ConstType::Any => Type::Unknown,
            ty => ty.to_type(),
        }
    }
}

const ANY: Parameter = Parameter::new(ConstType::Any);
const NUMBER: Parameter = Parameter::new(ConstType::Number);
const TEXT: Parameter = Parameter::new(ConstType::Text);
const TEXTS: Parameter = Parameter::new(ConstType::Texts);
const BOOLS: Parameter = Parameter::new(ConstType::Bools);
const LIST: Parameter = Parameter::new(ConstType::List);
const SET: Parameter = Parameter::new(ConstType::Set);
/// Every value without a change.
const VERBATIM: Parameter = ANY.allow(NULL | UNKNOWN | SENSITIVE);

/// Declares a function with a fixed number of arguments.
const fn fixed(
    name: &'static str,
    parameters: &'static [Parameter],
    returns: ConstType,
    apply: fn(&Evaluator<'_>, &[Value]) -> EvalResult,
) -> Function {
    Function {
        name,
        parameters,
        rest: None,
        returns,
        apply,
    }
}

/// Declares a function with any number of arguments.
const fn variadic(
    name: &'static str,
    parameters: &'static [Parameter],
    rest: Parameter,
    returns: ConstType,
    apply: fn(&Evaluator<'_>, &[Value]) -> EvalResult,
) -> Function {
    Function {
        name,
        parameters,
        rest: Some(rest),
        returns,
        apply,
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
];

/// Finds a function by its name.
pub(super) fn find(name: &str) -> Option<&'static Function> {
    let mut functions = FAMILIES.iter().copied().flatten();
    functions.find(|function| function.name == name)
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
