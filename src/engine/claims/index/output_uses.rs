//! Records which outputs of other stacks a stack reads.

use std::collections::BTreeSet;
use std::sync::Arc;

use arcstr::ArcStr;
use gantrycd_inputs::project::StateAddress;
use gantrycd_plan::{Action, PossibleRead, Stack, Uncertainty, find_recorded_reads};
use serde::{Deserialize, Serialize};

use crate::index::facts::StackFacts;

/// A stack reads an output of another stack's state.
#[derive(PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub(crate) struct OutputUse {
    pub state: Arc<StateAddress>,
    pub name: ArcStr,
    /// Whether the stack's plan certainly fails without the output.
    pub is_required: bool,
    pub is_mocked_without_outputs: bool,
    /// See [`OutputRead::uncertainty`](gantrycd_plan::OutputRead::uncertainty).
    pub uncertainty: Option<Uncertainty>,
}

impl OutputUse {
    pub(crate) fn is_mocked(&self, owner: &StackFacts) -> bool {
        self.is_mocked_without_outputs && owner.outputs.planned().next().is_none()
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
        uncertainty: read.uncertainty.clone(),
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
        let escaping = self
            .possible_reads
            .iter()
            .filter(|it| it.uncertainty.is_none());
        escaping.map(|read| &*read.state)
    }

    /// Whether the stack may use a changed output, and no reference decides by its name alone.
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

    pub(crate) fn uses_of_state(&self, state: &StateAddress) -> &[OutputUse] {
        let all = &self.output_uses;
        let rest = &all[all.partition_point(|used| *used.state < *state)..];
        &rest[..rest.partition_point(|used| *used.state == *state)]
    }
}
