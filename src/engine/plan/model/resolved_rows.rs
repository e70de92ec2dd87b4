//! Stores a planned stack's [rows](gantrycd_identity::StateRow) in a compact *packed* form, and
//! unpacks them on demand to save memory.
//!
//! Few rows are ever needed again, because few interact with another stack. Nearly every stack has
//! some that do, though, so discarding whole stacks would mean planning most of them twice.
//! Instead, each stack is packed as soon as it is planned. A row's data is split across three
//! types:
//!
//! - `RecordedRows` holds its entry in the state. One offset and checksum per eight rows stay in
//!   memory, and the rest is read from the open cache file. Without a cache, the encoded bytes stay
//!   in memory.
//! - `ResolvedRows` holds its identity and change. The block and the change stay in memory, while
//!   the address and identity are recomputed from the state entry using the identity rules.
//! - `PackedUses` holds its objects in the stack's facts. The hash, row and role that the index
//!   joins on stay available, and the rest is decoded from bytes in memory.
//!
//! Once unpacked, a row stays in memory until its stack changes. Code that calls `unpack_all`
//! should therefore work on `Stack::temporary`, a copy that frees the rows when it is dropped. The
//! stacks affected by the last edit stay unpacked, as does a stack with a saved plan.
//! `check --stats` reports the number of unpacked rows as "resources kept".

use std::fmt;
use std::ops::Index;
use std::sync::Arc;

use gantrycd_base::lazy_list::LazyList;
use gantrycd_identity::IdentityRegistry;
use gantrycd_inputs::project::{ResourceId, RowId};
use gantrycd_inputs::state::{RecordedRow, RecordedRows};
use index_vec::{IndexSlice, IndexVec};

use super::change::{Change, ChangeEvidence, IdentityAfter};
use super::context::StackContext;
use super::row::ResolvedRow;
use super::row_extras::SparseExtras;

/// A stack's rows: first those in the state, in state order, and then those that the next apply
/// adds.
///
/// Indexing unpacks just the requested row.
#[derive(Clone)]
pub struct ResolvedRows {
    count: usize,
    unpacked: Arc<LazyList<ResolvedRow>>,
    /// The data to unpack rows from, or `None` if the rows were never packed.
    packed: Option<(Arc<PackedPlan>, RecordedRows)>,
}

/// The parts of the rows that can't be recomputed from the state.
struct PackedPlan {
    registry: Arc<IdentityRegistry>,
    recorded: Box<[PackedRow]>,
    /// The changes that `recorded` refers to. Most rows share one of just a few.
    changes: Box<[Change]>,
    new: Box<[ResolvedRow]>,
}

/// A row from the state, minus its address and identity.
struct PackedRow {
    resource_id: Option<ResourceId>,
    config_index: Option<u32>,
    /// An index into [`PackedPlan::changes`].
    change: u32,
    is_ignored: bool,
    extras: SparseExtras,
}

impl ResolvedRows {
    /// Counts the rows without unpacking any.
    pub fn len(&self) -> usize {
        self.count
    }

    pub fn is_empty(&self) -> bool {
        self.count == 0
    }

    /// Iterates over every `RowId` without unpacking any rows.
    pub fn indices(&self) -> impl DoubleEndedIterator<Item = RowId> + Clone + use<> {
        (0..self.count).map(RowId::new)
    }

    pub fn get(&self, row: RowId) -> Option<&ResolvedRow> {
        (row.index() < self.count).then(|| &self[row])
    }

    /// Unpacks and returns all rows. They then stay in memory, so prefer calling this on a
    /// [temporary copy](super::Stack::temporary) of the stack.
    #[inline]
    pub fn unpack_all(&self) -> &IndexSlice<RowId, [ResolvedRow]> {
        IndexSlice::new(self.unpacked.all(|| {
            let (packed, records) = self.packed_form();
            packed.unpack_all(records.unpack_all().iter())
        }))
    }

    /// Returns the block that declares a row, without unpacking anything from the state.
    pub fn resource_id(&self, row: RowId) -> Option<ResourceId> {
        match self.packed_row(row) {
            Some((_, recorded)) => recorded.resource_id,
            None => self[row].resource_id,
        }
    }

    /// Returns the index of a row's evaluated tags in its stack, without unpacking anything from
    /// the state.
    pub(super) fn config_index(&self, row: RowId) -> Option<u32> {
        match self.packed_row(row) {
            Some((_, recorded)) => recorded.config_index,
            None => self[row].config_index,
        }
    }

    /// Returns the change that the next apply makes to a row, without unpacking anything from the
    /// state.
    pub fn change(&self, row: RowId) -> &Change {
        match self.packed_row(row) {
            Some((packed, recorded)) => &packed.changes[recorded.change as usize],
            None => &self[row].change,
        }
    }

    fn packed_row(&self, row: RowId) -> Option<(&PackedPlan, &PackedRow)> {
        let (packed, _) = self.packed.as_ref()?;
        Some((packed, packed.recorded.get(row.index())?))
    }

