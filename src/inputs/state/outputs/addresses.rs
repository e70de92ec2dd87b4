//! Matches an output that contains a network address, such as a Kubernetes cluster's endpoint, to
//! the cluster or server resource in the same state.
//!
//! An address can be secret, so [rows](gantrycd_identity::StateRow) only hold hashes of their
//! addresses, and even those are discarded once the state's outputs have been read.

use gantrycd_identity::{EndpointObject, Mode};
use rustc_hash::FxHashMap;

use crate::state::RecordedRow;

pub(in crate::state) fn forget_addresses(rows: &mut [RecordedRow]) {
    for record in rows {
        record.row.attributes.address_hashes = Box::default();
    }
}

/// Maps each address hash to the index of its row. The value is `None` if the row is deposed or
/// several objects share the address, as can happen with a private one.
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
        // Prefer the managed resource, since a stack often reads its own cluster back with a data
        // source.
        [Mode::Managed, Mode::Data]
            .into_iter()
            .find_map(|mode| self.0.get(&(mode, &*hash)).copied())?
    }
}
