//! Finds the rows that use an id. The table is small, cheap to clone and cheap to update.
//!
//! It consists of sorted shards, and an update copies only the shards that change.

use std::collections::BTreeMap;
use std::hash::BuildHasher;
use std::sync::Arc;

use rayon::prelude::*;
use rustc_hash::FxBuildHasher;

use crate::identity::Realm;
use crate::project::StackId;

/// The number of leading bits of a hash that choose the shard.
const SHARD_BITS: u32 = 12;

/// A row uses an id with this hash. Two ids can have the same hash.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct ClaimEntry {
    pub(super) hash: u32,
    /// The [`scope_hash`] of the object. The emulators of many developers have the same ids.
    pub(super) scope: u32,
    pub(super) stack: StackId,
    pub(super) row: u32,
}

pub(super) fn id_hash(id: &str) -> u32 {
    FxBuildHasher.hash_one(id) as u32
}

pub(super) fn scope_hash(realm: Option<&Realm>, resource_type: &str) -> u32 {
    FxBuildHasher.hash_one((realm, resource_type)) as u32
}

/// Sorted by hash, scope, stack and row.
#[derive(Clone, Debug)]
pub(super) struct ClaimTable(Arc<Vec<Arc<[ClaimEntry]>>>);

impl Default for ClaimTable {
    fn default() -> Self {
        Self(Arc::new(vec![Arc::default(); 1 << SHARD_BITS]))
    }
}

fn shard_index(hash: u32) -> usize {
    (hash >> (u32::BITS - SHARD_BITS)) as usize
}

/// Sorts entries, and splits them by their shard.
fn by_shard(entries: &mut [ClaimEntry]) -> impl Iterator<Item = (usize, &[ClaimEntry])> {
    entries.par_sort_unstable();
    let parts = entries.chunk_by(|a, b| shard_index(a.hash) == shard_index(b.hash));
    parts.map(|part| (shard_index(part[0].hash), part))
}

impl ClaimTable {
    pub(super) fn with_hash(&self, hash: u32) -> &[ClaimEntry] {
        let shard = &self.0[shard_index(hash)];
        let rest = &shard[shard.partition_point(|entry| entry.hash < hash)..];
        &rest[..rest.partition_point(|entry| entry.hash == hash)]
    }

    pub(super) fn in_scope(&self, hash: u32, scope: u32) -> &[ClaimEntry] {
        let (shard, wanted) = (&self.0[shard_index(hash)], (hash, scope));
        let rest = &shard[shard.partition_point(|it| (it.hash, it.scope) < wanted)..];
        &rest[..rest
            .iter()
            .take_while(|it| (it.hash, it.scope) == wanted)
            .count()]
    }

    /// Removes `old` and inserts `new`.
    pub(super) fn replace(&mut self, mut old: Vec<ClaimEntry>, mut new: Vec<ClaimEntry>) {
        let mut changes: BTreeMap<usize, (&[ClaimEntry], &[ClaimEntry])> = BTreeMap::new();
        for (shard, part) in by_shard(&mut old) {
            changes.entry(shard).or_default().0 = part;
        }
        for (shard, part) in by_shard(&mut new) {
            changes.entry(shard).or_default().1 = part;
        }
        for (shard, (old, new)) in changes.into_iter().filter(|(_, (old, new))| old != new) {
            let kept = self.0[shard]
                .iter()
                .filter(|entry| old.binary_search(entry).is_err());
            let mut entries: Vec<_> = kept.chain(new).copied().collect();
            entries.sort();
            entries.dedup();
            Arc::make_mut(&mut self.0)[shard] = entries.into();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entry(hash: u32, row: u32) -> ClaimEntry {
        ClaimEntry {
            hash: hash << 18,
            scope: 0,
            stack: StackId::new("a"),
            row,
        }
    }

    fn table(entries: &[ClaimEntry]) -> ClaimTable {
        let mut table = ClaimTable::default();
        table.replace(Vec::new(), entries.to_vec());
        table
    }

    #[test]
    fn replaced_entries_leave_no_trace() {
        let all: Vec<_> = (0..500).map(|row| entry(row % 40, row)).collect();
        let (old, kept) = all.split_at(200);
        let new: Vec<_> = (0..30).map(|row| entry(row * 3, 1000 + row)).collect();
        let mut shards = table(&all);
        let before = shards.clone();
        shards.replace(old.to_vec(), new.clone());
        assert_eq!(shards.0, table(&[kept, &new].concat()).0);
        assert_eq!(before.0, table(&all).0, "a clone is left alone");
        let same_hash = shards.with_hash(3 << 18);
        assert!(same_hash.iter().all(|entry| entry.hash == 3 << 18) && same_hash.contains(&new[1]));
        assert_eq!(shards.0.concat().len(), 330);
    }
}
