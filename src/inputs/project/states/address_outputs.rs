//! The outputs through which a stack offers the address of a cluster or a server.

use std::collections::BTreeMap;

use gantrycd_language::eval::{Value, ValueData, ValueEntry};

/// The [opaque](Value::opaque) texts in a value. It has no other value and no location, so that few
/// edits of the owner concern its readers.
#[derive(PartialEq, Hash, Debug)]
pub enum AddressOutputs {
    Text(Box<str>),
    Sequence(Vec<Option<Self>>),
    Keyed(BTreeMap<Box<str>, Self>),
}

impl AddressOutputs {
    /// Finds the opaque texts in a value. Returns `None` if the value has no such text.
    pub fn find(value: &Value) -> Option<Self> {
        match &value.data {
            ValueData::Text(text) => value.is_opaque().then(|| Self::Text((**text).into())),
            ValueData::Tuple(elements) | ValueData::List(_, elements) => {
                let found: Vec<_> = elements.iter().map(Self::find).collect();
                found
                    .iter()
                    .any(Option::is_some)
                    .then_some(Self::Sequence(found))
            }
            _ => {
                let found: BTreeMap<_, _> = value
                    .entries()
                    .iter()
                    .filter_map(|it| Some(((*it.key).into(), Self::find(&it.value)?)))
                    .collect();
                (!found.is_empty()).then_some(Self::Keyed(found))
            }
        }
    }

    /// All other parts of the value are unknown.
    pub(super) fn to_value(&self) -> Value {
        match self {
            Self::Text(text) => Value::text(text),
            Self::Sequence(elements) => {
                let values = elements
                    .iter()
                    .map(|it| it.as_ref().map_or_else(Value::unknown, Self::to_value));
                Value::tuple(values.into_iter().collect::<Vec<_>>())
            }
            Self::Keyed(entries) => {
                let entries = entries
                    .iter()
                    .map(|(key, it)| ValueEntry::new(key, it.to_value()));
                Value::partial(entries.collect(), true)
            }
        }
    }
}
