//! Converts output shapes (the structure of an output without its values) to and from the
//! `output_shapes` field of an inventory, or cached state file.
//!
//! For example, a list of two strings is stored as `{"list": ["string", "string"]}`. A reference to
//! a resource instance is stored by address, because its index can differ when the file is read
//! back. `docs/contributing/formats.md` describes the format.

use std::cell::LazyCell;

use gantrycd_base::text::KeyHash;
use gantrycd_identity::{Address, StateRow};
use rustc_hash::FxHashMap;
use serde_json::{Value as Json, json};

use super::references::{NAMING_ATTRIBUTES, RowPart, RowReference};
use super::{OutputShape, OutputShapes, SequenceKind};
use crate::state::RecordedRow;

impl OutputShapes {
    pub fn to_json(&self, rows: &[RecordedRow]) -> Json {
        self.iter()
            .map(|(name, shape)| (name.as_str(), shape.to_json(rows)))
            .collect()
    }

    /// Reads output shapes from an inventory. Any part that this release doesn't recognize becomes
    /// unknown.
    pub fn from_json<'a>(json: &Json, rows: impl Iterator<Item = &'a StateRow>) -> Self {
        let positions = LazyCell::new(|| {
            let current = rows.enumerate().filter(|(_, row)| row.deposed.is_none());
            current
                .map(|(position, row)| (&row.address, position))
                .collect::<FxHashMap<_, _>>()
        });
        let find_row = |address: &str| positions.get(&Address::parse(address)?).copied();
        let shapes = json.as_object().into_iter().flatten();
        shapes
            .map(|(name, it)| (name.as_str().into(), OutputShape::from_json(it, &find_row)))
            .collect()
    }
}

/// Looks up a row's index by its resource address.
type RowFinder<'a> = &'a dyn Fn(&str) -> Option<usize>;

impl OutputShape {
    fn to_json(&self, rows: &[RecordedRow]) -> Json {
        match self {
            Self::Unknown => "unknown".into(),
            Self::Null => Json::Null,
            Self::Bool => "bool".into(),
            Self::Number => "number".into(),
            Self::Text => "string".into(),
            Self::Reference(RowReference { row, part }) => {
                let resource = rows[*row].row.address.to_string();
                match part {
                    RowPart::Attribute { position, start } => {
                        let attribute = NAMING_ATTRIBUTES[usize::from(*position)];
                        json!({ "resource": resource, "attribute": attribute, "start": start })
                    }
                    RowPart::ShortId(id) => json!({ "resource": resource, "short_id": id }),
                    RowPart::Address => json!({ "resource": resource, "address": true }),
                }
            }
            Self::Sequence(kind, elements) => {
                let elements: Json = elements.iter().map(|it| it.to_json(rows)).collect();
                json!({ kind.as_str(): elements })
            }
            Self::Keyed(entries) => {
                let entries = entries
                    .iter()
                    .map(|(hash, it)| (hash.to_string(), it.to_json(rows)));
                json!({ "keys": Json::from_iter(entries) })
            }
        }
    }

    fn from_json(json: &Json, find_row: RowFinder) -> Self {
        let shape = match json.as_str() {
            Some("bool") => Some(Self::Bool),
            Some("number") => Some(Self::Number),
            Some("string") => Some(Self::Text),
            _ if json.is_null() => Some(Self::Null),
            _ if json["resource"].is_string() => {
                read_reference(json, find_row).map(Self::Reference)
            }
            _ => read_collection(json, find_row),
        };
        shape.unwrap_or(Self::Unknown)
    }
}

fn read_reference(json: &Json, find_row: RowFinder) -> Option<RowReference> {
    let part = match json["short_id"].as_str() {
        Some(id) => RowPart::ShortId(id.into()),
        None if json["address"] == true => RowPart::Address,
        None => {
            let mut names = (0..).zip(NAMING_ATTRIBUTES);
            RowPart::Attribute {
                position: names.find(|(_, name)| json["attribute"] == *name)?.0,
                start: json["start"].as_u64()?.try_into().ok()?,
            }
        }
    };
    let row = find_row(json["resource"].as_str()?)?;
    Some(RowReference { row, part })
}

fn read_collection(json: &Json, find_row: RowFinder) -> Option<OutputShape> {
    let read = |json| OutputShape::from_json(json, find_row);
    let (kind, content) = json.as_object()?.iter().next()?;
    if kind == "keys" {
        let entries = content
            .as_object()?
            .iter()
            .map(|(hash, shape)| Some((KeyHash::parse(hash)?, read(shape))));
        return entries.collect::<Option<Vec<_>>>().map(OutputShape::keyed);
    }
    let elements = content.as_array()?.iter().map(read).collect();
    Some(OutputShape::Sequence(SequenceKind::parse(kind)?, elements))
}
