//! Records which outputs a stack reads from other stacks, so that we can tell who breaks when an
//! output is removed or changed.
//!
//! An [`OutputUse`] names both the state and the output, as in
//! `data.terraform_remote_state.network.outputs.vpc_id`. A `PossibleRead` covers the cases where
//! either is unknown, or where the outputs *escape*: the whole `outputs` object is passed on as a
//! single value.

use std::collections::BTreeSet;
use std::sync::Arc;

use arcstr::ArcStr;
use gantrycd_inputs::project::StateAddress;
use gantrycd_plan::{Action, PossibleRead, Stack, Uncertainty, find_recorded_reads};
use serde::{Deserialize, Serialize};

use crate::index::facts::StackFacts;

/// Records that a stack reads an output from another stack's state.
#[derive(PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub(crate) struct OutputUse {
    pub state: Arc<StateAddress>,
    pub name: ArcStr,
    /// Whether the stack's plan is certain to fail without the output.
    pub is_required: bool,
    pub is_mocked_without_outputs: bool,
    /// Why we can't tell whether the plan fails without the output. See
    /// [`OutputRead::uncertainty`](gantrycd_plan::OutputRead::uncertainty).
    pub uncertainty: Option<Uncertainty>,
}

impl OutputUse {
    pub(crate) fn is_mocked(&self, owner: &StackFacts) -> bool {
        self.is_mocked_without_outputs && owner.outputs.planned().next().is_none()
    }
}

/// Lists the outputs that a stack reads from other states, sorted and deduplicated.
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
        uncertainty: read.uncertainty.clone(),
    });
    uses.into_iter()
        .collect::<BTreeSet<_>>()
        .into_iter()
        .collect()
}

/// Lists the reads for which a stack's exact state or output is unknown, sorted and deduplicated.
pub(crate) fn possible_reads(stack: &Stack) -> Box<[PossibleRead]> {
    if stack.origin.is_external() {
        return find_recorded_reads(stack).into_iter().collect();
    }
    let by_read = stack.possible_reads.chunk_by(|a, b| a.0 == b.0);
    by_read.map(|locations| locations[0].0.clone()).collect()
}

impl StackFacts {
    /// Returns the states whose entire `outputs` object the stack uses as a single value.
    pub(crate) fn escaping_states(&self) -> impl Iterator<Item = &StateAddress> {
        let escaping = self
            .possible_reads
            .iter()
            .filter(|it| it.uncertainty.is_none());
        escaping.map(|read| &*read.state)
    }

    /// Whether the stack has to be evaluated against `owner`'s next outputs to tell if a change to
    /// the output `name` breaks it. This is unnecessary if the stack can't be using the output, or
    /// if the output's absence already produces a finding.
    pub fn needs_simulation(&self, owner: &Self, state: &StateAddress, name: &str) -> bool {
        let mut uses = self
            .uses_of_state(state)
            .iter()
            .filter(|used| used.name == name);
        let is_decided = owner.outputs.will_lack(name)
            && (uses.clone().any(|used| {
                (used.is_required || used.uncertainty.is_some()) && !used.is_mocked(owner)
            }) || self
                .possible_reads
                .iter()
                .any(|read| read.may_read(state, name)));
        !is_decided && (uses.next().is_some() || self.escaping_states().any(|it| it == state))
    }

    /// Whether the state and the output name are known for every output that the stack reads.
    pub fn has_only_explicit_output_reads(&self) -> bool {
        self.possible_reads.is_empty()
    }

    pub fn may_use_output(&self, state: &StateAddress, name: &str) -> bool {
        self.uses_of_state(state)
            .iter()
            .any(|used| used.name == name)
            || self.escaping_states().any(|it| it == state)
    }

    /// Whether the stack refers to an output that `owner` has yet to create, or doesn't declare at
    /// all.
    pub fn uses_unrecorded_output(&self, owner: &Self, state: &StateAddress) -> bool {
        let is_unrecorded = |used: &OutputUse| {
            matches!(
                owner.outputs.actions.get(&used.name),
                None | Some(Action::Create)
            )
        };
        self.uses_of_state(state).iter().any(is_unrecorded)
    }

    pub(crate) fn uses_of_state(&self, state: &StateAddress) -> &[OutputUse] {
        let all = &self.output_uses;
        let rest = &all[all.partition_point(|used| *used.state < *state)..];
        &rest[..rest.partition_point(|used| *used.state == *state)]
    }
}
