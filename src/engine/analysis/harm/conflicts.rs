//! Collects the conflicts over one shared object or state, and locates the affected consumers in
//! the source. A conflict describes how some stacks (the *causes*) affect others.
//!
//! For a deleted bucket, the result names the stacks that also manage it, read it or refer to its
//! ARN. The `ClaimIndex` doesn't store spans, so this module adds each consumer's location, such as
//! its `data` block.

use gantrycd_claims::{
    AffectedConsumer, AffectedConsumers, Conflict, ConflictSubject, IndexSubject, MissingOutput,
    SharedKey, find_new_read, ignored_losses, losing_rows, missing_outputs, reported_overlaps,
};

use super::outputs::add_failing_readers;
use super::separate_objects::may_be_separate;
use super::state_conflicts::find_state_conflicts;
use crate::harm::uses::find_harmed_users;
use crate::snapshot::Snapshot;

/// Finds all conflicts over an object, an overlap key or a state, both within the workspace and
/// with other repositories.
pub fn find_conflicts(snapshot: &Snapshot, key: &SharedKey) -> Vec<Conflict> {
    let indexes = || snapshot.claim_indexes();
    let mut conflicts = Vec::new();
    match key {
        SharedKey::Object(key) => {
            let duplicates = indexes().filter_map(|claims| claims.duplicates.get(key));
            conflicts.extend(duplicates.flat_map(|it| &it.conflicts).cloned());
            conflicts.extend(ignored_losses(&snapshot.claims, key, |rows| {
                may_be_separate(snapshot, key, rows)
            }));
        }
        SharedKey::LostIds(_) => {}
        SharedKey::Overlap(key) => {
            conflicts.extend(indexes().flat_map(|claims| reported_overlaps(claims, *key)));
        }
        SharedKey::State(address) => {
            conflicts.extend(indexes().flat_map(|claims| missing_outputs(claims, address)));
            conflicts.extend(find_state_conflicts(snapshot, address));
        }
    }
    for owner in losing_rows(&snapshot.claims, key) {
        conflicts.extend(find_harmed_users(snapshot, owner));
    }
    locate_consumers(snapshot, &mut conflicts);
    if let SharedKey::State(state) = key {
        add_failing_readers(snapshot, state, &mut conflicts);
    }
    conflicts
}

fn locate_consumers(snapshot: &Snapshot, conflicts: &mut [Conflict]) {
    let mut with_blocks = Vec::new();
    for conflict in conflicts {
        match &conflict.subject {
            // These consumers don't need locating here, because each has a finding of its own.
            ConflictSubject::Duplicate(_)
            | ConflictSubject::NoOwner
            | ConflictSubject::State
            | ConflictSubject::UnfitOutputs
            | ConflictSubject::SecondMatch
            | ConflictSubject::FormerObject
            | ConflictSubject::PassedValue
            | ConflictSubject::OutputValue(_)
            | ConflictSubject::ReplacedImport
            | ConflictSubject::MissingImport
            | ConflictSubject::Move { .. }
            | ConflictSubject::Order(_) => {}
            ConflictSubject::Overlap(_)
            | ConflictSubject::IgnoredObject(_)
            | ConflictSubject::ReadObject(_)
            | ConflictSubject::UsedObject
            | ConflictSubject::SearchedObjects => with_blocks.push(&mut conflict.consumers),
            ConflictSubject::Output(output) => {
                let state = IndexSubject::state(&output.state);
                if let Some(row) = state.and_then(|it| snapshot.use_elsewhere(output.owner, &it)) {
                    conflict.causes = [row.into()].into();
                }
                for consumer in conflict.consumers.to_mut() {
                    locate_read(snapshot, output, consumer);
                }
            }
        }
    }
    AffectedConsumers::update_all(with_blocks.into_iter(), |consumer| {
        if consumer.location.is_none() {
            consumer.location = match find_new_read(&snapshot.claims, consumer) {
                Some(read) => snapshot.read_location(consumer.party.stack, read),
                None => snapshot.target_location(consumer.party),
            };
        }
    });
}

/// Sets the consumer's location to where it reads the output, preferring a read that requires it. A
/// consumer in another repository is pointed to its record in the organization index instead.
fn locate_read(snapshot: &Snapshot, output: &MissingOutput, consumer: &mut AffectedConsumer) {
    if let Some(reader) = snapshot.stacks.try_plan(consumer.party.stack) {
        let reads = reader.reads_of_output(&output.state, &output.name);
        let reads = reads.filter(|read| read.is_required || read.uncertainty.is_some());
        let read = reads.min_by_key(|read| !read.is_required);
        let location = read.map(|read| &read.location).or_else(|| {
            let mut reads = reader.possible_reads.iter();
            Some(
                &reads
                    .find(|(read, _)| read.may_read(&output.state, &output.name))?
                    .1,
            )
        });
        consumer.location = location.map(|location| snapshot.written_location(location.clone()));
    } else if let Some(subject) = IndexSubject::output(&output.state, &output.name)
        && let Some(row) = snapshot.use_elsewhere(consumer.party.stack, &subject)
    {
        consumer.party = row.into();
    }
}
