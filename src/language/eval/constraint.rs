//! Parses and applies the `type` constraints of input variables.
//!
//! Terraform converts a variable's value to the declared type and fills in defaults for attributes
//! such as `optional(string, "eu")`. We have to do the same to see the value that the module
//! actually receives.
//!
//! See <https://developer.hashicorp.com/terraform/language/expressions/type-constraints>.

use std::cell::Cell;
use std::path::Path;
use std::sync::Arc;

use gantrycd_base::limits::Limit;

use super::budget::Budget;
use super::convert::convert;
use super::evaluate::evaluate;
use super::types::{Type, is_convertible};
use super::value::{KeyLookup, Value, ValueData, ValueEntry};
use crate::syntax::{EntryExpression, Expression, ExpressionKind};

/// The parsed `type` argument of a variable.
#[derive(Clone, Debug)]
pub enum TypeConstraint {
    /// A primitive type, `any`, or an unknown type.
    Plain(Type),
    /// `list(…)`
    List(Box<TypeConstraint>),
    /// `set(…)`
    Set(Box<TypeConstraint>),
    /// `map(…)`
    Map(Box<TypeConstraint>),
    /// `tuple([…])`
    Tuple(Vec<TypeConstraint>),
    /// `object({…})`, with its attributes sorted by name.
    Object(Vec<AttributeConstraint>),
}

/// One attribute in an `object({…})` constraint.
#[derive(Clone, Debug)]
pub struct AttributeConstraint {
    name: Arc<str>,
    constraint: TypeConstraint,
    /// The default for an optional attribute, which is a null value unless one is specified. `None`
    /// means that the attribute is required.
    default: Option<Value>,
}

/// Parses a type constraint. An invalid constraint converts every value to unknown.
pub fn parse_type_constraint(expression: &Expression, file: &Arc<Path>) -> TypeConstraint {
    parse(expression, file).unwrap_or(TypeConstraint::Plain(Type::Unknown))
}

impl TypeConstraint {
    pub fn any() -> Self {
        TypeConstraint::Plain(Type::Any)
    }

    /// Returns the type of a value after conversion, which is unknown for `any`.
    pub fn ty(&self) -> Type {
        match self.target() {
            Type::Any => Type::Unknown,
            ty => ty,
        }
    }

    /// Fills in defaults and converts `value` to this type. The result is unknown if Terraform
    /// would reject the value or if a limit is exceeded.
    pub fn apply(&self, value: &Value, budget: &Budget) -> Value {
        let target = self.target();
        if target == Type::Unknown {
            return Value::unknown();
        }
        if target == Type::Text && value.as_text().is_some() && budget.spend_stack_steps(1) {
            return value.clone();
        }
        let attributes = Cell::new(0);
        let filled = self.add_defaults(value, &attributes);
        let fits = budget.check(Limit::ValueSize, attributes.get())
            && budget.spend_stack_steps_for(&filled).is_some();
        let converted = fits.then(|| convert(&filled, &target).ok()).flatten();
        converted.unwrap_or_else(|| Value::unknown_of(self.ty()))
    }

    /// Whether Terraform is certain to reject `value`, judging by its types and keys alone.
    pub fn refuses(&self, value: &Value) -> bool {
        let is_sequence = matches!(
            value.data,
            ValueData::Tuple(_) | ValueData::List(..) | ValueData::Set(..)
        );
        match (self, &value.data) {
            (_, ValueData::Null(_)) => false,
            _ if value.is_primitive() => !is_convertible(&value.ty(), &self.target()),
            (Self::Plain(ty), _) => ty.is_primitive() && value.is_collection(),
            (Self::Map(_) | Self::Object(_), ValueData::Unknown(ty)) => !ty.may_be_object(),
            (_, ValueData::Unknown(ty)) => !ty.may_be_sequence(),
            (Self::List(element) | Self::Set(element), _) => {
                !is_sequence || value.children().any(|it| element.refuses(it))
            }
            (Self::Map(element), _) => {
                is_sequence || value.children().any(|it| element.refuses(it))
            }
            (Self::Tuple(constraints), ValueData::Tuple(elements)) => {
                let mut pairs = constraints.iter().zip(&**elements);
                constraints.len() != elements.len() || pairs.any(|(it, value)| it.refuses(value))
            }
            (Self::Tuple(_), _) => !is_sequence,
            (Self::Object(attributes), _) => {
                is_sequence || attributes.iter().any(|it| it.refuses(value))
            }
        }
    }

    /// Returns the type that values are converted to.
    fn target(&self) -> Type {
        match self {
            TypeConstraint::Plain(ty) => ty.clone(),
            TypeConstraint::List(element) => Type::list(element.target()),
            TypeConstraint::Set(element) => Type::set(element.target()),
            TypeConstraint::Map(element) => Type::map(element.target()),
            TypeConstraint::Tuple(elements) => {
                Type::Tuple(elements.iter().map(Self::target).collect())
            }
            TypeConstraint::Object(attributes) => {
                let types = attributes.iter();
                Type::Object(
                    types
                        .map(|attribute| (attribute.name.clone(), attribute.constraint.target()))
                        .collect(),
                )
            }
        }
    }

