//! A multimap from hashes to [rows](gantrycd_identity::StateRow). The cross-stack index uses it to
//! find, for example, every resource and data source with a given bucket ARN.
//!
//! Each snapshot has its own copy, so the table must be compact and cheap to clone and update. It
//! is split into sorted, reference-counted shards, and an update only copies the shards it changes.

use std::hash::BuildHasher;
use std::sync::{Arc, LazyLock};

use gantrycd_identity::Realm;
use gantrycd_inputs::project::{RowId, StackId};
use imbl::Vector;
use rayon::prelude::*;
use rustc_hash::FxBuildHasher;

/// The number of leading hash bits that select the shard.
const SHARD_BITS: u32 = 12;
/// The minimum number of shards per parallel task. Smaller batches aren't worth another thread.
const SHARDS_PER_TASK: usize = 256;

/// Records that a resource instance uses the object, ID or key with a given hash. Hashes can
/// collide.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct ClaimEntry {
    pub hash: u64,
    /// Comes before `stack` so that managers sort before readers, and can be found without scanning
    /// them.
    pub is_reader: bool,
    pub stack: StackId,
    pub row: RowId,
}

/// Hashes an object's identity. The upper 32 bits cover the ID, so that the table can be searched
/// by ID alone. The lower 32 bits cover the realm and type, because emulators reuse the same IDs
/// across realms.
pub(crate) fn object_hash(id: &str, realm: Option<&Realm>, resource_type: &str) -> u64 {
    FxBuildHasher.hash_one(id) << 32 | FxBuildHasher.hash_one((realm, resource_type)) >> 32
}

/// Entries that are deduplicated and sorted in table order.
pub struct SortedEntries(Vec<ClaimEntry>);

impl SortedEntries {
    pub fn new(mut entries: Vec<ClaimEntry>) -> Self {
        entries.par_sort_unstable();
        entries.dedup();
        Self(entries)
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &ClaimEntry> {
        self.0.iter()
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
        // Share one empty table, since building thousands of shards takes longer than analyzing a
        // small workspace.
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

    /// Returns the entries that provide a key, without scanning those that use it.
    pub(crate) fn providers(&self, hash: u64) -> &[ClaimEntry] {
        let all = self.with_hash(hash);
        &all[..all.partition_point(|it| !it.is_reader)]
    }

    pub(crate) fn users(&self, hash: u64) -> &[ClaimEntry] {
        let all = self.with_hash(hash);
        &all[all.partition_point(|it| !it.is_reader)..]
    }

    /// Whether `stack` has an entry with this hash and role.
    pub(crate) fn has(&self, hash: u64, is_reader: bool, stack: StackId) -> bool {
        !self.of_stack(hash, is_reader, stack).is_empty()
    }

    pub(crate) fn of_stack(&self, hash: u64, is_reader: bool, stack: StackId) -> &[ClaimEntry] {
        let all = self.with_hash(hash);
        let wanted = (is_reader, stack);
        let rest = &all[all.partition_point(|it| (it.is_reader, it.stack) < wanted)..];
        &rest[..rest.partition_point(|it| (it.is_reader, it.stack) == wanted)]
    }

    /// Returns the entries that may have this ID, regardless of realm and type.
    pub(crate) fn with_id(&self, id: &str) -> &[ClaimEntry] {
        let hash = object_hash(id, None, "");
        let lower_half = u64::from(u32::MAX);
        self.in_range(hash & !lower_half, hash | lower_half)
    }

    /// Returns the entries with a hash in `first..=last`. Both bounds must fall in the same shard.
    fn in_range(&self, first: u64, last: u64) -> &[ClaimEntry] {
        let shard = &self.0[shard_index(first)];
        let rest = &shard[shard.partition_point(|entry| entry.hash < first)..];
        &rest[..rest.partition_point(|entry| entry.hash <= last)]
    }

    /// Returns those of `entries` whose hash occurs more than once in the table, which is usually
    /// only a few.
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
