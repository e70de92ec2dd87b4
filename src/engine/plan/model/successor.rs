//! New objects that a reader may find in place of a removed one.

use std::collections::BTreeSet;
use std::sync::Arc;

use arcstr::ArcStr;
use index_vec::IndexSlice;
use rustc_hash::{FxHashMap, FxHashSet};
use serde::{Deserialize, Serialize};

use crate::identity::Address;
use crate::identity::naming::{hash_name, id_has_name, id_segments};
use crate::inputs::project::RowId;

use super::row::ResolvedRow;

/// A new or renamed object that may take the place of one that the same apply removes.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct Successor {
    pub(crate) resource_type: ArcStr,
    /// `None` if the instances of its block are unknown.
    pub(crate) address: Option<Address>,
    pub(crate) name: SuccessorName,
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) enum SuccessorName {
    Known(Arc<str>),

    Unknown,
    /// A module that was not read may create any object, or none. The text names the module and
    /// the reason, such as `module.x is not installed`.
    InUnreadModule(ArcStr),
}

/// The types of the objects that the next apply removes. Only these need successors.
pub(crate) fn removed_types(rows: &IndexSlice<RowId, [ResolvedRow]>) -> BTreeSet<&str> {
    let removed = rows
        .iter()
        .filter(|row| row.change.action.removes_object() && row.recorded_claim().is_some());
    removed
        .map(|row| &*row.planned_address().resource_type)
        .collect()
}

/// The successors that have a known name and no row, by the last segment of their name.
#[derive(Debug)]
pub(crate) struct SuccessorIndex(FxHashMap<String, Vec<Successor>>);

impl SuccessorIndex {
    pub(crate) fn new(successors: &[Successor], rows: &IndexSlice<RowId, [ResolvedRow]>) -> Self {
        let rows = rows.iter().filter(|row| !row.has_only_keys());
        let rows: FxHashSet<_> = rows.map(|row| &row.address).collect();
        let mut by_name: FxHashMap<_, Vec<_>> = FxHashMap::default();
        for successor in successors {
            if let (Some(address), SuccessorName::Known(name)) =
                (&successor.address, &successor.name)
                && !rows.contains(address)
            {
                by_name
                    .entry(last_segment(name))
                    .or_default()
                    .push(successor.clone());
            }
        }
        Self(by_name)
    }

    pub(crate) fn find(&self, id: &str) -> impl Iterator<Item = &Address> {
        let candidates = self.0.get(&last_segment(id)).into_iter().flatten();
        candidates
            .filter(move |successor| successor.name.may_match(id))
            .filter_map(|successor| successor.address.as_ref())
    }
}

fn last_segment(name: &str) -> String {
    let mut segments = id_segments(name.trim_end_matches('.'));
    segments.next_back().unwrap_or(name).to_ascii_lowercase()
}

impl SuccessorName {
    /// Whether a reader that asks for this name or id may find the successor. Of a reader in another
    /// repository, only the hash of the name may be known.
    pub(crate) fn may_match(&self, wanted: &str) -> bool {
        match self {
            SuccessorName::Known(name) => id_has_name(wanted, name) || wanted == hash_name(name),

            SuccessorName::Unknown => true,
            SuccessorName::InUnreadModule(_) => false,
        }
    }

    /// The reason why a successor may exist, although the files that were read show none.
    pub(crate) fn doubt(&self) -> Option<&ArcStr> {
        match self {
            SuccessorName::InUnreadModule(reason) => Some(reason),
            SuccessorName::Known(_) | SuccessorName::Unknown => None,
        }
    }
}
