//! Finds the rows that use an id, such as all resource instances with the ARN of one bucket.
//!
//! The table is small, cheap to clone and cheap to update. It consists of sorted shards, and an
//! update copies only the shards that change.

use std::hash::BuildHasher;
use std::sync::{Arc, LazyLock};

use gantrycd_identity::{IdHash, Realm};
use gantrycd_inputs::project::{RowId, StackId};
use imbl::Vector;
use rayon::prelude::*;
use rustc_hash::FxBuildHasher;

/// The number of leading bits of a hash that choose the shard.
const SHARD_BITS: u32 = 12;
/// Fewer shards are not worth another thread.
const SHARDS_PER_TASK: usize = 256;

/// One row's use of an object or a key. Different objects or keys can have the same hash.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct ClaimEntry {
    pub hash: u64,
    /// Sorts managers before readers, so that a search for managers skips the readers.
    pub is_reader: bool,
    pub stack: StackId,
    pub row: RowId,
}

impl ClaimEntry {
    pub(crate) fn for_id(stack: StackId, row: RowId, id: IdHash, is_reader: bool) -> Self {
        Self {
            hash: id.into(),
            is_reader,
            stack,
            row,
        }
    }
}

/// The upper 32 bits hash the id. The lower 32 bits hash the realm and the type, because emulators
/// repeat ids across realms.
pub(crate) fn object_hash(id: &str, realm: Option<&Realm>, resource_type: &str) -> u64 {
    FxBuildHasher.hash_one(id) << 32 | FxBuildHasher.hash_one((realm, resource_type)) >> 32
}

/// Entries in the order of a table, each once.
pub struct SortedEntries(Vec<ClaimEntry>);

impl SortedEntries {
    pub fn new(mut entries: Vec<ClaimEntry>) -> Self {
        entries.par_sort_unstable();
        entries.dedup();
        Self(entries)
    }

    fn by_shard(&self) -> impl Iterator<Item = (usize, &[ClaimEntry])> {
        let parts = self
            .0
            .chunk_by(|a, b| shard_index(a.hash) == shard_index(b.hash));
        parts.map(|part| (shard_index(part[0].hash), part))
    }
}

/// The entries of all stacks, sorted by hash, role, stack and row.
#[derive(Clone, Debug)]
pub struct ClaimTable(pub Vector<Arc<[ClaimEntry]>>);

impl Default for ClaimTable {
    fn default() -> Self {
        // Thousands of empty shards take longer than the analysis of a small workspace.
        static EMPTY: LazyLock<ClaimTable> =
            LazyLock::new(|| ClaimTable(vec![Arc::default(); 1 << SHARD_BITS].into()));
        EMPTY.clone()
    }
}

fn shard_index(hash: u64) -> usize {
    (hash >> (u64::BITS - SHARD_BITS)) as usize
}

impl ClaimTable {
    pub fn with_hash(&self, hash: u64) -> &[ClaimEntry] {
        self.in_range(hash, hash)
    }

    /// Whether a stack has an entry.
    pub(crate) fn has(&self, hash: u64, is_reader: bool, stack: StackId) -> bool {
        !self.of_stack(hash, is_reader, stack).is_empty()
    }

    pub(crate) fn of_stack(&self, hash: u64, is_reader: bool, stack: StackId) -> &[ClaimEntry] {
        let all = self.with_hash(hash);
        let wanted = (is_reader, stack);
        let rest = &all[all.partition_point(|it| (it.is_reader, it.stack) < wanted)..];
        &rest[..rest.partition_point(|it| (it.is_reader, it.stack) == wanted)]
    }

    /// The entries that may have this id, in any realm and of any type.
    pub(crate) fn with_id(&self, id: &str) -> &[ClaimEntry] {
        let hash = object_hash(id, None, "");
        let lower_half = u64::from(u32::MAX);
        self.in_range(hash & !lower_half, hash | lower_half)
    }

    /// The entries with a hash from `first` to `last`. Both hashes must be in one shard.
    fn in_range(&self, first: u64, last: u64) -> &[ClaimEntry] {
        let shard = &self.0[shard_index(first)];
        let rest = &shard[shard.partition_point(|entry| entry.hash < first)..];
        &rest[..rest.partition_point(|entry| entry.hash <= last)]
    }

    /// Selects the entries whose hash occurs several times in the table. These are few.
    pub fn filter_shared(&self, entries: &SortedEntries) -> Vec<ClaimEntry> {
        let mut shared = Vec::new();
        for (shard, wanted) in entries.by_shard() {
            let groups = self.0[shard].chunk_by(|a, b| a.hash == b.hash);
            for group in groups.filter(|group| group.len() > 1) {
                let hash = group[0].hash;
                let rest = &wanted[wanted.partition_point(|entry| entry.hash < hash)..];
                shared.extend(rest.iter().take_while(|entry| entry.hash == hash));
            }
        }
        shared
    }

    /// Removes `old` and inserts `new`.
    pub fn replace(&mut self, old: &SortedEntries, new: &SortedEntries) {
        let mut changes: Vec<_> = old
            .by_shard()
            .map(|(shard, part)| (shard, (part, &[][..])))
            .collect();
        let old_count = changes.len();
        for (shard, part) in new.by_shard() {
            match changes[..old_count].binary_search_by_key(&shard, |(shard, _)| *shard) {
                Ok(position) => changes[position].1.1 = part,
                Err(_) => changes.push((shard, (&[], part))),
            }
        }
        changes.retain(|(_, (old, new))| old != new);
        let changes = changes.into_par_iter().with_min_len(SHARDS_PER_TASK);
        let shards = changes.map(|(shard, (old, new))| {
            if self.0[shard].is_empty() {
                return (shard, Arc::from(new));
            }
            let kept = self.0[shard]
                .iter()
                .filter(|entry| old.binary_search(entry).is_err());
            let mut entries: Vec<_> = kept.chain(new).copied().collect();
            entries.sort();
            entries.dedup();
            (shard, Arc::from(entries))
        });
        for (shard, entries) in shards.collect::<Vec<_>>() {
            self.0[shard] = entries;
        }
    }
}
