//! Values that are unknown only because their type is.
//!
//! `false ? data.a.b.size : 0` is `0` or `"0"`, and `false ? data.a.b.ids : []` is an empty tuple,
//! list or set. Such a value is unknown for `==` and `jsonencode`. It is known again after its
//! conversion to a known type, and where only its elements matter.

use super::value::{Value, ValueData};

/// A value before its conversion to an unknown type. It fits into the padding of an origin.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Unconverted {
    Bool(bool),
    Number(u16),
    /// A conversion can reorder and merge the elements of other sequences.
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
    /// The value that this unknown value was before its conversion to an unknown type.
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

    /// Whether it is an empty tuple, list or set, but its type is unknown.
    pub fn is_untyped_empty_sequence(&self) -> bool {
        let unconverted = self.origin.as_ref().and_then(|it| it.unconverted);
        unconverted == Some(Unconverted::EmptySequence) && !self.is_known()
    }
}
