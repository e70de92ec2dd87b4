//! Tests for `ClaimTable`, a multimap from the hash of an object's ID to the resource instances
//! (rows) that manage or read it.

use gantrycd_claims::internals::{ClaimEntry, ClaimTable, SortedEntries};
use gantrycd_inputs::project::{RowId, StackId};

/// Builds an entry for the resource instance number `row`. `hash` is shifted into the leading bits,
/// which select the table's shard, so that small numbers spread over several shards.
fn entry(hash: u64, row: u64) -> ClaimEntry {
    ClaimEntry {
        hash: hash << 50,
        is_reader: false,
        stack: StackId::new("a"),
        row: RowId::new(row as usize),
    }
}

fn sorted(entries: &[ClaimEntry]) -> SortedEntries {
    SortedEntries::new(entries.to_vec())
}

fn table(entries: &[ClaimEntry]) -> ClaimTable {
    let mut table = ClaimTable::default();
    table.replace(&sorted(&[]), &sorted(entries));
    table
}

#[test]
fn claim_table_updated_in_place_equals_one_built_from_scratch() {
    // 500 entries share 40 hashes. The first 200 are replaced by 30 with the hashes 0, 3, 6, ….
    let all: Vec<_> = (0..500).map(|row| entry(row % 40, row)).collect();
    let (old, kept) = all.split_at(200);
    let new: Vec<_> = (0..30).map(|row| entry(row * 3, 1000 + row)).collect();
    let mut updated = table(&all);
    let earlier_clone = updated.clone();
    updated.replace(&sorted(old), &sorted(&new));

    // `.0` is the table's list of shards, which hold all its entries.
    assert_eq!(updated.0, table(&[kept, &new].concat()).0);
    assert_eq!(earlier_clone.0, table(&all).0, "a clone is left alone");

    // A new entry can be looked up by its hash.
    let added = new[1];
    let found = updated.with_hash(added.hash);
    assert!(found.iter().all(|entry| entry.hash == added.hash) && found.contains(&added));

    let entry_count = Vec::from_iter(updated.0).concat().len();
    assert_eq!(entry_count, kept.len() + new.len());
}

#[test]
fn filter_shared_keeps_only_entries_whose_hash_occurs_more_than_once() {
    let table = table(&[
        entry(1, 0),
        entry(2, 1),
        entry(2, 2),
        entry(9, 3),
        entry(9, 4),
    ]);
    // Only the hashes 2 and 9 occur twice in the table. A candidate needn't be in the table itself.
    let candidates = sorted(&[entry(1, 0), entry(2, 2), entry(3, 5), entry(9, 6)]);
    assert_eq!(table.filter_shared(&candidates), [entry(2, 2), entry(9, 6)]);
}
