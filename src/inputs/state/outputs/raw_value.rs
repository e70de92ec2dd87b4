//! A temporary JSON tree for an output's value, its type, or a plan's unknown and sensitive
//! markers.
//!
//! Outputs are eventually reduced to shapes, which describe their structure and the resources they
//! refer to. That needs the state's resources, which may come later in the file, so the JSON is
//! held here in the meantime.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use compact_str::CompactString;
use gantrycd_identity::mention::is_unrepresentable;
use serde::de::{
    Deserialize, DeserializeSeed, Deserializer, IgnoredAny, MapAccess, SeqAccess, Visitor,
};

use super::{PlannedShape, SequenceKind};

/// Values nested deeper than this are unknown. Each level takes two in an inventory, and
/// `serde_json` reads at most 127.
const MAX_DEPTH: usize = 32;

/// Strings longer than this are assumed not to be IDs or names.
const MAX_TEXT_LENGTH: usize = 2048;

/// A simplified JSON value. Unlike `serde_json::Value`, it can be read from JSON of any depth.
#[derive(Default, PartialEq)]
pub(in crate::state) enum RawValue {
    /// The value is missing, nested too deeply or can't be represented.
    #[default]
    Unknown,
    Null,
    Bool(bool),
    Number,
    /// A string, which is left empty if it exceeds [`MAX_TEXT_LENGTH`].
    Text(CompactString),
    List(Vec<RawValue>),
    Object(BTreeMap<CompactString, RawValue>),
}

static UNKNOWN: RawValue = RawValue::Unknown;

impl RawValue {
    pub(super) fn as_text(&self) -> Option<&str> {
        match self {
            Self::Text(text) => Some(text),
            _ => None,
        }
    }

    /// Whether the value is neither unknown nor null.
    pub(in crate::state) fn is_set(&self) -> bool {
        !matches!(self, Self::Unknown | Self::Null)
    }

    fn element(&self, index: usize) -> &Self {
        match self {
            Self::List(elements) => elements.get(index).unwrap_or(&UNKNOWN),
            _ => &UNKNOWN,
        }
    }

    pub(in crate::state) fn member(&self, key: &str) -> &Self {
        match self {
            Self::Object(members) => members.get(key).unwrap_or(&UNKNOWN),
            _ => &UNKNOWN,
        }
    }

    fn keys(&self) -> impl Iterator<Item = &str> {
        let members = match self {
            Self::Object(members) => Some(members),
            _ => None,
        };
        members
            .into_iter()
            .flat_map(|it| it.keys().map(|key| &**key))
    }

    /// Iterates over the value and everything nested in it.
    pub(super) fn walk(&self) -> impl Iterator<Item = &Self> {
        let mut waiting = smallvec::SmallVec::<&Self, 4>::from([self]);
        std::iter::from_fn(move || {
            let value = waiting.pop()?;
            match value {
                Self::List(elements) => waiting.extend(elements),
                Self::Object(members) => waiting.extend(members.values()),
                _ => {}
            }
            Some(value)
        })
    }

    /// Interprets the value as a Terraform type, such as `["set", "string"]`, and returns its kind
    /// of sequence.
    pub(super) fn sequence_kind(&self) -> SequenceKind {
        let name = self.element(0).as_text();
        name.and_then(SequenceKind::parse)
            .unwrap_or(SequenceKind::Unknown)
    }

    /// Interprets the value as a list, set or tuple type, and returns the type of the element at
    /// `index`.
    pub(super) fn element_type(&self, index: usize) -> &Self {
        match self.sequence_kind() {
            SequenceKind::Tuple => self.element(1).element(index),
            _ => self.element(1),
        }
    }

    /// Interprets the value as an object or map type, and returns the type of the entry for `key`.
    pub(super) fn member_type(&self, key: &str) -> &Self {
        match self.element(0).as_text() {
            Some("object") => self.element(1).member(key),
            _ => self.element(1),
        }
    }

