//! Finds the texts in outputs that are the id, the ARN or the name of a row.
//!
//! Such a text is a kept attribute of the row, or the end of one. So a reference adds no secret. The
//! exception is a short id of a type without an ARN: the row has only its hash.

use arcstr::ArcStr;
use gantrycd_identity::mention::find_ids;
use gantrycd_identity::overlap::OverlapType;
use gantrycd_identity::{Mode, StateRow};
use rustc_hash::FxHashMap;
use serde::{Deserialize, Serialize};

use super::addresses::RowAddresses;
use crate::state::{RecordedRow, RecordedRows};

/// The attributes by which an output can name a row.
pub const NAMING_ATTRIBUTES: [&str; 5] = ["arn", "id", "self_link", "name", "url"];

#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct RowReference {
    /// The position in the state.
    pub row: usize,
    pub(super) part: RowPart,
}

#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(super) enum RowPart {
    /// One of [`NAMING_ATTRIBUTES`] by its position, from the byte `start` to its end.
    Attribute {
        position: u8,
        start: u16,
    },
    ShortId(ArcStr),
    /// The address of a cluster or a server. No row keeps its text.
    Address,
}

impl RowReference {
    /// Looks up the text that the reference stands for. Returns `None` for an address, and if a
    /// damaged inventory refers to a text that its row lacks.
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

/// The reference for each text of the outputs.
pub(super) struct RowReferences<'a>(FxHashMap<&'a str, Option<RowReference>>);

impl<'a> RowReferences<'a> {
    pub(super) fn new(texts: impl Iterator<Item = &'a str>, rows: &[RecordedRow]) -> Self {
        // A number at the end of an id is a revision, not a name.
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
            // The name of a parameter starts with its separator.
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
