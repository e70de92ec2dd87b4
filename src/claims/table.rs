//! A sorted table of entries that is small, cheap to clone and cheap to update.
//!
//! It consists of shards, and an update copies only the shards that change.

use crate::project::StackId;
use std::collections::BTreeMap;
use std::sync::Arc;

use rayon::prelude::*;

use super::RowRef;

/// The number of leading bits of a hash that choose the shard.
const SHARD_BITS: u32 = 12;

/// The relation of a row to an object.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum ClaimRole {
    /// Claims it until the next apply.
    ClaimsUntilApply,
    /// Claims it now. After the next apply, the same object has another id or realm.
    ChangesIdentity,
    /// Claims it from the next apply on.
    ClaimsAfterApply,
    /// Claims it now and after the next apply.
    Claims,
    /// A data source reads it.
    Reads,
    /// A data source reads it from the next apply on.
    ReadsAfterApply,
}

/// Indexed by the number of the role.
const ROLES: [ClaimRole; 6] = [
    ClaimRole::ClaimsUntilApply,
    ClaimRole::ChangesIdentity,
    ClaimRole::ClaimsAfterApply,
    ClaimRole::Claims,
    ClaimRole::Reads,
    ClaimRole::ReadsAfterApply,
];

/// The relation of one row to an object. Two objects can have the same hash.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(super) struct ClaimEntry {
    pub(super) hash: u64,
    stack: StackId,
    /// The role is in the last three bits, to save memory: there may be a million entries.
    row: u32,
}

impl ClaimEntry {
    pub(crate) fn new(hash: u64, at: RowRef, role: ClaimRole) -> Self {
        Self {
            hash,
            stack: at.stack,
            row: (at.row as u32) << 3 | role as u32,
        }
    }

    pub(super) fn row_ref(&self) -> RowRef {
        RowRef {
            stack: self.stack,
            row: (self.row >> 3) as usize,
        }
    }

    pub(super) fn role(&self) -> ClaimRole {
        ROLES[(self.row & 7) as usize]
    }
}

/// Sorted by hash, stack and row.
#[derive(Clone, Debug)]
pub(super) struct ClaimTable(Vec<Arc<[ClaimEntry]>>);

impl Default for ClaimTable {
    fn default() -> Self {
        Self(vec![Arc::default(); 1 << SHARD_BITS])
    }
}

fn shard_index(hash: u64) -> usize {
    (hash >> (64 - SHARD_BITS)) as usize
}

impl ClaimTable {
    pub(crate) fn new(mut all: Vec<ClaimEntry>) -> Self {
        all.par_sort_unstable();
        let mut shards = Self::default();
        for part in all.chunk_by(|a, b| shard_index(a.hash) == shard_index(b.hash)) {
            shards.0[shard_index(part[0].hash)] = part.into();
        }
        shards
    }

    pub(super) fn with_hash(&self, hash: u64) -> &[ClaimEntry] {
        self.in_hash_range(hash, hash)
    }

    /// All entries with hashes from `first` to `last`. Both must be in one shard.
    pub(super) fn in_hash_range(&self, first: u64, last: u64) -> &[ClaimEntry] {
        debug_assert_eq!(shard_index(first), shard_index(last));
        let all = &self.0[shard_index(first)];
        let from = all.partition_point(|entry| entry.hash < first);
        let to = all.partition_point(|entry| entry.hash <= last);
        &all[from..to]
    }

    /// The entries, grouped by hash.
    pub(super) fn by_hash(&self) -> impl Iterator<Item = &[ClaimEntry]> {
        let shards = self.0.iter();
        shards.flat_map(|shard| shard.chunk_by(|a, b| a.hash == b.hash))
    }

    /// Removes `old` and inserts `new`.
    pub(super) fn replace(&mut self, old: &[ClaimEntry], new: &[ClaimEntry]) {
        let mut changes: BTreeMap<usize, (Vec<ClaimEntry>, Vec<ClaimEntry>)> = BTreeMap::new();
        for entry in old {
            changes
                .entry(shard_index(entry.hash))
                .or_default()
                .0
                .push(*entry);
        }
        for entry in new {
            changes
                .entry(shard_index(entry.hash))
                .or_default()
                .1
                .push(*entry);
        }
        for (at, (mut old, mut new)) in changes {
            old.sort_unstable();
            new.sort_unstable();
            if old == new {
                continue;
            }
            let kept = self.0[at].iter().copied();
            new.extend(kept.filter(|entry| old.binary_search(entry).is_err()));
            new.sort_unstable();
            self.0[at] = new.into();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entry(hash: u64, row: usize) -> ClaimEntry {
        ClaimEntry::new(
            hash << 50,
            RowRef {
                stack: StackId::new("a"),
                row,
            },
            ClaimRole::ClaimsAfterApply,
        )
    }

    #[test]
    fn replaced_entries_leave_no_trace() {
        let all: Vec<_> = (0..500).map(|it| entry(it % 40, it as usize)).collect();
        let (old, kept) = all.split_at(200);
        let new: Vec<_> = (0..30)
            .map(|it| entry(it * 3, 1000 + it as usize))
            .collect();
        let mut shards = ClaimTable::new(all.clone());
        let before = shards.clone();
        shards.replace(old, &new);
        let expected = ClaimTable::new([kept, &new].concat());
        assert_eq!(shards.0, expected.0);
        assert_eq!(before.0, ClaimTable::new(all).0, "a clone is left alone");
        let same_hash = shards.with_hash(3 << 50);
        assert!(same_hash.iter().all(|entry| entry.hash == 3 << 50) && same_hash.contains(&new[1]));
        let all: Vec<_> = shards.by_hash().flatten().collect();
        assert_eq!(all.len(), 330);
    }

    #[test]
    fn an_entry_keeps_its_row_and_role() {
        for role in ROLES {
            let at = RowRef {
                stack: StackId::new("a"),
                row: 70_000_000,
            };
            let entry = ClaimEntry::new(1, at, role);
            assert_eq!((entry.row_ref(), entry.role()), (at, role));
        }
    }
}
