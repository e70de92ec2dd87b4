//! Recognizes strings in outputs that are the ID, ARN or name of a
//! [row](gantrycd_identity::StateRow). This tells us which object a downstream stack depends on
//! when it reads the output.
//!
//! Instead of the string, we store a reference to an attribute that the row already keeps, or to a
//! suffix of one, so no additional secret can be stored. The exception is the short ID of a type
//! without an ARN, such as `subnet-0a1b…`, which is stored in full because the row only has its
//! hash.

use arcstr::ArcStr;
use gantrycd_identity::mention::find_ids;
use gantrycd_identity::overlap::OverlapType;
use gantrycd_identity::{Mode, StateRow};
use rustc_hash::FxHashMap;
use serde::{Deserialize, Serialize};

use super::addresses::RowAddresses;
use crate::state::{RecordedRow, RecordedRows};

/// The attributes through which an output can identify a resource instance.
pub const NAMING_ATTRIBUTES: [&str; 5] = ["arn", "id", "self_link", "name", "url"];

/// A string in an output, represented by the resource instance that it identifies.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct RowReference {
    /// The row's index in the state.
    pub row: usize,
    pub(super) part: RowPart,
}

#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(super) enum RowPart {
    /// The attribute at index `position` in [`NAMING_ATTRIBUTES`], from byte `start` onward.
    Attribute {
        position: u8,
        start: u16,
    },
    ShortId(ArcStr),
    /// The network address of a cluster or server. The address itself isn't stored.
    Address,
}

impl RowReference {
    /// Returns the string that the reference represents. Returns `None` for a network address, or
    /// if a corrupt inventory refers to a value that the row doesn't have.
    pub fn text<'a>(&'a self, rows: &'a RecordedRows) -> Option<&'a str> {
        match &self.part {
            RowPart::Attribute { position, start } => {
                let name = NAMING_ATTRIBUTES.get(usize::from(*position))?;
                let attributes = &rows.get(self.row)?.row.attributes;
                OverlapType::recorded_reference(attributes, name)?.get(usize::from(*start)..)
            }
            RowPart::ShortId(id) => Some(id),
            RowPart::Address => None,
        }
    }

    pub(crate) fn is_address(&self) -> bool {
        self.part == RowPart::Address
    }
}

/// Maps each string in the outputs to the row it identifies, if any.
pub(super) struct RowReferences<'a>(FxHashMap<&'a str, Option<RowReference>>);

impl<'a> RowReferences<'a> {
    pub(super) fn new(texts: impl Iterator<Item = &'a str>, rows: &[RecordedRow]) -> Self {
        // Skip plain numbers, because a number at the end of an ID is a revision rather than a
        // name.
        let names = texts.filter(|text| !text.bytes().all(|byte| byte.is_ascii_digit()));
        let mut references = Self(names.map(|text| (text, None)).collect());
        if references.0.is_empty() {
            return references;
        }
        let addresses = RowAddresses::new(rows);
        for (text, reference) in &mut references.0 {
            let part = RowPart::Address;
            *reference = (addresses.find_row(text)).map(|row| RowReference { row, part });
        }
        let rows = rows.iter().map(|record| &record.row).enumerate();
        let rows = rows.filter(|(_, it)| it.deposed.is_none() && !it.attributes.has_sensitive_name);
        for mode in [Mode::Managed, Mode::Data] {
            for (position, row) in rows.clone().filter(|(_, row)| row.address.mode == mode) {
                references.add_attributes(position, row);
            }
        }
        references.add_short_ids(rows);
        references
    }

    pub(super) fn get(&self, text: &str) -> Option<RowReference> {
        self.0.get(text)?.clone()
    }

    fn add_attributes(&mut self, row: usize, StateRow { attributes, .. }: &StateRow) {
        for (position, name) in (0..).zip(NAMING_ATTRIBUTES) {
            let Some(text) = OverlapType::recorded_reference(attributes, name) else {
                continue;
            };
            // Try each suffix both with and without its separator, since a parameter's name starts
            // with `/`.
            let separators = memchr::memchr2_iter(b':', b'/', text.as_bytes());
            for start in [0]
                .into_iter()
                .chain(separators.flat_map(|at| [at, at + 1]))
            {
                if let Some(reference @ None) = self.0.get_mut(&text[start..])
                    && let Ok(start) = start.try_into()
                {
                    let part = RowPart::Attribute { position, start };
                    *reference = Some(RowReference { row, part });
                }
            }
        }
    }

    fn add_short_ids<'r>(&mut self, rows: impl Iterator<Item = (usize, &'r StateRow)>) {
        let mut wanted = FxHashMap::default();
        for (&text, reference) in &self.0 {
            let is_short = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'-';
            if reference.is_none() && text.bytes().all(is_short) {
                find_ids(text, &mut |id, _| _ = wanted.insert(id, text));
            }
        }
        for (row, StateRow { attributes, .. }) in rows {
            let ids = attributes.further_ids.iter();
            for text in ids.filter_map(|id| wanted.remove(id)) {
                let part = RowPart::ShortId(text.into());
                self.0.insert(text, Some(RowReference { row, part }));
            }
        }
    }
}
