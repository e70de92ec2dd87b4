//! Tests for `ClaimTable`, a multimap from the hash of an object's ID to the resource instances
//! (rows) that manage or read it.

use gantrycd_claims::internals::{ClaimEntry, ClaimTable, SortedEntries};
use gantrycd_inputs::project::{RowId, StackId};

/// Builds an entry. `hash` is shifted into the leading bits, which select the table's shard, so
/// that small numbers spread over several shards.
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
fn replacing_entries_gives_the_same_table_as_building_it_afresh() {
    let all: Vec<_> = (0..500).map(|row| entry(row % 40, row)).collect();
    let (old, kept) = all.split_at(200);
    let new: Vec<_> = (0..30).map(|row| entry(row * 3, 1000 + row)).collect();
    let mut shards = table(&all);
    let before = shards.clone();
    shards.replace(&sorted(old), &sorted(&new));
    assert_eq!(shards.0, table(&[kept, &new].concat()).0);
    assert_eq!(before.0, table(&all).0, "a clone is left alone");
    let same_hash = shards.with_hash(3 << 50);
    assert!(same_hash.iter().all(|entry| entry.hash == 3 << 50) && same_hash.contains(&new[1]));
    assert_eq!(
        Vec::from_iter(shards.0).concat().len(),
        kept.len() + new.len()
    );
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
    let asked = sorted(&[entry(1, 0), entry(2, 2), entry(3, 5), entry(9, 6)]);
    assert_eq!(table.filter_shared(&asked), [entry(2, 2), entry(9, 6)]);
}
