//! Reads the outputs in a state or plan, which other stacks may depend on through
//! `terraform_remote_state`.
//!
//! Output values may be secrets, so we keep just each output's name and *shape*: its types, lengths
//! and hashed keys. A string that is the ID or name of a [row](gantrycd_identity::StateRow) is
//! stored as a reference to that row.

mod addresses;
mod inventory_form;
mod raw_value;
mod references;
mod shape;

use std::collections::BTreeMap;
use std::collections::BTreeSet;
use std::sync::Arc;

use arcstr::ArcStr;
use serde::de::{MapAccess, SeqAccess};
use serde::{Deserialize, Serialize};

use super::RecordedRow;
use super::json::{Field, FromJson, Key, json_object};

pub(super) use addresses::forget_addresses;
pub(super) use raw_value::RawValue;
pub use references::NAMING_ATTRIBUTES;
pub(crate) use references::RowReference;
use references::{RowPart, RowReferences};
pub(crate) use shape::PlannedShape;
pub use shape::{OutputShape, SequenceKind};

/// The maximum total number of values in one state's output shapes. An output that doesn't fit is
/// treated as unknown.
const MAX_VALUES: usize = 10_000;

/// The known shapes of one state's outputs, sorted by name. Cheap to clone.
#[derive(Clone, PartialEq, Default, Debug, Serialize, Deserialize)]
pub struct OutputShapes(Arc<[(ArcStr, OutputShape)]>);

impl OutputShapes {
    /// Computes the shapes of the outputs that fit within `MAX_VALUES`. `outputs` yields each
    /// output's name, value and type, and must already exclude those that have to stay hidden.
    pub(super) fn new<'a>(
        outputs: impl Iterator<Item = (&'a ArcStr, &'a RawValue, &'a RawValue)>,
        rows: &[RecordedRow],
    ) -> Self {
        let mut room = MAX_VALUES;
        let fitting = outputs.filter(|(_, value, _)| {
            let rest = room.checked_sub(value.walk().count());
            rest.inspect(|rest| room = *rest).is_some()
        });
        let outputs: Vec<_> = fitting.into_iter().collect();
        let values = outputs.iter().flat_map(|(_, value, _)| value.walk());
        let references = RowReferences::new(values.filter_map(RawValue::as_text), rows);
        let shapes = outputs.iter().map(|(name, value, ty)| {
            (
                ArcStr::clone(name),
                OutputShape::new(value, ty, &references),
            )
        });
        shapes.collect()
    }

    /// Removes each row's `passed_value`, such as a parameter's value. Those that are the ID or
    /// name of another row are returned as references, keyed by the ID of the row that held the
    /// value.
    pub(super) fn take_passed_values(rows: &mut [RecordedRow]) -> Self {
        let mut values = Vec::new();
        for (position, RecordedRow { row, .. }) in rows.iter_mut().enumerate() {
            if let (Some(value), Some(id), None) = (
                row.attributes.passed_value.take(),
                row.attributes.full_id(),
                &row.deposed,
            ) {
                values.push((position, id.clone(), value));
            }
        }
        let references = RowReferences::new(values.iter().map(|(.., value)| value.as_str()), rows);
        let shapes = values.iter().filter_map(|(position, id, value)| {
            let reference = references.get(value).filter(|it| it.row != *position)?;
            Some((id.clone(), OutputShape::Reference(reference)))
        });
        shapes.collect()
    }

    pub fn get(&self, output: &str) -> Option<&OutputShape> {
        let position = self.0.binary_search_by_key(&output, |(name, _)| name);
        Some(&self.0[position.ok()?].1)
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the indices of the rows that an output refers to.
    pub fn named_rows(&self, output: &str) -> BTreeSet<usize> {
        list_references(self.get(output)).map(|it| it.row).collect()
    }

    /// Iterates over the short IDs in the outputs, each with the index of its row. The rows
    /// themselves only keep a hash of these IDs.
    pub fn short_ids(&self) -> impl Iterator<Item = (usize, &ArcStr)> {
        let references = list_references(self.iter().map(|(_, shape)| shape));
        references.filter_map(|reference| match &reference.part {
            RowPart::ShortId(id) => Some((reference.row, id)),
            _ => None,
        })
    }

    pub fn iter(&self) -> impl Iterator<Item = (&ArcStr, &OutputShape)> {
        self.0.iter().map(|(name, shape)| (name, shape))
    }
}

fn list_references<'a>(
    shapes: impl IntoIterator<Item = &'a OutputShape>,
) -> impl Iterator<Item = &'a RowReference> {
    shapes
        .into_iter()
        .flat_map(OutputShape::list_references)
        .map(|(_, reference)| reference)
}

impl FromIterator<(ArcStr, OutputShape)> for OutputShapes {
    fn from_iter<T: IntoIterator<Item = (ArcStr, OutputShape)>>(shapes: T) -> Self {
        let mut shapes: Vec<_> = shapes.into_iter().collect();
        shapes.retain(|(_, shape)| *shape != OutputShape::Unknown);
        shapes.sort_by(|a, b| a.0.cmp(&b.0));
        Self(shapes.into())
    }
}

json_object! {
    struct ListedOutput {
        value: RawValue = "value",
        ty: RawValue = "type",
        is_sensitive: Field<bool> = "sensitive",
    }
}

/// The `outputs` field, which is an object in a state and a list of names in an inventory.
#[derive(Default)]
pub(super) struct ListedOutputs(BTreeMap<ArcStr, ListedOutput>);

impl ListedOutputs {
    pub(super) fn into_names(self) -> Box<[ArcStr]> {
        self.0.into_keys().collect()
    }

    pub(super) fn to_shapes(&self, rows: &[RecordedRow]) -> OutputShapes {
        let addresses = addresses::RowAddresses::new(rows);
        // A sensitive output is included if it is a cluster's or server's address, because a
        // reference to the row doesn't reveal the address.
        let visible = self.0.iter().filter(|(_, output)| {
            matches!(output.is_sensitive, Field::Absent | Field::Value(false))
                || (output.value.as_text()).is_some_and(|it| addresses.find_row(it).is_some())
        });
        OutputShapes::new(visible.map(|(name, it)| (name, &it.value, &it.ty)), rows)
    }
}

impl FromJson for ListedOutputs {
    fn from_object<'de, A: MapAccess<'de>>(mut object: A) -> Result<Option<Self>, A::Error> {
        let mut outputs = BTreeMap::new();
        while let Some((Key(name), output)) = object.next_entry::<_, Field<ListedOutput>>()? {
            outputs.insert(name.into(), output.get().unwrap_or_default());
        }
        Ok(Some(Self(outputs)))
    }

    fn from_list<'de, A: SeqAccess<'de>>(list: A) -> Result<Option<Self>, A::Error> {
        let names = Vec::<Field<ArcStr>>::from_list(list)?.into_iter().flatten();
        let outputs = names.map(|name| Some((name.get()?, ListedOutput::default())));
        Ok(outputs.collect::<Option<_>>().map(Self))
    }
}
