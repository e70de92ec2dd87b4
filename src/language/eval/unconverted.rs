//! Remembers values that are only unknown because their type is.
//!
//! Terraform converts both branches of a conditional to a common type. If one branch has an unknown
//! type, then `false ? data.a.b.size : 0` could be `0` or `"0"`, and `false ? data.a.b.ids : []`
//! could be an empty tuple, list or set.
//!
//! The result has to be unknown for `==` and `jsonencode`, so the original value is kept in its
//! origin. It is recovered when the result is converted to a known type, or when only its elements
//! matter.

use super::value::{Value, ValueData};

/// A value as it was before being converted to an unknown type. Kept small enough to fit in the
/// padding of `ValueOrigin`.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Unconverted {
    Bool(bool),
    Number(u16),
    /// An empty tuple, list or set. Non-empty ones aren't remembered, because a conversion could
    /// reorder or merge their elements.
    EmptySequence,
}

impl Unconverted {
    pub(super) fn new(value: &Value) -> Option<Self> {
        match &value.data {
            ValueData::Bool(flag) => Some(Self::Bool(*flag)),
            ValueData::Number(number) => number.as_integer()?.try_into().ok().map(Self::Number),
            ValueData::Tuple(elements)
            | ValueData::List(_, elements)
            | ValueData::Set(_, elements) => elements.is_empty().then_some(Self::EmptySequence),
            ValueData::Unknown(_) => value.origin.as_ref()?.unconverted,
            _ => None,
        }
    }
}

impl Value {
    /// Recovers the original value, if this value is only unknown because it was converted to an
    /// unknown type.
    pub(super) fn to_unconverted(&self) -> Option<Value> {
        let ValueData::Unknown(_) = self.data else {
            return None;
        };
        let mut value = self.with_data(match self.origin.as_ref()?.unconverted? {
            Unconverted::Bool(flag) => ValueData::Bool(flag),
            Unconverted::Number(number) => Value::integer(number.into()).data,
            Unconverted::EmptySequence => ValueData::Tuple(Default::default()),
        });
        value.origin.as_mut()?.unconverted = None;
        Some(value)
    }

    /// Whether this is known to be an empty tuple, list or set, but not which of the three.
    pub fn is_untyped_empty_sequence(&self) -> bool {
        let unconverted = self.origin.as_ref().and_then(|it| it.unconverted);
        unconverted == Some(Unconverted::EmptySequence) && !self.is_known()
    }
}
