//! Finds the consumers of a deleted output whose plans aren't known to fail.
//!
//! ```hcl
//! # keys: the change deletes this output.
//! output "key_arn" { value = aws_kms_key.main.arn }
//!
//! # app
//! resource "aws_sqs_queue" "jobs" {
//!   kms_master_key_id = try(data.terraform_remote_state.keys.outputs.key_arn, null)
//! }
//! ```
//!
//! The plan of `app` succeeds, but the queue silently loses its key. We also include consumers that
//! only possibly read the edited stack's state, for example when the backend's `key` matches but
//! its `bucket` is unknown.

use std::collections::BTreeSet;

use gantrycd_claims::{AffectedConsumer, SharedKey, WeakUse, output_readers};
use gantrycd_inputs::project::{StackId, StateAddress};
use gantrycd_plan::LazyStack;

use super::OlderSnapshot;
use crate::harm::conflicts::find_conflicts;
use crate::revision::former_objects::FormerAddress;
use crate::revision::stack_edit::{ConsumersByAddress, to_affected_consumer, weaken};
use crate::snapshot::Snapshot;

pub(super) fn find_former_outputs(
    older: &OlderSnapshot,
    reviewed: &Snapshot,
    owner: StackId,
) -> ConsumersByAddress {
    let facts = reviewed.claims.facts(owner);
    let old = &older
        .snapshot
        .claims
        .facts(older.revision.edited[&owner].id)
        .outputs;
    let deleted: BTreeSet<_> = old
        .planned()
        .filter(|name| facts.outputs.will_lack(name))
        .collect();
    let mut found = ConsumersByAddress::new();
    if deleted.is_empty() {
        return found;
    }
    // Skip consumers whose plans fail, since they already have a finding.
    let keys = facts.state.addresses().cloned().map(SharedKey::State);
    let conflicts = keys.flat_map(|key| find_conflicts(reviewed, &key));
    let failing = conflicts.filter(|it| it.output_name().is_some());
    let skipped: BTreeSet<_> = failing
        .flat_map(|it| it.consumer_stacks())
        .chain([owner])
        .collect();
    let mut readers = list_possible_readers(reviewed, owner, &deleted);
    readers.retain(|(_, consumer)| !skipped.contains(&consumer.party.stack));
    for state in facts.state.addresses() {
        for (name, stacks) in output_readers(&reviewed.claims, state) {
            if deleted.contains(name) {
                let stacks = stacks.difference(&skipped);
                readers.extend(stacks.map(|it| (name, with_fallback(reviewed, *it, state, name))));
            }
        }
    }
    for (name, consumer) in readers {
        found
            .entry(FormerAddress::Output(name.into()))
            .or_default()
            .push(consumer);
    }
    found
}

fn with_fallback(
    snapshot: &Snapshot,
    reader: StackId,
    state: &StateAddress,
    name: &str,
) -> AffectedConsumer {
    let read = snapshot
        .stacks
        .plan(reader)
        .reads_of_output(state, name)
        .next();
    let location = read.map(|it| snapshot.written_location(it.location.clone()));
    weaken(
        to_affected_consumer(reader, name, location),
        WeakUse::Fallback,
    )
}

/// Lists the consumers that read a `deleted` output from a state that may belong to `owner`: the
/// key matches, but another part of either state address is unknown. A state that could also belong
/// to another stack is skipped.
fn list_possible_readers<'a>(
    snapshot: &'a Snapshot,
    owner: StackId,
    deleted: &BTreeSet<&str>,
) -> Vec<(&'a str, AffectedConsumer)> {
    let mut readers = Vec::new();
    let may_write = |stack: &LazyStack, state: &StateAddress| {
        stack
            .find_state_glob()
            .is_some_and(|own| own.has_same_key(state))
    };
    for reader in snapshot
        .stacks
        .iter_lazy()
        .filter(|it| may_name_output(it, deleted))
    {
        for read in reader.guessed_reads() {
            let mut others = snapshot.stacks.iter_lazy().filter(|it| it.id != owner);
            if deleted.contains(read.name.as_str())
                && snapshot.claims.states.owners(&read.state).is_empty()
                && may_write(snapshot.stacks.lazy(owner), &read.state)
                && !others.any(|other| may_write(other, &read.state))
            {
                let location = snapshot.written_location(read.location.clone());
                let consumer = to_affected_consumer(reader.id, read.name.clone(), Some(location));
                readers.push((read.name.as_str(), weaken(consumer, WeakUse::UnknownState)));
            }
        }
    }
    readers
}

/// Whether a stack reads another stack's state and contains one of `names` in its source text. This
/// cheap test avoids evaluating most stacks.
pub(super) fn may_name_output(stack: &LazyStack, names: &BTreeSet<&str>) -> bool {
    let modules = stack.tree.iter().flat_map(|tree| tree.distinct_modules());
    let mut texts = modules
        .flat_map(|it| &it.files)
        .map(|file| file.source().text());
    stack.evaluation_context().state_readers().next().is_some()
        && texts.any(|text| names.iter().any(|name| text.contains(name)))
}
