//! Matches removed objects with *new reads*: lookups that appear in the configuration but have no
//! result in any state.
//!
//! ```hcl
//! # storage: this block is deleted.
//! resource "aws_s3_bucket" "logs" { bucket = "acme-logs" }
//!
//! # app: this block is new, so its result isn't in any state.
//! data "aws_s3_bucket" "logs" { bucket = "acme-logs" }
//! ```
//!
//! The plan for `app` fails once `storage` is applied. Edited data sources and `ephemeral` blocks
//! are new reads too. With no recorded identity to compare, they are indexed by the ID that their
//! arguments ask for.

use std::collections::BTreeSet;

use gantrycd_inputs::project::StackId;
use gantrycd_plan::{LookupName, NewRead};

use crate::index::ClaimIndex;
use crate::index::facts::{ObjectReader, StackFacts};
use crate::index::keys::{KeyKind, hash_read_id};
use crate::index::object_uses::ObjectUser;
use crate::model::{AffectedConsumer, ObjectKey, SharedKey};
use crate::reads::readers::Reader;

/// Returns the removed objects that new reads in `stacks` ask for.
pub(crate) fn objects_of_new_reads(
    claims: &ClaimIndex,
    stacks: &BTreeSet<StackId>,
) -> Vec<SharedKey> {
    // Return early if possible: few stacks have new reads, but there can be thousands of removed
    // objects.
    let mut known = stacks.iter().filter(|stack| claims.has_stack(**stack));
    if known.all(|stack| claims.facts(*stack).new_reads.is_empty()) {
        return Vec::new();
    }
    let objects = claims
        .removed_objects
        .iter()
        .filter(|key| new_reads_of(claims, key).any(|(stack, _)| stacks.contains(&stack.id)));
    objects.cloned().map(SharedKey::Object).collect()
}

/// Returns the new reads of an object, except for data sources in `rows` that already look it up by
/// name.
pub(crate) fn new_readers<'a>(
    claims: &'a ClaimIndex,
    key: &ObjectKey,
    rows: &[ObjectUser<&ObjectReader>],
) -> Vec<Reader<'a>> {
    let with_rows: BTreeSet<_> = rows
        .iter()
        .filter(|it| it.role.name.is_some())
        .map(|it| (it.stack.id, &it.object.address))
        .collect();
    let reads = new_reads_of(claims, key)
        .filter(|(stack, read)| !with_rows.contains(&(stack.id, &read.address)));
    let readers = reads.map(|(stack, read)| Reader {
        party: stack.id.into(),
        is_new: true,
        new_read: Some(read),
        name: Some(LookupName {
            uncertainty: read.uncertainty.clone(),
            ..LookupName::certain(read.name.clone())
        }),
    });
    readers.collect()
}

/// Finds the read that a consumer stands for, if it originated from [`new_readers`].
pub fn find_new_read<'a>(
    claims: &'a ClaimIndex,
    consumer: &AffectedConsumer,
) -> Option<&'a NewRead> {
    let (None, Some(part), true) = (
        consumer.party.row,
        &consumer.part,
        claims.has_stack(consumer.party.stack),
    ) else {
        return None;
    };
    claims
        .facts(consumer.party.stack)
        .new_reads
        .iter()
        .find(|read| part.contains(read.address.name.as_str()) && read.to_string() == part.as_str())
}

pub fn new_reads_of<'a>(
    claims: &'a ClaimIndex,
    key: &ObjectKey,
) -> impl Iterator<Item = (&'a StackFacts, &'a NewRead)> {
    let entries =
        claims.keys[KeyKind::NewRead].with_hash(hash_read_id(&key.resource_type, &key.id));
    let reads = entries.iter().map(|entry| {
        let stack = claims.facts(entry.stack);
        (stack, &stack.new_reads[entry.row.index()])
    });
    reads.filter(|(stack, read)| {
        read.asks_for(&key.resource_type, &key.id) && stack.has_realm(key.realm.as_ref())
    })
}
