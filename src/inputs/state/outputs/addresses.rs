//! Finds the cluster or server whose address an output has.
//!
//! An address can be secret. So a row has only hashes of its addresses, and only until the outputs of
//! its state are read.

use gantrycd_identity::{EndpointObject, Mode};
use rustc_hash::FxHashMap;

use crate::state::RecordedRow;

pub(in crate::state) fn forget_addresses(rows: &mut [RecordedRow]) {
    for record in rows {
        record.row.attributes.address_hashes = Box::default();
    }
}

/// The position of the row with each address. `None` if two objects have it, as a private one can.
pub(super) struct RowAddresses<'a>(FxHashMap<(Mode, &'a str), Option<usize>>);

impl<'a> RowAddresses<'a> {
    pub(super) fn new(rows: &'a [RecordedRow]) -> Self {
        let mut positions = FxHashMap::default();
        for (position, RecordedRow { row, .. }) in rows.iter().enumerate() {
            for hash in &row.attributes.address_hashes {
                let known = positions.entry((row.address.mode, &**hash));
                let known = known.or_insert(Some(position));
                if *known != Some(position) || row.deposed.is_some() {
                    *known = None;
                }
            }
        }
        Self(positions)
    }

    pub(super) fn find_row(&self, text: &str) -> Option<usize> {
        if self.0.is_empty() {
            return None;
        }
        let hash = EndpointObject::hash_address(text)?;
        // A stack often reads its own cluster again with a data source.
        [Mode::Managed, Mode::Data]
            .into_iter()
            .find_map(|mode| self.0.get(&(mode, &*hash)).copied())?
    }
}
