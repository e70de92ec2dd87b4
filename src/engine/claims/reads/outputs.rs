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

use arcstr::ArcStr;
use gantrycd_inputs::project::{StackId, StateAddress};
use gantrycd_plan::{Action, Doubt, PossibleRead, ShapeChange, Stack, find_recorded_reads};
use serde::{Deserialize, Serialize};

use crate::{
    ClaimIndex, Conflict, ConflictSubject, HarmDoubt, SharedKey, StackFacts, Usage, Victim, harm,
};

/// A stack reads an output of another stack's state.
#[derive(PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub(crate) struct OutputUse {
    pub state: Arc<StateAddress>,
    pub name: ArcStr,
    /// Whether the stack's plan certainly fails without the output.
    pub is_required: bool,
    pub is_mocked_without_outputs: bool,
    /// See [`OutputRead::doubt`](gantrycd_plan::OutputRead::doubt).
    pub doubt: Option<Doubt>,
}

/// An output, or a part of it, that other stacks need and that its state lacks after the owner's
/// next apply.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct MissingOutput {
    pub state: Arc<StateAddress>,
    pub name: ArcStr,
    pub owner: StackId,
    /// Whether the state has the output now, so that the next apply removes it.
    pub is_recorded: bool,
    /// `Some` if the output stays, and only its shape changes.
    pub shape_change: Option<ShapeChange>,
}

impl MissingOutput {
    /// The command that certainly fails for the readers. A unit may have a mock for `plan` alone.
    pub fn failing_command(&self) -> &'static str {
        match *self.state {
            StateAddress::Unit(_) => "apply",
            _ => "plan",
        }
    }
}

/// The uses of a stack, sorted, each once.
pub(crate) fn output_uses(stack: &Stack) -> Box<[OutputUse]> {
    let foreign = stack
        .output_reads
        .iter()
        .filter(|read| stack.state_address.as_ref() != Some(&read.state));
    let uses = foreign.map(|read| OutputUse {
        state: read.state.clone(),
        name: read.name.clone(),
        is_required: read.is_required,
        is_mocked_without_outputs: read.is_mocked_without_outputs,
        doubt: read.doubt.clone(),
    });
    uses.into_iter()
        .collect::<BTreeSet<_>>()
        .into_iter()
        .collect()
}

/// The possible reads of a stack, sorted, each once.
pub(crate) fn possible_reads(stack: &Stack) -> Box<[PossibleRead]> {
    if stack.origin.is_external() {
        return find_recorded_reads(stack).into_iter().collect();
    }
    let by_read = stack.possible_reads.chunk_by(|a, b| a.0 == b.0);
    by_read.map(|locations| locations[0].0.clone()).collect()
}

impl StackFacts {
    /// The states whose outputs the stack uses as one value.
    pub(crate) fn escaping_states(&self) -> impl Iterator<Item = &StateAddress> {
        let escaping = self.possible_reads.iter().filter(|it| it.doubt.is_none());
        escaping.map(|read| &*read.state)
    }

    /// Whether the stack may use a changed output, and no reference decides by its name alone.
    pub fn needs_rehearsal(&self, owner: &Self, state: &StateAddress, name: &str) -> bool {
        let mut uses = self
            .uses_of_state(state)
            .iter()
            .filter(|used| used.name == name);
        let is_decided = owner.outputs.will_lack(name)
            && (uses
                .clone()
                .any(|used| (used.is_required || used.doubt.is_some()) && !used.is_mocked(owner))
                || self
                    .possible_reads
                    .iter()
                    .any(|read| read.may_read(state, name)));
        !is_decided && (uses.next().is_some() || self.escaping_states().any(|it| it == state))
    }

    /// Whether each read names its state and its output.
    pub fn names_all_reads(&self) -> bool {
        self.possible_reads.is_empty()
    }

