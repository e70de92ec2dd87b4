//! The *shape* of an output: its types, keys and lengths, and the resource instances it refers to,
//! but none of its values.
//!
//! Outputs may contain secrets, so state is reduced to shapes. That is still enough to tell whether
//! a key that a downstream stack reads exists, and which object is behind it.

use compact_str::CompactString;
use gantrycd_base::text::KeyHash;
use serde::{Deserialize, Serialize};

use super::RawValue;
use super::references::{RowReference, RowReferences};

/// The structure of an output or part of one, without its values. Keys are hashed by default.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub enum OutputShape<Key = KeyHash> {
    Unknown,
    Null,
    Bool,
    Number,
    Text,
    /// A string that identifies a resource instance in the same state, such as its ID, ARN or name.
    Reference(RowReference),
    Sequence(SequenceKind, Box<[Self]>),
    /// The entries of an object or map, sorted by key.
    Keyed(Box<[(Key, Self)]>),
}

/// The shape that an output will have once a saved plan is applied. Its keys aren't hashed, so it
/// is never stored.
pub type PlannedShape = OutputShape<CompactString>;

#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum SequenceKind {
    Tuple,
    List,
    Set,
    /// The file doesn't specify the sequence's type.
    Unknown,
}

impl SequenceKind {
    pub(super) fn as_str(self) -> &'static str {
        match self {
            Self::Tuple => "tuple",
            Self::List => "list",
            Self::Set => "set",
            Self::Unknown => "sequence",
        }
    }

    pub(super) fn parse(name: &str) -> Option<Self> {
        [Self::Tuple, Self::List, Self::Set, Self::Unknown]
            .into_iter()
            .find(|kind| kind.as_str() == name)
    }
}

impl OutputShape {
    pub(super) fn new(value: &RawValue, ty: &RawValue, references: &RowReferences) -> Self {
        match value {
            RawValue::Unknown => Self::Unknown,
            RawValue::Null => Self::Null,
            RawValue::Bool(_) => Self::Bool,
            RawValue::Number => Self::Number,
            RawValue::Text(text) => references.get(text).map_or(Self::Text, Self::Reference),
            RawValue::List(elements) => {
                let elements = elements.iter().enumerate();
                let shapes =
                    elements.map(|(at, it)| Self::new(it, ty.element_type(at), references));
                Self::Sequence(ty.sequence_kind(), shapes.collect())
            }
            RawValue::Object(members) => Self::keyed(members.iter().map(|(key, member)| {
                let shape = Self::new(member, ty.member_type(key), references);
                (KeyHash::new(key), shape)
            })),
        }
    }

    /// Lists every reference in the shape, each with the path of hashed keys leading to it. A
    /// sequence element's key is its index as a string.
    pub fn list_references(&self) -> Vec<(Vec<KeyHash>, &RowReference)> {
        let mut references = Vec::new();
        let mut pending = vec![(Vec::new(), self)];
        while let Some((path, shape)) = pending.pop() {
            let below = |key| [&path[..], &[key]].concat();
            match shape {
                Self::Reference(reference) => references.push((path, reference)),
                Self::Sequence(_, shapes) => {
                    for (index, shape) in shapes.iter().enumerate() {
                        pending.push((below(KeyHash::new(&index.to_string())), shape));
                    }
                }
                Self::Keyed(entries) => {
                    pending.extend(entries.iter().map(|(key, shape)| (below(*key), shape)))
                }
                _ => {}
            }
        }
        references
    }

    /// Creates the shape of an object or map from entries in any order.
    pub fn keyed(entries: impl IntoIterator<Item = (KeyHash, Self)>) -> Self {
        let mut entries: Box<[_]> = entries.into_iter().collect();
        entries.sort_unstable_by_key(|(hash, _)| *hash);
        Self::Keyed(entries)
    }
}
