//! Tracks successors: new objects that a data source may find instead of an object that the same
//! apply removes.
//!
//! ```hcl
//! # queues: the resource is renamed from "old" without a `moved` block.
//! resource "aws_sqs_queue" "new" { name = "jobs" }
//!
//! # app
//! data "aws_sqs_queue" "jobs" { name = "jobs" }
//! ```
//!
//! The apply destroys the queue that `app` reads, but also creates one with the same name. The data
//! source still finds a queue afterwards, so the lookup doesn't break.

use std::collections::BTreeSet;
use std::sync::OnceLock;

use arcstr::ArcStr;
use gantrycd_identity::naming::{hash_name, id_has_name, id_segments};
use gantrycd_identity::{Address, IdHash};
use gantrycd_inputs::project::RowId;
use gantrycd_language::eval::PartialText;
use index_vec::IndexSlice;
use rustc_hash::{FxHashMap, FxHashSet};
use serde::{Deserialize, Serialize};

use super::lookup_name::LookupName;
use super::place::Place;
use super::row::ResolvedRow;
use super::uncertainty::Uncertainty;

/// A new or renamed object that may take the place of one that the same apply removes.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Successor {
    pub resource_type: ArcStr,
    /// The new resource's address, or `None` if its block's instances are unknown.
    pub address: Option<Address>,
    /// A name with holes for inputs only matches a lookup with the same holes, whereas anonymous holes
    /// match anything. One block can produce several successors, one for each kind of evidence.
    pub(crate) name: PartialText,
    pub place: Place,
    /// The hashed name of the parent object within which the successor's name is unique.
    pub parent: Option<IdHash>,
    /// Why the object may end up with a different name, or may not be created at all.
    pub uncertainty: Option<Uncertainty>,
}

/// Returns the resource types of the identified objects that the next apply removes. Only these
/// types need successors.
pub(crate) fn removed_types(rows: &IndexSlice<RowId, [ResolvedRow]>) -> BTreeSet<&str> {
    let removed = rows
        .iter()
        .filter(|row| row.change.action.removes_object() && row.recorded_claim().is_some());
    removed
        .map(|row| &*row.planned_address().resource_type)
        .collect()
}

/// A stack's successors, searchable by name.
#[derive(Clone, Default, Debug, Serialize, Deserialize)]
pub struct Successors {
    all: Box<[Successor]>,
    #[serde(skip)]
    by_name: OnceLock<SuccessorIndex>,
}

/// Maps names to indices into `Successors::all`.
#[derive(Clone, Default, Debug)]
struct SuccessorIndex {
    /// A known name is indexed by both its last segment and its hash, and a template by its text.
    by_name: FxHashMap<String, Vec<usize>>,
    /// A pattern is indexed by its rarest known part, which any matching ID must contain. That part
    /// may be empty.
    by_part: FxHashMap<String, Vec<usize>>,
    part_lengths: BTreeSet<usize>,
}

impl SuccessorIndex {
    fn new(all: &[Successor]) -> Self {
        let mut index = Self::default();
        let mut patterns = Vec::new();
        for (position, successor) in all.iter().enumerate() {
            let mut add = |key| index.by_name.entry(key).or_default().push(position);
            match successor.name.as_whole_text() {
                Some(name) => {
                    add(last_segment(name));
                    add(hash_name(name));
                }
                None if successor.name.only_needs_inputs() => add(String::from(&*successor.name)),
                None => {
                    let mut pattern = successor.name.clone();
                    pattern.make_lowercase();
                    patterns.push((position, pattern));
                }
            }
        }
        let mut counts = FxHashMap::<&str, usize>::default();
        for part in patterns.iter().flat_map(|(_, pattern)| pattern.texts()) {
            *counts.entry(part).or_default() += 1;
        }
        for (position, pattern) in &patterns {
            let part = pattern
                .texts()
                .min_by_key(|part| counts[part])
                .unwrap_or_default();
            index
                .by_part
                .entry(part.to_owned())
                .or_default()
                .push(*position);
            index.part_lengths.insert(part.len());
        }
        index
    }

    /// Returns the indices of all successors that may match `wanted`. The result can include false
    /// positives.
    fn find(&self, wanted: &LookupName) -> BTreeSet<usize> {
        let segment = last_segment(&wanted.text);
        let names = [&*segment].into_iter().chain(wanted.template.as_deref());
        let mut lists: Vec<_> = names.filter_map(|name| self.by_name.get(name)).collect();
        // A pattern may include the trailing dot of a host name.
        let id = wanted.text.to_ascii_lowercase() + ".";
        if id.is_ascii() {
            for &length in self.part_lengths.range(..=id.len()) {
                let parts = (0..=id.len() - length).map(|start| &id[start..start + length]);
                lists.extend(
                    parts
                        .into_iter()
                        .collect::<BTreeSet<_>>()
                        .into_iter()
                        .filter_map(|it| self.by_part.get(it)),
                );
            }
        } else {
            lists.extend(self.by_part.values());
        }
        lists.into_iter().flatten().copied().collect()
    }
}

impl Successors {
    pub(crate) fn new(all: Vec<Successor>) -> Self {
        Self {
            all: all.into(),
            by_name: OnceLock::new(),
        }
    }

    /// Returns the successors that a lookup of `wanted` may find, in their original order.
    pub fn find(&self, wanted: &LookupName) -> Vec<&Successor> {
        let index = self.by_name.get_or_init(|| SuccessorIndex::new(&self.all));
        let candidates = index.find(wanted).into_iter().map(|at| &self.all[at]);
        candidates.filter(|it| it.may_match(wanted)).collect()
    }

    /// Returns the successors with a known name and address but no row. Rows that exist only to
    /// hold overlap keys or an ignored identity are disregarded.
    pub(super) fn without_rows(&self, rows: &IndexSlice<RowId, [ResolvedRow]>) -> Self {
        let rows = rows.iter().filter(|row| !row.has_only_keys());
        let rows: FxHashSet<_> = rows.map(|row| &row.address).collect();
        let unplanned = self.all.iter().filter(|successor| {
            successor.name.as_whole_text().is_some()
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
    id_segments(name.trim_end_matches('.'))
        .next_back()
        .unwrap_or(name)
        .to_ascii_lowercase()
}

impl Successor {
    /// Whether a lookup of `wanted` may find the successor. For a consumer in another repository,
    /// we may only know a hash of the name.
    pub(crate) fn may_match(&self, wanted: &LookupName) -> bool {
        match self.name.as_whole_text() {
            Some(name) => id_has_name(&wanted.text, name) || wanted.text == hash_name(name),
            None if self.name.only_needs_inputs() => wanted.template.as_ref() == Some(&self.name),
            None => may_be_named(&wanted.text, &self.name),
        }
    }
}

/// Whether `id` may end with a partly known name. Use [`id_has_name`] for a fully known one.
pub(crate) fn may_be_named(id: &str, name: &PartialText) -> bool {
    let id = id.trim_end_matches('.').to_ascii_lowercase();
    let mut name = name.clone();
    name.make_lowercase();
    let separators = id.match_indices([':', '/']);
    let starts = separators.flat_map(|(position, _)| [position, position + 1]);
    let mut endings = starts.chain([0]).map(|start| &id[start..]);
    endings.any(|ending| name.may_match(ending) || name.may_match(&format!("{ending}.")))
}
