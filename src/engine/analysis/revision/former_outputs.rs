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
//! The plan of `app` succeeds, but the queue silently loses its key. Two more kinds of consumer are
//! found here: those of a Terragrunt unit that wasn't fully read, and those that may read the
//! edited stack's state through a partly known address.

mod unresolved_reads;

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_claims::{AffectedConsumer, HarmUncertainty, SharedKey, WeakUse, output_readers};
use gantrycd_inputs::project::{StackId, StateAddress};
use gantrycd_inputs::terragrunt::UnreadOutputs;
use gantrycd_plan::LazyStack;

use super::OlderSnapshot;
use crate::harm::conflicts::find_conflicts;
use crate::revision::affected::{Affected, FormerAddress, ObjectChange, to_affected_consumer};
use crate::snapshot::Snapshot;
use unresolved_reads::list_possible_readers;

pub(super) fn add_former_outputs(older: &OlderSnapshot, reviewed: &Snapshot, found: &mut Affected) {
    let revision = &older.revision;
    let list_outputs = |old: &LazyStack| older.snapshot.claims.facts(old.id).outputs.planned();
    let mut deleted = BTreeMap::<_, BTreeSet<_>>::new();
    for (&owner, old) in &revision.edited {
        let outputs = &reviewed.claims.facts(owner).outputs;
        let names = list_outputs(old).filter(|name| outputs.will_lack(name));
        deleted.insert(
            owner,
            names
                .chain(list_deleted_from_unit(old, reviewed.stacks.lazy(owner)))
                .collect(),
        );
    }
    let abandoned = revision
        .deleted
        .values()
        .filter(|it| revision.relocated_stacks(it.id).is_empty());
    deleted.extend(abandoned.map(|old| (old.id, list_outputs(old).collect())));
    deleted.retain(|_, names| !names.is_empty());
    let mut possible = list_possible_readers(older, reviewed, &deleted);
    for (&owner, names) in &deleted {
        let mut readers = possible.remove(&owner).unwrap_or_default();
        let mut change = ObjectChange::StackDeleted;
        if revision.edited.contains_key(&owner) {
            change = ObjectChange::Leaving;
            add_known_readers(reviewed, owner, names, &mut readers);
        }
        for (name, consumer) in readers {
            found.add(owner, change, FormerAddress::Output(name.into()), consumer);
        }
    }
}

/// Adds the stacks that read a `deleted` output from the known state address of `owner`.
fn add_known_readers<'a>(
    reviewed: &'a Snapshot,
    owner: StackId,
    deleted: &BTreeSet<&str>,
    readers: &mut Vec<(&'a str, AffectedConsumer)>,
) {
    let facts = reviewed.claims.facts(owner);
    // Skip consumers whose plans fail, since they already have a finding.
    let keys = facts.state.addresses().cloned().map(SharedKey::State);
    let conflicts: Vec<_> = keys
        .flat_map(|key| find_conflicts(reviewed, &key))
        .collect();
    let may_come_from_hook = |name| {
        let source = facts.outputs.only_possible_source(name);
        matches!(source, Some(UnreadOutputs::Hook(_)))
    };
    let failing = conflicts.iter().filter(|it| {
        it.output_name()
            .is_some_and(|name| !may_come_from_hook(name))
    });
    let skipped: BTreeSet<_> = failing
        .flat_map(|it| it.consumer_stacks())
        .chain([owner])
        .collect();
    readers.retain(|(_, consumer)| !skipped.contains(&consumer.party.stack));
    for state in facts.state.addresses() {
        for (name, stacks) in output_readers(&reviewed.claims, state) {
            if deleted.contains(name) {
                let may_be_generated = !facts.outputs.will_lack(name);
                readers.extend(stacks.difference(&skipped).map(|it| {
                    (
                        name,
                        to_reader(reviewed, *it, (state, name), may_be_generated),
                    )
                }));
            }
        }
    }
}

/// Lists the outputs that the change deletes from the readable files of a Terragrunt unit that also
/// has an unread part, such as a hook.
///
/// Terraform rejects duplicate outputs, so the unread part didn't declare these in the base
/// revision. That says nothing about the present if the change makes a different part unreadable.
fn list_deleted_from_unit<'a>(old: &'a LazyStack, new: &'a LazyStack) -> BTreeSet<&'a str> {
    let (Some(old), Some(new)) = (&old.unit, &new.unit) else {
        return BTreeSet::new();
    };
    let is_comparable = new.gap.is_some()
        && (old.gap, &old.source) == (new.gap, &new.source)
        && new.module.files.iter().all(|it| it.is_complete())
        && !new.module.has_invalid_blocks
        // `missing-output` already warns if only a branch of `source` is unread.
        && !matches!(new.extra_outputs.unread, Some(UnreadOutputs::Source(_)));
    if !is_comparable {
        return BTreeSet::new();
    }
    let [before, after] = [old, new].map(|unit| {
        let conditional = unit.extra_outputs.names.iter().map(|it| &**it);
        BTreeSet::from_iter(unit.module.outputs.names().chain(conditional))
    });
    &before - &after
}

/// Describes a stack that reads a deleted output from a known state. If the output
/// `may_be_generated`, a read without a fallback is only assumed to fail.
fn to_reader(
    snapshot: &Snapshot,
    reader: StackId,
    (state, name): (&StateAddress, &str),
    may_be_generated: bool,
) -> AffectedConsumer {
    let reads = || snapshot.stacks.plan(reader).reads_of_output(state, name);
    let failing =
        reads().find(|it| may_be_generated && (it.is_required || it.uncertainty.is_some()));
    let read = failing.or_else(|| reads().next());
    let location = read.map(|it| snapshot.written_location(it.location.clone()));
    let uncertainty = match failing {
        Some(_) => HarmUncertainty::GeneratedOutput,
        None => HarmUncertainty::Weak(WeakUse::Fallback),
    };
    let empty_state = snapshot.claims.facts(reader).reader_uncertainty(None);
    AffectedConsumer {
        uncertainty: empty_state
            .filter(|_| failing.is_some())
            .or(Some(uncertainty)),
        ..to_affected_consumer(reader, name, location)
    }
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
