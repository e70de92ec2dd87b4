//! Finds outputs that downstream stacks (*readers*) need, but that the stack writing the state (the
//! *owner*) removes or never had.
//!
//! ```hcl
//! # network: this block is deleted.
//! output "vpc_id" { value = aws_vpc.main.id }
//!
//! # app
//! resource "aws_subnet" "a" { vpc_id = data.terraform_remote_state.network.outputs.vpc_id }
//! ```
//!
//! The plan for `app` fails once `network` is applied. This module only compares output names. When
//! those aren't conclusive, the caller runs an `OutputSimulation`, which evaluates the reader
//! against the owner's next outputs, and turns the failures into conflicts with [`changed_output`]
//! and [`unfit_outputs`].

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use gantrycd_inputs::project::{StackId, StateAddress};
use gantrycd_plan::{Action, ShapeChange, Uncertainty};

use crate::index::ClaimIndex;
use crate::index::keys::{KeyKind, hash_key};
use crate::index::output_uses::OutputUse;
use crate::managers::overlaps::overlapping_keys;
use crate::model::{
    AffectedConsumer, Conflict, ConflictSubject, HarmUncertainty, MissingOutput, SharedKey, Usage,
    harm,
};

/// Lists the states that are about to lose an output. Their findings can depend on any stack that
/// reads an unknown state or output.
pub(crate) fn states_that_lose_outputs(claims: &ClaimIndex) -> impl Iterator<Item = &StateAddress> {
    let owners = claims.all_facts();
    let owners = owners.filter(|owner| owner.outputs.removed().next().is_some());
    owners.flat_map(|owner| owner.state.addresses())
}

/// Finds the other stacks that may read an output through a reference whose state or output name is
/// unknown.
fn possible_readers(
    claims: &ClaimIndex,
    owner: StackId,
    state: &StateAddress,
    name: &str,
) -> impl Iterator<Item = AffectedConsumer> {
    let entries = [Some(name), None].map(|it| claims.keys[KeyKind::Output].users(hash_key(it)));
    let readers = BTreeSet::from_iter(entries.into_iter().flatten().map(|it| it.stack));
    readers.into_iter().filter_map(move |reader| {
        let reader = claims.facts(reader);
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

/// Finds the outputs that readers need but that a state's owners won't provide, sorted by owner and
/// name.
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
        // We know nothing about the next apply of a stack in another repository.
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
        // An uncertain read of an output that never existed is usually not reported, since it may
        // be half-typed or never evaluated.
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
            // A stack's required use sorts after its uncertain ones, and so replaces them here.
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

/// Builds the conflict for an output whose change makes expressions in `readers` fail.
pub fn changed_output(
    claims: &ClaimIndex,
    output: MissingOutput,
    mut readers: Vec<AffectedConsumer>,
) -> Option<Conflict> {
    // An empty state only suggests that the reader was torn down if the owner's change could be
    // part of a teardown too.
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

/// Builds the conflict for readers that fail with both `owner`'s current outputs and its next ones.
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

/// Returns the keys of conflicts that may involve a stack reading the state of one of `owners`.
/// Their severity can depend on the owner's next outputs.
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
        // A reader may fall back from one state's output to another's.
        .chain(
            states_that_lose_outputs(claims)
                .cloned()
                .map(SharedKey::State),
        )
        .collect()
}

/// Returns the stacks that read each of a state's outputs, including those that have a fallback.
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

/// Lists every stack's uses of a state's outputs.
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