    /// Recursively fills in missing optional attributes and drops undeclared ones. `count`
    /// accumulates the attributes of all objects, and objects beyond the value size limit become
    /// unknown.
    fn add_defaults(&self, value: &Value, count: &Cell<usize>) -> Value {
        if let TypeConstraint::Object(attributes) = self {
            count.set(count.get() + attributes.len());
            if !Limit::ValueSize.allows(count.get()) {
                return Value::unknown();
            }
        }
        let data = match (self, &value.data) {
            (
                TypeConstraint::List(element) | TypeConstraint::Set(element),
                ValueData::Tuple(_) | ValueData::List(..) | ValueData::Set(..),
            ) => {
                let elements = value.elements().iter();
                ValueData::Tuple(elements.map(|it| element.add_defaults(it, count)).collect())
            }
            (TypeConstraint::Tuple(constraints), ValueData::Tuple(elements))
                if constraints.len() == elements.len() =>
            {
                let pairs = constraints.iter().zip(&**elements);
                ValueData::Tuple(
                    pairs
                        .map(|(it, element)| it.add_defaults(element, count))
                        .collect(),
                )
            }
            (TypeConstraint::Map(element), ValueData::Object(_) | ValueData::Map(..)) => {
                let entries = value
                    .entries()
                    .iter()
                    .map(|entry| entry.with_value(element.add_defaults(&entry.value, count)));
                ValueData::Object(entries.collect())
            }
            (TypeConstraint::Object(attributes), data)
                if matches!(data, ValueData::Object(_) | ValueData::Map(..))
                    || value.has_hashed_keys() =>
            {
                let entries = attributes.iter().filter_map(|it| it.entry(value, count));
                Value::object(entries.collect()).data
            }
            _ => return value.clone(),
        };
        value.with_data(data)
    }
}

impl AttributeConstraint {
    fn refuses(&self, object: &Value) -> bool {
        match object.get(&self.name) {
            KeyLookup::Entry(entry) => self.constraint.refuses(&entry.value),
            KeyLookup::Absent => self.default.is_none(),
            KeyLookup::Unknown => false,
        }
    }

    /// Returns this attribute's entry in `object`, using the default if it is missing or null.
    /// Returns `None` for a missing required attribute, which makes the subsequent conversion fail.
    fn entry(&self, object: &Value, count: &Cell<usize>) -> Option<ValueEntry> {
        match (object.get(&self.name), &self.default) {
            (KeyLookup::Entry(entry), default) if default.is_none() || !entry.value.is_null() => {
                Some(ValueEntry {
                    // Restore the name, which is empty if the object only stores hashes of its
                    // keys.
                    key: self.name.clone(),
                    ..entry.with_value(self.constraint.add_defaults(&entry.value, count))
                })
            }
            (_, default) => Some(ValueEntry::new(&self.name, default.clone()?)),
        }
    }
}

fn parse(expression: &Expression, file: &Arc<Path>) -> Option<TypeConstraint> {
    let call = match &expression.kind {
        ExpressionKind::Variable(name) => return parse_name(name),
        ExpressionKind::Call(call) => call,
        ExpressionKind::Parenthesis(inner) => return parse(inner, file),
        // Terraform 0.11 syntax quotes the type, as in `type = "string"`.
        _ => return parse_name(expression.literal()?.0),
    };
    let [argument] = &call.arguments[..] else {
        return None;
    };
    let element = || parse(argument, file).map(Box::new);
    Some(match (&*call.name.text, &argument.kind) {
        ("list", _) => TypeConstraint::List(element()?),
        ("set", _) => TypeConstraint::Set(element()?),
        ("map", _) => TypeConstraint::Map(element()?),
        ("tuple", ExpressionKind::Tuple(elements)) => {
            let elements = elements.iter().map(|element| parse(element, file));
            TypeConstraint::Tuple(elements.collect::<Option<_>>()?)
        }
        ("object", ExpressionKind::Object(entries)) => {
            let attributes = entries.iter().map(|entry| parse_attribute(entry, file));
            let mut attributes: Vec<_> = attributes.collect::<Option<_>>()?;
            attributes.sort_by(|a, b| a.name.cmp(&b.name));
            TypeConstraint::Object(attributes)
        }
        _ => return None,
    })
}

fn parse_name(name: &str) -> Option<TypeConstraint> {
    Some(match name {
        "string" => TypeConstraint::Plain(Type::Text),
        "number" => TypeConstraint::Plain(Type::Number),
        "bool" => TypeConstraint::Plain(Type::Bool),
        "any" => TypeConstraint::any(),
        "list" => TypeConstraint::List(Box::new(TypeConstraint::any())),
        "map" => TypeConstraint::Map(Box::new(TypeConstraint::any())),
        _ => return None,
    })
}

/// Parses `name = type`, `name = optional(type)` or `name = optional(type, default)`.
fn parse_attribute(entry: &EntryExpression, file: &Arc<Path>) -> Option<AttributeConstraint> {
    let (name, _) = entry.key.literal()?;
    let optional = entry.value.call_of("optional").map(|it| &it.arguments[..]);
    let (ty, default) = match optional {
        None => (&entry.value, None),
        Some([ty]) => (ty, None),
        Some([ty, default]) => (ty, Some(default)),
        Some(_) => return None,
    };
    let constraint = parse(ty, file)?;
    let default = match default {
        Some(default) => {
            Some(constraint.add_defaults(&evaluate(default, &(), file), &Cell::new(0)))
        }
        None => optional.map(|_| Value::null(constraint.target())),
    };
    Some(AttributeConstraint {
        name: name.into(),
        constraint,
        default,
    })
}
