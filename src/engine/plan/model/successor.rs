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
use crate::language::eval::TextPattern;

use super::doubt::Doubt;
use super::lookup_name::LookupName;
use super::row::ResolvedRow;

/// A new or renamed object that may take the place of one that the same apply removes.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct Successor {
    pub(crate) resource_type: ArcStr,
    /// `None` if the instances of its block are unknown.
    pub(crate) address: Option<Address>,
    pub(crate) name: SuccessorName,
    /// The reason why the object may get another name, or may not exist.
    pub(crate) doubt: Option<Doubt>,
}

/// One block can have several successors, one for each kind of evidence for its name.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) enum SuccessorName {
    Known(Arc<str>),
    /// An unknown name. A reader with the same [`LookupName::template`] asks for the same name.
    Template(ArcStr),
    /// The known parts of an unknown name.
    Pattern(TextPattern),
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
        let wanted = LookupName::certain(id);
        candidates
            .filter(move |successor| successor.name.may_match(&wanted))
            .filter_map(|successor| successor.address.as_ref())
    }
}

fn last_segment(name: &str) -> String {
    let mut segments = id_segments(name.trim_end_matches('.'));
    segments.next_back().unwrap_or(name).to_ascii_lowercase()
}

impl SuccessorName {
    /// A completely unknown name.
    pub(crate) fn any() -> Self {
        Self::Pattern(TextPattern::unknown())
    }

    /// Whether a reader may find the successor. For a reader in another repository, the hash of the
    /// name may be all that is known.
    pub(crate) fn may_match(&self, wanted: &LookupName) -> bool {
        match self {
            Self::Known(name) => id_has_name(&wanted.text, name) || wanted.text == hash_name(name),
            Self::Template(template) => wanted.template.as_ref() == Some(template),
            Self::Pattern(pattern) => may_be_named(&wanted.text, pattern),
        }
    }
}

/// [`id_has_name`] for a partly known name.
pub(crate) fn may_be_named(id: &str, name: &TextPattern) -> bool {
    let (id, mut name) = (id.trim_end_matches('.').to_ascii_lowercase(), name.clone());
    name.make_lowercase();
    let separators = id.match_indices([':', '/']);
    let starts = separators.flat_map(|(position, _)| [position, position + 1]);
    let mut endings = starts.chain([0]).map(|start| &id[start..]);
    endings.any(|ending| name.may_match(ending) || name.may_match(&format!("{ending}.")))
}