    /// Converts a planned value to its shape. `unknown` is the matching part of the plan's
    /// `after_unknown`.
    pub(in crate::state) fn to_planned_shape(&self, ty: &Self, unknown: &Self) -> PlannedShape {
        match self {
            _ if *unknown == Self::Bool(true) => PlannedShape::Unknown,
            Self::Unknown => PlannedShape::Unknown,
            Self::Null => PlannedShape::Null,
            Self::Bool(_) => PlannedShape::Bool,
            Self::Number => PlannedShape::Number,
            Self::Text(_) => PlannedShape::Text,
            Self::List(elements) => {
                let elements = elements.iter().enumerate().map(|(index, element)| {
                    element.to_planned_shape(ty.element_type(index), unknown.element(index))
                });
                PlannedShape::Sequence(ty.sequence_kind(), elements.collect())
            }
            Self::Object(_) => {
                // An unknown entry is missing from the value, and only appears in `after_unknown`.
                let keys: BTreeSet<_> = self.keys().chain(unknown.keys()).collect();
                let entries = keys.into_iter().map(|key| {
                    let value = self.member(key);
                    let marks = unknown.member(key);
                    (
                        key.into(),
                        value.to_planned_shape(ty.member_type(key), marks),
                    )
                });
                PlannedShape::Keyed(entries.collect())
            }
        }
    }
}

impl<'de> Deserialize<'de> for RawValue {
    fn deserialize<D: Deserializer<'de>>(json: D) -> Result<Self, D::Error> {
        RawValueReader { depth: 0 }.deserialize(json)
    }
}

#[derive(Clone, Copy)]
struct RawValueReader {
    depth: usize,
}

impl<'de> DeserializeSeed<'de> for RawValueReader {
    type Value = RawValue;

    fn deserialize<D: Deserializer<'de>>(self, json: D) -> Result<RawValue, D::Error> {
        if self.depth == MAX_DEPTH {
            return IgnoredAny::deserialize(json).map(|_| RawValue::Unknown);
        }
        let depth = self.depth + 1;
        match json.deserialize_any(Self { depth }) {
            Err(error) if is_unrepresentable(&error) => Ok(RawValue::Unknown),
            result => result,
        }
    }
}

impl<'de> Visitor<'de> for RawValueReader {
    type Value = RawValue;

    fn expecting(&self, f: &mut fmt::Formatter) -> fmt::Result {
        f.write_str("any value")
    }

    fn visit_unit<E>(self) -> Result<RawValue, E> {
        Ok(RawValue::Null)
    }

    fn visit_bool<E>(self, value: bool) -> Result<RawValue, E> {
        Ok(RawValue::Bool(value))
    }

    fn visit_u64<E>(self, _: u64) -> Result<RawValue, E> {
        Ok(RawValue::Number)
    }

    fn visit_i64<E>(self, _: i64) -> Result<RawValue, E> {
        Ok(RawValue::Number)
    }

    fn visit_f64<E>(self, _: f64) -> Result<RawValue, E> {
        Ok(RawValue::Number)
    }

    fn visit_str<E>(self, text: &str) -> Result<RawValue, E> {
        let is_short = text.len() <= MAX_TEXT_LENGTH;
        Ok(RawValue::Text(if is_short { text } else { "" }.into()))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<RawValue, A::Error> {
        let elements = std::iter::from_fn(|| list.next_element_seed(self).transpose());
        elements.collect::<Result<_, _>>().map(RawValue::List)
    }

    fn visit_map<A: MapAccess<'de>>(self, mut object: A) -> Result<RawValue, A::Error> {
        let mut members = BTreeMap::new();
        let mut has_all_keys = true;
        while let Some(key) = object.next_key_seed(KeyReader)? {
            let value = object.next_value_seed(self)?;
            has_all_keys &= key.is_some();
            members.extend(key.map(|key| (key, value)));
        }
        Ok(if has_all_keys {
            RawValue::Object(members)
        } else {
            RawValue::Unknown
        })
    }
}

/// Deserializes an object key, yielding `None` if it isn't valid UTF-8.
struct KeyReader;

impl<'de> DeserializeSeed<'de> for KeyReader {
    type Value = Option<CompactString>;

    fn deserialize<D: Deserializer<'de>>(self, json: D) -> Result<Self::Value, D::Error> {
        match CompactString::deserialize(json) {
            Err(error) if is_unrepresentable(&error) => Ok(None),
            result => result.map(Some),
        }
    }
}
