//! Compares two states by the cloud objects they manage.
//!
//! Terraform's lineage normally shows whether two files are versions of the same state, but it may
//! be missing, as in `show -json`, or differ between copies. In that case we compare IDs and
//! resource addresses instead.

use arcstr::ArcStr;
use gantrycd_identity::{Address, IdSource, Mode, StateRow};
use rustc_hash::{FxHashMap, FxHashSet};

use super::State;

/// The IDs and addresses of the resource instances that a state manages.
pub struct ObjectSet<'a> {
    ids: FxHashSet<&'a str>,
    /// Maps each address to whether its resource instance has an ID.
    addresses: FxHashMap<&'a Address, bool>,
}

impl<'a> ObjectSet<'a> {
    pub fn new(state: &'a State) -> Self {
        let rows = state.managed_rows();
        Self {
            ids: rows.clone().filter_map(find_id).collect(),
            addresses: rows
                .map(|row| (&row.address, find_id(row).is_some()))
                .collect(),
        }
    }

    /// Whether this state manages the same object as `row`. IDs are compared because a resource can
    /// move to another address. If either side has no ID, the address decides.
    pub fn contains(&self, row: &StateRow) -> bool {
        let has_id_at_address = self.addresses.get(&row.address);
        match find_id(row) {
            Some(id) => self.ids.contains(id) || has_id_at_address == Some(&false),
            None => has_id_at_address.is_some(),
        }
    }

    /// Whether `others` together contain all of this state's IDs and addresses. At least one ID is
    /// required, because all environments of a module share the same addresses.
    pub(crate) fn is_covered_by(&self, others: &[Self]) -> bool {
        let mut addresses = self.addresses.keys();
        !self.ids.is_empty()
            && self
                .ids
                .iter()
                .all(|id| others.iter().any(|other| other.ids.contains(id)))
            && addresses.all(|address| {
                others
                    .iter()
                    .any(|other| other.addresses.contains_key(address))
            })
    }

    /// Whether the object of `row` is provably missing from this state, with no replacement at its
    /// address.
    pub(crate) fn is_gone_without_replacement(&self, row: &StateRow) -> bool {
        find_id(row).is_some_and(|id| !self.ids.contains(id))
            && !self.addresses.contains_key(&row.address)
    }
}

impl State {
    /// Iterates over the managed resource instances, excluding deposed objects.
    pub fn managed_rows(&self) -> impl Iterator<Item = &StateRow> + Clone {
        let rows = self.rows.unpack_all().iter().map(|record| &record.row);
        rows.filter(|row| row.address.mode == Mode::Managed && row.deposed.is_none())
    }

    /// Returns the IDs of the objects that the state's data sources have read.
    pub fn read_ids(&self) -> FxHashSet<&str> {
        let rows = self.rows.unpack_all().iter().map(|record| &record.row);
        let readers = rows.filter(|row| row.address.mode == Mode::Data);
        readers.filter_map(find_id).collect()
    }

    /// Whether the state contains a managed resource or an output.
    pub fn has_content(&self) -> bool {
        self.managed_rows().next().is_some() || self.outputs.iter().flatten().next().is_some()
    }

    /// Whether the state has never held anything, like the one that `init` writes to the `gcs` and
    /// `azurerm` backends. A destroyed stack's state is empty too, but has a higher serial.
    pub fn is_unused(&self) -> bool {
        // `has_content` comes last because it unpacks the rows.
        self.rows.is_empty() && self.serial.is_some_and(|it| it <= 1) && !self.has_content()
    }
}

fn find_id(row: &StateRow) -> Option<&str> {
    let id = row.attributes.text(IdSource::for_row(row).name());
    id.map(ArcStr::as_str)
}
