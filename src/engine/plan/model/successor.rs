//! New objects that a reader may find in place of a removed one.

use std::collections::BTreeSet;
use std::sync::{Arc, OnceLock};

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

/// The successors of one stack.
#[derive(Clone, Default, Debug, Serialize, Deserialize)]
pub(crate) struct Successors {
    all: Box<[Successor]>,
    /// Their positions, by the last segment of a known name and by its hash. `None` has all others.
    #[serde(skip)]
    by_name: OnceLock<FxHashMap<Option<String>, Vec<usize>>>,
}

impl Successors {
    pub(crate) fn new(all: Vec<Successor>) -> Self {
        Self {
            all: all.into(),
            by_name: OnceLock::new(),
        }
    }

    /// Those that a reader may find, in their order.
    pub(crate) fn find(&self, wanted: &LookupName) -> Vec<&Successor> {
        let by_name = self.by_name.get_or_init(|| self.group_by_name());
        let groups = [None, Some(last_segment(&wanted.text))].map(|key| by_name.get(&key));
        let positions = BTreeSet::from_iter(groups.into_iter().flatten().flatten());
        let candidates = positions.into_iter().map(|at| &self.all[*at]);
        candidates.filter(|it| it.name.may_match(wanted)).collect()
    }

    fn group_by_name(&self) -> FxHashMap<Option<String>, Vec<usize>> {
        let mut groups: FxHashMap<_, Vec<_>> = FxHashMap::default();
        for (position, successor) in self.all.iter().enumerate() {
            let mut add = |key| groups.entry(key).or_default().push(position);
            if let SuccessorName::Known(name) = &successor.name {
                add(Some(last_segment(name)));
                add(Some(hash_name(name)));
            } else {
                add(None);
            }
        }
        groups
    }

    /// Those with a known name and no row.
    pub(super) fn without_rows(&self, rows: &IndexSlice<RowId, [ResolvedRow]>) -> Self {
        let rows = rows.iter().filter(|row| !row.has_only_keys());
        let rows: FxHashSet<_> = rows.map(|row| &row.address).collect();
        let unplanned = self.all.iter().filter(|successor| {
            matches!(successor.name, SuccessorName::Known(_))
                && successor
                    .address
                    .as_ref()
                    .is_some_and(|it| !rows.contains(it))
        });
        Self::new(unplanned.cloned().collect())
    }
}

impl PartialEq for Successors {
    fn eq(&self, other: &Self) -> bool {
        self.all == other.all
    }
}

impl Eq for Successors {}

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