    pub fn may_use_output(&self, state: &StateAddress, name: &str) -> bool {
        self.uses_of_state(state)
            .iter()
            .any(|used| used.name == name)
            || self.escaping_states().any(|it| it == state)
    }

    /// Whether the stack refers to an output that the state does not have yet, or will never have.
    pub fn uses_unrecorded_output(&self, owner: &Self, state: &StateAddress) -> bool {
        let is_unrecorded = |used: &OutputUse| {
            matches!(
                owner.outputs.actions.get(&used.name),
                None | Some(Action::Create)
            )
        };
        self.uses_of_state(state).iter().any(is_unrecorded)
    }

    fn uses_of_state(&self, state: &StateAddress) -> &[OutputUse] {
        let all = &self.output_uses;
        let rest = &all[all.partition_point(|used| *used.state < *state)..];
        &rest[..rest.partition_point(|used| *used.state == *state)]
    }
}

impl OutputUse {
    fn is_mocked(&self, owner: &StackFacts) -> bool {
        self.is_mocked_without_outputs && owner.outputs.planned().next().is_none()
    }
}

impl ClaimIndex {
    /// The states whose findings can depend on the possible reads of any stack.
    pub(crate) fn states_that_lose_outputs(&self) -> impl Iterator<Item = &StateAddress> {
        let owners = self.all_facts();
        let owners = owners.filter(|owner| owner.outputs.removed().next().is_some());
        owners.flat_map(|owner| owner.state.addresses())
    }

    /// The other stacks that may read an output, although none of their references names it.
    fn possible_readers(
        &self,
        owner: StackId,
        state: &StateAddress,
        name: &str,
    ) -> impl Iterator<Item = Victim> {
        self.all_facts().filter_map(move |reader| {
            let read = reader
                .possible_reads
                .iter()
                .find(|read| read.may_read(state, name))?;
            let is_compared =
                self.compares(owner, reader.id) && !reader.state.is_same(&self.facts(owner).state);
            is_compared.then(|| Victim {
                doubt: reader.reader_doubt(read.doubt.as_ref()),
                ..Victim::new(reader.id, false)
            })
        })
    }

    /// The missing outputs of each owner of a state, sorted by owner and name.
    pub fn missing_outputs(&self, state: &StateAddress) -> Vec<Conflict> {
        let conflicts = self
            .states
            .owners(state)
            .iter()
            .flat_map(|owner| self.missing_outputs_of(*owner, state));
        conflicts.collect()
    }

    fn missing_outputs_of(&self, owner: StackId, state: &StateAddress) -> Vec<Conflict> {
        let outputs = &self.facts(owner).outputs;
        let harm_of = |name: &str| {
            // Nothing is known about the next apply in another repository.
            if owner.is_elsewhere() {
                return None;
            }
            harm(*outputs.actions.get(name)?, Usage::Reads)
        };
        let mut readers: BTreeMap<_, BTreeMap<StackId, Victim>> = BTreeMap::new();
        for name in outputs.removed().filter(|name| harm_of(name).is_some()) {
            let victims = self.possible_readers(owner, state, name);
            readers.insert(name, victims.map(|it| (it.party.stack, it)).collect());
        }
        for (reader, used) in self.uses_of_outputs(state) {
            // A doubtful read of an output that never existed may be half-typed, or never
            // evaluated.
            let may_fail = used.is_required
                || matches!(used.doubt, Some(Doubt::UnknownEnabled(_)))
                || used.doubt.is_some() && harm_of(&used.name).is_some();
            if may_fail
                && !used.is_mocked(self.facts(owner))
                && self.compares(owner, reader)
                && outputs.seems_to_lack(&used.name)
            {
                let victim = Victim {
                    doubt: self.facts(reader).reader_doubt(used.doubt.as_ref()),
                    ..Victim::new(reader, false)
                };
                // A required use follows the doubtful ones of its stack, and replaces them.
                let victims = readers.entry(&used.name).or_default();
                victims.insert(reader, victim);
            }
        }
        let conflicts = readers.into_iter().filter_map(|(name, victims)| {
            let harm = harm_of(name);
            let subject = ConflictSubject::Output(MissingOutput {
                state: Arc::new(state.clone()),
                name: name.clone(),
                owner,
                is_recorded: harm.is_some(),
                shape_change: None,
            });
            Conflict::with_readers(subject, owner.into(), harm, victims.into_values().collect())
        });
        conflicts.collect()
    }

