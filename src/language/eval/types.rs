//! Models Terraform's type system and the conversions it allows.
//!
//! The evaluator needs types to convert values as Terraform does, and to recognize invalid
//! operations even on unknown values. There is one extra type, [`Type::Unknown`], for values whose
//! type we can't determine.
//!
//! See <https://github.com/zclconf/go-cty/blob/main/docs/convert.md>.

use std::sync::Arc;

use super::unify::unify;

/// The type of a value, or the type that a function expects.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum Type {
    /// Terraform's `any`: the type of a literal `null`, and the element type of an empty list. As a
    /// parameter type, it accepts every value.
    Any,
    /// A type that we couldn't determine.
    Unknown,
    /// `bool`
    Bool,
    /// `number`
    Number,
    /// `string`
    Text,
    /// `list(…)`
    List(Arc<Type>),
    /// `set(…)`
    Set(Arc<Type>),
    /// `map(…)`
    Map(Arc<Type>),
    /// `tuple([…])`
    Tuple(Arc<[Type]>),
    /// `object({…})`, with the attributes sorted by name.
    Object(Arc<[(Arc<str>, Type)]>),
}

impl Type {
    /// `list(element)`
    pub(crate) fn list(element: Type) -> Self {
        Type::List(Arc::new(element))
    }

    /// `set(element)`
    pub(crate) fn set(element: Type) -> Self {
        Type::Set(Arc::new(element))
    }

    /// `map(element)`
    pub(crate) fn map(element: Type) -> Self {
        Type::Map(Arc::new(element))
    }

    /// Returns the type of the attribute `name`, if this is an object type that has one.
    pub(crate) fn attribute(&self, name: &str) -> Option<&Type> {
        let Type::Object(attributes) = self else {
            return None;
        };
        let index = attributes.binary_search_by(|(key, _)| (**key).cmp(name));
        index.ok().map(|index| &attributes[index].1)
    }

    /// Iterates over the element or attribute types directly inside this type.
    pub(crate) fn children(&self) -> impl Iterator<Item = &Type> {
        let (element, elements, attributes) = match self {
            Type::List(element) | Type::Set(element) | Type::Map(element) => {
                (Some(&**element), &[][..], &[][..])
            }
            Type::Tuple(elements) => (None, &**elements, &[][..]),
            Type::Object(attributes) => (None, &[][..], &**attributes),
            _ => (None, &[][..], &[][..]),
        };
        let attributes = attributes.iter().map(|(_, ty)| ty);
        element.into_iter().chain(elements).chain(attributes)
    }

    /// Whether this is `bool`, `number` or `string`.
    pub(crate) fn is_primitive(&self) -> bool {
        matches!(self, Type::Bool | Type::Number | Type::Text)
    }

    /// Whether a value of this type might be a list, set or tuple.
    pub fn may_be_sequence(&self) -> bool {
        matches!(
            self,
            Type::Unknown | Type::Any | Type::List(_) | Type::Set(_) | Type::Tuple(_)
        )
    }

    /// Whether a value of this type might be a map or object.
    pub fn may_be_object(&self) -> bool {
        matches!(
            self,
            Type::Unknown | Type::Any | Type::Map(_) | Type::Object(_)
        )
    }

    /// Whether this type is or contains [`Type::Unknown`].
    pub(crate) fn contains_unknown(&self) -> bool {
        *self == Type::Unknown || self.children().any(Type::contains_unknown)
    }

    /// Whether this type is or contains [`Type::Any`] or [`Type::Unknown`].
    pub(crate) fn is_dynamic(&self) -> bool {
        matches!(self, Type::Unknown | Type::Any) || self.children().any(Type::is_dynamic)
    }
}

/// Whether at least some values of type `from` can be converted to type `to`.
///
/// See <https://github.com/zclconf/go-cty/blob/v1.16.0/cty/convert/conversion.go>.
pub(crate) fn is_convertible(from: &Type, to: &Type) -> bool {
    match (from, to) {
        _ if from == to => true,
        (Type::Any | Type::Unknown, _) | (_, Type::Any | Type::Unknown) => true,
        (Type::Bool | Type::Number, Type::Text) | (Type::Text, Type::Bool | Type::Number) => true,
        (Type::Object(_), Type::Object(attributes)) => attributes.iter().all(|(name, to)| {
            let from = from.attribute(name);
            from.is_some_and(|from| is_convertible(from, to))
        }),
        (Type::Tuple(from), Type::Tuple(to)) => {
            let mut pairs = from.iter().zip(&**to);
            from.len() == to.len() && pairs.all(|(from, to)| is_convertible(from, to))
        }
        (Type::List(from) | Type::Set(from), Type::List(to) | Type::Set(to))
        | (Type::Map(from), Type::Map(to)) => is_convertible(from, to),
        (Type::Map(from), Type::Object(to)) => to.iter().all(|(_, to)| is_convertible(from, to)),
        (Type::Tuple(_), Type::List(to) | Type::Set(to)) | (Type::Object(_), Type::Map(to)) => {
            let children: Vec<Type> = from.children().cloned().collect();
            let element = match &**to {
                Type::Any => unify(&children),
                to => Some(to.clone()),
            };
            match element {
                _ if children.is_empty() => true,
                None => false,
                // Terraform rejects `tolist([{}, null])`, but accepts
                // `tomap({ a = {}, b = null })`.
                Some(Type::Any) if **to == Type::Any && matches!(from, Type::Tuple(_)) => {
                    children.iter().all(|child| *child == Type::Any)
                }
                Some(element) => children.iter().all(|child| is_convertible(child, &element)),
            }
        }
        _ => false,
    }
}
