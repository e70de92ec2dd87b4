//! Computes the values that a stack will read from other stacks' outputs after their next applies,
//! so that it can be planned with them.
//!
//! Values are followed through intermediate stacks, up to `Limit::PassingStacks`. If `base` changes
//! an output that `platform` re-exports and `app` reads, `app` is planned with the new value, and
//! the change is attributed to `base`. Below, a state's *owner* is the stack that writes it, and a
//! *reader* is a stack that reads its outputs.

use std::collections::{BTreeMap, BTreeSet};

use arcstr::ArcStr;
use gantrycd_base::cache::{Digest, DigestBuilder};
use gantrycd_base::limits::Limit;
use gantrycd_inputs::project::{StackId, StateAddress};
use gantrycd_language::eval::{Value, ValueEntry};
use gantrycd_plan::{ExceededLimits, GivenValues};
use rayon::prelude::*;
use serde::{Deserialize, Serialize};

use super::ValueSource;
use super::consumer_plan::ConsumerPlan;
use crate::harm::outputs::{digest_read_outputs, find_applied_owner, find_output_changes};
use crate::model::TruncatedSearches;
use crate::snapshot::Snapshot;

/// Identifies the output where a changed value originates.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct OutputRef {
    pub owner: StackId,
    pub state: StateAddress,
    pub name: ArcStr,
}

/// The next output values of one upstream state, as seen by one reader.
pub(super) struct GivenOutputs {
    state: StateAddress,
    owner: StackId,
    value: Value,
    /// The outputs that the reader uses and that may change, each with the output where the change
    /// originates.
    causes: Vec<(ArcStr, OutputRef)>,
}

impl GivenOutputs {
    /// Yields the origin of each changed output, together with input values in which the other
    /// changed outputs are unknown.
    pub(super) fn list_each_alone(&self) -> impl Iterator<Item = (ValueSource, GivenValues)> {
        self.causes.iter().map(|(name, origin)| {
            let alone =
                GivenValues::for_outputs(&self.state, self.owner, self.hide_other_causes(name));
            (ValueSource::Output(origin.clone()), alone)
        })
    }

    /// Returns the outputs with every changed one except `name` made unknown, to test the effect of
    /// `name` in isolation.
    fn hide_other_causes(&self, name: &ArcStr) -> Value {
        let others = self.causes.iter().filter(|(other, _)| other != name);
        let unknown = others.map(|(other, _)| ValueEntry::new(other, Value::unknown()));
        Value::object(
            self.value
                .entries()
                .iter()
                .cloned()
                .chain(unknown)
                .collect(),
        )
    }
}

pub(super) fn to_values(given: &[GivenOutputs]) -> GivenValues {
    let outputs = given
        .iter()
        .map(|it| (it.state.clone(), (it.owner, it.value.clone())));
    GivenValues {
        outputs: outputs.collect(),
        ..GivenValues::default()
    }
}

/// The part of an intermediate stack's [`ConsumerPlan`] that its readers need in order to tell
/// whether they are affected. It contains no output values, so it is safe to cache.
#[derive(Clone, Default, Hash, Serialize, Deserialize)]
struct PassedOutputs {
    /// The outputs that only become known or change with the upstream values, each with its origin.
    causes: Vec<(ArcStr, OutputRef)>,
    digest: Option<Digest>,
    limits: ExceededLimits,
}

/// Lists the other stacks' states that `reader` reads, with their owners. States whose current
/// outputs are unknown are skipped.
fn list_owners(snapshot: &Snapshot, reader: StackId) -> Vec<(&StateAddress, StackId)> {
    let states: BTreeSet<_> = snapshot.claims.facts(reader).read_states().collect();
    let owners = states
        .into_iter()
        .filter_map(|state| Some((state, find_applied_owner(snapshot, state)?)));
    owners
        .filter(|(_, owner)| !snapshot.is_same_state(*owner, reader))
        .collect()
}

/// Finds the stacks that may read a changed output value, directly or through intermediate stacks.
/// Readers beyond the depth limit are recorded in `truncated`.
pub(super) fn find_affected_readers(
    snapshot: &Snapshot,
    truncated: &mut TruncatedSearches,
) -> BTreeSet<StackId> {
    let stacks = snapshot.stacks.iter_lazy().as_slice().par_iter();
    let predicted = stacks.filter(|it| snapshot.claims.has_stack(it.id));
    let readers: Vec<_> = predicted
        .map(|it| (it.id, list_owners(snapshot, it.id)))
        .collect();
    let direct = readers.par_iter().filter(|(reader, owners)| {
        let facts = snapshot.claims.facts(*reader);
        owners.iter().any(|(state, owner)| {
            find_output_changes(snapshot, *owner)
                .list_outputs_affecting_readers()
                .into_iter()
                .any(|name| facts.may_use_output(state, name))
        })
    });
    let mut reached: BTreeSet<_> = direct.map(|(reader, _)| *reader).collect();
    let mut farthest = reached.clone();
    for _ in 0..Limit::PassingStacks.maximum() {
        let next = readers
            .iter()
            .filter(|(_, owners)| owners.iter().any(|(_, it)| farthest.contains(it)));
        farthest = next.map(|(reader, _)| *reader).collect();
        reached.extend(&farthest);
    }
    let mut unfollowed = BTreeMap::new();
    for (reader, owners) in &readers {
        let facts = snapshot.claims.facts(*reader);
        for (state, owner) in owners.iter().filter(|(_, it)| farthest.contains(it)) {
            let names = unfollowed
                .entry(owner)
                .or_insert_with(|| find_unfollowed_outputs(snapshot, *owner));
            if names.iter().any(|name| facts.may_use_output(state, name)) {
                truncated.add_without_location(*reader, Limit::PassingStacks);
            }
        }
    }
    reached
}

