//! Compares the outputs of a state with the outputs that other stacks read.
//!
//! ```hcl
//! # network: this block is deleted.
//! output "vpc_id" { value = aws_vpc.main.id }
//!
//! # app
//! resource "aws_subnet" "a" { vpc_id = data.terraform_remote_state.network.outputs.vpc_id }
//! ```
//!
//! The plan of `app` fails once `network` is applied. This module compares only the names of
//! outputs. If they do not decide, the reader needs a rehearsal: an evaluation with the outputs
//! that the owner has after its next apply.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use gantrycd_inputs::project::{StackId, StateAddress};
use gantrycd_plan::{Action, ShapeChange, Uncertainty};

use crate::index::ClaimIndex;
use crate::index::output_uses::OutputUse;
use crate::managers::overlaps::overlapping_keys;
use crate::model::{
    AffectedConsumer, Conflict, ConflictSubject, HarmUncertainty, MissingOutput, SharedKey, Usage,
    harm,
};

/// The states whose findings can depend on the possible reads of any stack.
pub(crate) fn states_that_lose_outputs(claims: &ClaimIndex) -> impl Iterator<Item = &StateAddress> {
    let owners = claims.all_facts();
    let owners = owners.filter(|owner| owner.outputs.removed().next().is_some());
    owners.flat_map(|owner| owner.state.addresses())
}

/// The other stacks that may read an output, although none of their references names it.
fn possible_readers(
    claims: &ClaimIndex,
    owner: StackId,
    state: &StateAddress,
    name: &str,
) -> impl Iterator<Item = AffectedConsumer> {
    claims.all_facts().filter_map(move |reader| {
        let read = reader
            .possible_reads
            .iter()
            .find(|read| read.may_read(state, name))?;
        let is_compared =
            claims.compares(owner, reader.id) && !reader.state.is_same(&claims.facts(owner).state);
        is_compared.then(|| AffectedConsumer {
            uncertainty: reader.reader_uncertainty(read.uncertainty.as_ref()),
            ..AffectedConsumer::new(reader.id, false)
        })
    })
}

/// The missing outputs of each owner of a state, sorted by owner and name.
pub fn missing_outputs(claims: &ClaimIndex, state: &StateAddress) -> Vec<Conflict> {
    let conflicts = claims
        .states
        .owners(state)
        .iter()
        .flat_map(|owner| missing_outputs_of(claims, *owner, state));
    conflicts.collect()
}

fn missing_outputs_of(claims: &ClaimIndex, owner: StackId, state: &StateAddress) -> Vec<Conflict> {
    let outputs = &claims.facts(owner).outputs;
    let harm_of = |name: &str| {
        // Nothing is known about the next apply in another repository.
        if owner.is_elsewhere() {
            return None;
        }
        harm(*outputs.actions.get(name)?, Usage::Reads)
    };
    let mut readers: BTreeMap<_, BTreeMap<StackId, AffectedConsumer>> = BTreeMap::new();
    for name in outputs.removed().filter(|name| harm_of(name).is_some()) {
        let consumers = possible_readers(claims, owner, state, name);
        readers.insert(name, consumers.map(|it| (it.party.stack, it)).collect());
    }
    for (reader, used) in uses_of_outputs(claims, state) {
        // A doubtful read of an output that never existed may be half-typed, or never
        // evaluated.
        let may_fail = used.is_required
            || matches!(used.uncertainty, Some(Uncertainty::UnknownEnabled(_)))
            || used.uncertainty.is_some() && harm_of(&used.name).is_some();
        if may_fail
            && !used.is_mocked(claims.facts(owner))
            && claims.compares(owner, reader)
            && outputs.seems_to_lack(&used.name)
        {
            let consumer = AffectedConsumer {
                uncertainty: claims
                    .facts(reader)
                    .reader_uncertainty(used.uncertainty.as_ref()),
                ..AffectedConsumer::new(reader, false)
            };
            // A required use follows the doubtful ones of its stack, and replaces them.
            let consumers = readers.entry(&used.name).or_default();
            consumers.insert(reader, consumer);
        }
    }
    let conflicts = readers.into_iter().filter_map(|(name, consumers)| {
        let harm = harm_of(name);
        let subject = ConflictSubject::Output(MissingOutput {
            state: Arc::new(state.clone()),
            name: name.clone(),
            owner,
            is_recorded: harm.is_some(),
            shape_change: None,
        });
        Conflict::with_readers(
            subject,
            owner.into(),
            harm,
            consumers.into_values().collect(),
        )
    });
    conflicts.collect()
}

