//! New objects that a reader may find in place of a removed one.

use std::sync::Arc;

use arcstr::ArcStr;
use rustc_hash::{FxHashMap, FxHashSet};
use serde::{Deserialize, Serialize};

use crate::identity::Address;
use crate::identity::naming::{hash_name, id_has_name};

use super::{IdMention, Stack};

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
    /// It is unknown, but certainly new. For example, the provider generates it.
    New,
    Unknown,
}

/// Positions in [`Stack::successors`], by the last segment of their name.
pub(super) type SuccessorsByName = FxHashMap<IdMention, Vec<usize>>;

impl Stack {
    /// The addresses of the successors that have no row and whose name may match `id`.
    pub(crate) fn unplanned_successors(&self, id: &str) -> impl Iterator<Item = &Address> {
        let last_segment = |text: &str| IdMention::new(text.trim_end_matches('.'));
        let by_name = self.unplanned_successors.get_or_init(|| {
            let rows = self
                .rows
                .indices()
                .filter(|row| !self.rows[*row].has_only_keys());
            let rows: FxHashSet<_> = rows.map(|row| self.address(row)).collect();
            let mut by_name = SuccessorsByName::default();
            for (at, successor) in self.successors.iter().enumerate() {
                if let (Some(address), SuccessorName::Known(name)) =
                    (&successor.address, &successor.name)
                    && !rows.contains(address)
                {
                    by_name.entry(last_segment(name)).or_default().push(at);
                }
            }
            by_name
        });
        let candidates = by_name.get(&last_segment(id)).into_iter().flatten();
        candidates
            .map(move |at| &self.successors[*at])
            .filter(move |successor| successor.name.may_match(id))
            .filter_map(|successor| successor.address.as_ref())
    }
}

impl SuccessorName {
    /// Whether a reader that asks for this name or id may find the successor. Of a reader in another
    /// repository, only the hash of the name may be known.
    pub(crate) fn may_match(&self, wanted: &str) -> bool {
        match self {
            SuccessorName::Known(name) => id_has_name(wanted, name) || wanted == hash_name(name),
            SuccessorName::New => false,
            SuccessorName::Unknown => true,
        }
    }
}