/// Returns the outputs of `stack` whose next values originate just too far upstream to be followed
/// to its readers.
fn find_unfollowed_outputs(snapshot: &Snapshot, stack: StackId) -> BTreeSet<ArcStr> {
    let depth = Limit::PassingStacks.maximum();
    let [followed, all] = [depth, depth + 1].map(|depth| {
        let passed = find_passed_outputs(snapshot, stack, depth);
        passed
            .causes
            .into_iter()
            .map(|(name, _)| name)
            .collect::<BTreeSet<_>>()
    });
    &all - &followed
}

/// Finds the outputs in which a stack passes on changed upstream values. `depth` is the maximum
/// number of intermediate stacks, including this one.
fn find_passed_outputs(snapshot: &Snapshot, id: StackId, depth: usize) -> PassedOutputs {
    if depth == 0 || !snapshot.claims.has_stack(id) || list_owners(snapshot, id).is_empty() {
        return PassedOutputs::default();
    }
    let stack = snapshot.stacks.lazy(id);
    let given = digest_given_outputs(snapshot, id, depth - 1);
    snapshot.query(("passed outputs", given), stack, || {
        let mut passed = PassedOutputs::default();
        let earlier = list_given_outputs(snapshot, id, depth - 1, &mut passed.limits);
        let later = ConsumerPlan::find(snapshot, stack, to_values(&earlier));
        passed.limits.extend(later.limits.clone());
        if let Some((_, names)) = &later.outputs
            && let Some((_, origin)) = earlier.iter().find_map(|outputs| outputs.causes.first())
        {
            passed
                .causes
                .extend(names.iter().map(|name| (name.clone(), origin.clone())));
            passed.digest = later.digest;
        }
        passed
    })
}

/// Returns a cache key for the result of [`list_given_outputs`]. Most upstream edits leave it
/// unchanged.
pub(super) fn digest_given_outputs(snapshot: &Snapshot, reader: StackId, depth: usize) -> Digest {
    let mut builder = DigestBuilder::default();
    for (state, owner) in list_owners(snapshot, reader) {
        builder.add((
            state,
            owner,
            digest_read_outputs(
                snapshot,
                reader,
                state,
                find_output_changes(snapshot, owner),
            ),
        ));
        builder.add(find_passed_outputs(snapshot, owner, depth));
    }
    builder.build()
}

/// Lists the next outputs of each state from which `reader` may get a changed value, following
/// values through up to `depth` intermediate stacks.
pub(super) fn list_given_outputs(
    snapshot: &Snapshot,
    reader: StackId,
    depth: usize,
    limits: &mut ExceededLimits,
) -> Vec<GivenOutputs> {
    let mut given = Vec::new();
    for (state, owner) in list_owners(snapshot, reader) {
        let is_used = |name: &ArcStr| snapshot.claims.facts(reader).may_use_output(state, name);
        let stack = snapshot.stacks.lazy(owner);
        let changes = find_output_changes(snapshot, owner);
        let names = changes.list_outputs_affecting_readers();
        let mut causes = Vec::new();
        for &name in names.iter().filter(|name| is_used(name)) {
            let state = state.clone();
            let name = name.clone();
            causes.push((name.clone(), OutputRef { owner, state, name }));
        }
        let passed = find_passed_outputs(snapshot, owner, depth);
        limits.extend(passed.limits);
        causes.extend(
            passed
                .causes
                .iter()
                .filter(|(name, _)| is_used(name))
                .cloned(),
        );
        if causes.is_empty() {
            continue;
        }
        let mut earlier = Vec::new();
        if !passed.causes.is_empty() {
            earlier = list_given_outputs(snapshot, owner, depth - 1, limits);
        }
        let value = match &ConsumerPlan::find(snapshot, stack, to_values(&earlier)).outputs {
            Some((outputs, _)) => outputs.to_next_value(state),
            None => stack.next_outputs(&names).to_next_value(state),
        };
        given.push(GivenOutputs {
            state: state.clone(),
            owner,
            value,
            causes,
        });
    }
    given
}