    /// The conflict about an output whose change makes some expressions of its readers fail.
    pub fn changed_output(
        &self,
        output: MissingOutput,
        mut readers: Vec<Victim>,
    ) -> Option<Conflict> {
        // The reader's empty state proves a teardown only if the owner's change may be a teardown
        // too.
        let empty_state = if output.shape_change.is_none_or(ShapeChange::may_be_teardown) {
            HarmDoubt::EmptyState
        } else {
            HarmDoubt::Use(Doubt::EmptyState)
        };
        self.doubt_empty_states(&mut readers, &empty_state);
        let owner = output.owner.into();
        let harm = harm(Action::Destroy, Usage::Reads);
        Conflict::with_readers(ConflictSubject::Output(output), owner, harm, readers)
    }

    /// The conflict about readers that fail with the recorded outputs of `owner`, and with its next
    /// ones.
    pub fn unfit_outputs(&self, owner: StackId, mut readers: Vec<Victim>) -> Option<Conflict> {
        self.doubt_empty_states(&mut readers, &HarmDoubt::EmptyState);
        Conflict::with_readers(ConflictSubject::UnfitOutputs, owner.into(), None, readers)
    }

    fn doubt_empty_states(&self, readers: &mut [Victim], doubt: &HarmDoubt) {
        for reader in readers {
            if self.facts(reader.party.stack).has_empty_state {
                reader.doubt = Some(doubt.clone());
            }
        }
    }

    /// The keys of the conflicts in which a reader of one of the `owners` takes part. Their
    /// severity can depend on the outputs after an owner's next apply.
    pub fn keys_of_readers(&self, owners: &BTreeSet<StackId>) -> Vec<SharedKey> {
        let existing = owners.iter().filter(|owner| self.has_stack(**owner));
        let states = existing.flat_map(|owner| self.facts(*owner).state.addresses());
        let mut readers: BTreeSet<_> = states.flat_map(|it| self.states.readers(it)).collect();
        readers.retain(|reader| !owners.contains(*reader));
        if readers.is_empty() {
            return Vec::new();
        }
        let objects = readers
            .iter()
            .filter_map(|it| self.watched_objects.get(*it));
        let overlaps = readers
            .iter()
            .flat_map(|it| self.overlapping_keys(self.facts(**it)));
        (objects.flatten().cloned().map(SharedKey::Object))
            .chain(overlaps.map(SharedKey::Overlap))
            // A reader can take an output from either of two states.
            .chain(
                self.states_that_lose_outputs()
                    .cloned()
                    .map(SharedKey::State),
            )
            .collect()
    }

    /// The stacks that read each output of a state, also with a fallback.
    pub fn output_readers(&self, state: &StateAddress) -> BTreeMap<&str, BTreeSet<StackId>> {
        let mut readers: BTreeMap<&str, BTreeSet<_>> = BTreeMap::new();
        for (reader, used) in self.uses_of_outputs(state) {
            readers.entry(&used.name).or_default().insert(reader);
        }
        readers
    }

    /// The uses of a state's outputs by all stacks.
    fn uses_of_outputs(&self, state: &StateAddress) -> Vec<(StackId, &OutputUse)> {
        let mut all = Vec::new();
        for &reader in self.states.readers(state) {
            let uses = self.facts(reader).uses_of_state(state).iter();
            all.extend(uses.map(|used| (reader, used)));
        }
        all
    }
}