    /// Returns a packed copy, which recovers addresses and identities from `records` on demand.
    pub(super) fn packed(
        &self,
        stack: &StackContext,
        records: &RecordedRows,
        registry: &Arc<IdentityRegistry>,
    ) -> Self {
        let packed = match &self.packed {
            Some((packed, _)) => packed.clone(),
            None => PackedPlan::new(self, stack, registry).into(),
        };
        Self {
            count: self.count,
            unpacked: Arc::default(),
            packed: Some((packed, records.clone())),
        }
    }

    /// Returns a copy whose newly unpacked rows are freed when it is dropped.
    pub(super) fn temporary(&self, records: &RecordedRows) -> Self {
        let packed = self.packed.as_ref();
        Self {
            count: self.count,
            unpacked: if self.unpacked.has_all() {
                self.unpacked.clone()
            } else {
                Arc::default()
            },
            packed: packed.map(|(packed, _)| (packed.clone(), records.clone())),
        }
    }

    pub(crate) fn is_packed(&self) -> bool {
        self.packed.is_some()
    }

    pub(super) fn unpacked_count(&self) -> usize {
        self.unpacked.unpacked_count()
    }

    fn packed_form(&self) -> &(Arc<PackedPlan>, RecordedRows) {
        let packed = self.packed.as_ref();
        packed.expect("a list that was never packed is in memory")
    }
}

impl PackedPlan {
    fn new(rows: &ResolvedRows, stack: &StackContext, registry: &Arc<IdentityRegistry>) -> Self {
        let (recorded, new) = rows.unpack_all().raw.split_at(stack.record_count());
        let mut changes = ChangeList::default();
        let pack = |(row, record): (&ResolvedRow, &RecordedRow)| PackedRow {
            resource_id: row.resource_id,
            config_index: row.config_index,
            change: changes.add(&row.change),
            is_ignored: match stack.tree {
                Some(_) => stack.is_ignored(row.resource_id),
                None => record.is_ignored_by_comment(),
            },
            extras: row.extras.clone(),
        };
        let packed = Self {
            registry: registry.clone(),
            recorded: recorded.iter().zip(stack.records()).map(pack).collect(),
            changes: changes.all.into(),
            new: new.into(),
        };
        debug_assert!(
            (packed
                .unpack_all(stack.records())
                .iter()
                .zip(rows.unpack_all()))
            .all(|(unpacked, row)| {
                (&unpacked.address, &unpacked.claim, &unpacked.lookup)
                    == (&row.address, &row.claim, &row.lookup)
            })
        );
        packed
    }

    fn unpack(&self, row: &PackedRow, record: &RecordedRow) -> ResolvedRow {
        ResolvedRow {
            change: self.changes[row.change as usize].clone(),
            config_index: row.config_index,
            extras: row.extras.clone(),
            ..ResolvedRow::recorded(&self.registry, record, row.resource_id, row.is_ignored)
        }
    }

    fn unpack_all(&self, records: std::slice::Iter<RecordedRow>) -> Vec<ResolvedRow> {
        let recorded = self.recorded.iter().zip(records);
        let recorded = recorded.map(|(row, record)| self.unpack(row, record));
        recorded.chain(self.new.iter().cloned()).collect()
    }
}

#[derive(Default)]
struct ChangeList {
    all: Vec<Change>,
    /// The indices of the changes that consist of just an action and a reason. There are few
    /// distinct ones, so a linear search is enough.
    plain: Vec<u32>,
}

impl ChangeList {
    /// Returns the index of `change`, reusing an equal entry in `plain` or else appending it.
    fn add(&mut self, change: &Change) -> u32 {
        let is_equal = |position: &u32| self.all[*position as usize] == *change;
        if let Some(position) = self.plain.iter().copied().find(is_equal) {
            return position;
        }
        let position = self.all.len() as u32;
        self.all.push(change.clone());
        if change.identity_after == IdentityAfter::Unchanged
            && matches!(change.evidence, ChangeEvidence::Prediction(_))
        {
            self.plain.push(position);
        }
        position
    }
}

impl From<IndexVec<RowId, ResolvedRow>> for ResolvedRows {
    fn from(rows: IndexVec<RowId, ResolvedRow>) -> Self {
        Self {
            count: rows.len(),
            unpacked: Arc::new(rows.raw.into()),
            packed: None,
        }
    }
}

impl Index<RowId> for ResolvedRows {
    type Output = ResolvedRow;

    #[inline]
    fn index(&self, row: RowId) -> &ResolvedRow {
        self.unpacked.get(row.index(), || {
            let (packed, records) = self.packed_form();
            match records.get(row.index()) {
                Some(record) => packed.unpack(&packed.recorded[row.index()], record),
                None => packed.new[row.index() - records.len()].clone(),
            }
        })
    }
}

impl Index<usize> for ResolvedRows {
    type Output = ResolvedRow;

    fn index(&self, position: usize) -> &ResolvedRow {
        &self[RowId::new(position)]
    }
}

impl fmt::Debug for ResolvedRows {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.unpack_all().fmt(f)
    }
}