/// The conflict about an output whose change makes some expressions of its readers fail.
pub fn changed_output(
    claims: &ClaimIndex,
    output: MissingOutput,
    mut readers: Vec<AffectedConsumer>,
) -> Option<Conflict> {
    // The reader's empty state proves a teardown only if the owner's change may be a teardown
    // too.
    let empty_state = if output.shape_change.is_none_or(ShapeChange::may_be_teardown) {
        HarmUncertainty::EmptyState
    } else {
        HarmUncertainty::Use(Uncertainty::EmptyState)
    };
    mark_empty_states_uncertain(claims, &mut readers, &empty_state);
    let owner = output.owner.into();
    let harm = harm(Action::Destroy, Usage::Reads);
    Conflict::with_readers(ConflictSubject::Output(output), owner, harm, readers)
}

/// The conflict about readers that fail with the recorded outputs of `owner`, and with its next
/// ones.
pub fn unfit_outputs(
    claims: &ClaimIndex,
    owner: StackId,
    mut readers: Vec<AffectedConsumer>,
) -> Option<Conflict> {
    mark_empty_states_uncertain(claims, &mut readers, &HarmUncertainty::EmptyState);
    Conflict::with_readers(ConflictSubject::UnfitOutputs, owner.into(), None, readers)
}

fn mark_empty_states_uncertain(
    claims: &ClaimIndex,
    readers: &mut [AffectedConsumer],
    uncertainty: &HarmUncertainty,
) {
    for reader in readers {
        if claims.facts(reader.party.stack).has_empty_state {
            reader.uncertainty = Some(uncertainty.clone());
        }
    }
}

/// The keys of the conflicts in which a reader of one of the `owners` takes part. Their
/// severity can depend on the outputs after an owner's next apply.
pub fn keys_of_readers(claims: &ClaimIndex, owners: &BTreeSet<StackId>) -> Vec<SharedKey> {
    let existing = owners.iter().filter(|owner| claims.has_stack(**owner));
    let states = existing.flat_map(|owner| claims.facts(*owner).state.addresses());
    let mut readers: BTreeSet<_> = states.flat_map(|it| claims.states.readers(it)).collect();
    readers.retain(|reader| !owners.contains(*reader));
    if readers.is_empty() {
        return Vec::new();
    }
    let objects = readers
        .iter()
        .filter_map(|it| claims.watched_objects.get(*it));
    let overlaps = readers
        .iter()
        .flat_map(|it| overlapping_keys(claims, claims.facts(**it)));
    (objects.flatten().cloned().map(SharedKey::Object))
        .chain(overlaps.map(SharedKey::Overlap))
        // A reader can take an output from either of two states.
        .chain(
            states_that_lose_outputs(claims)
                .cloned()
                .map(SharedKey::State),
        )
        .collect()
}

/// The stacks that read each output of a state, also with a fallback.
pub fn output_readers<'a>(
    claims: &'a ClaimIndex,
    state: &StateAddress,
) -> BTreeMap<&'a str, BTreeSet<StackId>> {
    let mut readers: BTreeMap<&str, BTreeSet<_>> = BTreeMap::new();
    for (reader, used) in uses_of_outputs(claims, state) {
        readers.entry(&used.name).or_default().insert(reader);
    }
    readers
}

/// The uses of a state's outputs by all stacks.
fn uses_of_outputs<'a>(
    claims: &'a ClaimIndex,
    state: &StateAddress,
) -> Vec<(StackId, &'a OutputUse)> {
    let mut all = Vec::new();
    for &reader in claims.states.readers(state) {
        let uses = claims.facts(reader).uses_of_state(state).iter();
        all.extend(uses.map(|used| (reader, used)));
    }
    all
}
