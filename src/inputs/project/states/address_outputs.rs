//! Represents the outputs through which a stack exposes the address of a cluster or server.
//!
//! ```hcl
//! output "endpoint" { value = aws_eks_cluster.main.endpoint }
//! ```
//!
//! A downstream stack may configure its provider from this output, which tells us where its objects
//! live. The address is represented by an *opaque* string, a placeholder that can be traced without
//! knowing the real value.

use std::collections::BTreeMap;

use gantrycd_language::eval::{Value, ValueData, ValueEntry};

/// The [opaque](Value::is_opaque) strings in a value, and their positions within it. Other values and
/// source locations are dropped, so that most edits to the upstream stack don't affect its
/// consumers.
#[derive(PartialEq, Hash, Debug)]
pub enum AddressOutputs {
    Text(Box<str>),
    Sequence(Vec<Option<Self>>),
    Keyed(BTreeMap<Box<str>, Self>),
}

impl AddressOutputs {
    /// Extracts the opaque strings from `value`, or returns `None` if it contains none.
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

    /// Converts back to a value in which everything but the opaque strings is unknown.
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
