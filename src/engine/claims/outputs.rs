//! Compares the outputs of a state with the outputs that other stacks read.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use arcstr::ArcStr;
use serde::{Deserialize, Serialize};

use crate::engine::plan::Stack;
use crate::inputs::project::{StackId, StateAddress};

use super::{ClaimIndex, Harm, Usage, harm};

/// A stack reads an output of another stack's state.
#[derive(PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub(super) struct OutputUse {
    pub state: Arc<StateAddress>,
    pub name: ArcStr,
    /// Whether the stack's plan certainly fails without the output.
    pub is_required: bool,
    pub is_mocked_without_outputs: bool,
}

/// An output that other stacks need, and that its state lacks after the owner's next apply.
pub(crate) struct MissingOutput<'a> {
    pub state: &'a StateAddress,
    pub name: &'a str,
    pub owner: StackId,
    /// Sorted. Empty only in the result of [`ClaimIndex::find_missing_output`].
    pub readers: Vec<StackId>,
    /// `None` unless the output is recorded, so that the next apply removes it.
    pub harm: Option<Harm>,
}

impl MissingOutput<'_> {
    /// The command that certainly fails for the readers. A unit may have a mock for `plan` alone.
    pub(crate) fn failing_command(&self) -> &'static str {
        match self.state {
            StateAddress::Unit(_) => "apply",
            _ => "plan",
        }
    }
}

/// The uses of a stack, sorted, each once.
pub(super) fn output_uses(stack: &Stack) -> Box<[OutputUse]> {
    let reads = stack.output_reads.iter();
    let foreign = reads.filter(|read| stack.state_address.as_ref() != Some(&read.state));
    let uses = foreign.map(|read| OutputUse {
        state: read.state.clone(),
        name: read.name.clone(),
        is_required: read.is_required,
        is_mocked_without_outputs: read.is_mocked_without_outputs,
    });
    BTreeSet::from_iter(uses).into_iter().collect()
}

impl ClaimIndex {
    /// The missing outputs of each owner of a state, sorted by owner and name.
    pub(crate) fn missing_outputs<'a>(&'a self, state: &'a StateAddress) -> Vec<MissingOutput<'a>> {
        let mut missing = Vec::new();
        for &owner in self.states.owners(state) {
            let outputs = &self.facts(owner).outputs;
            let mut readers: BTreeMap<&str, Vec<StackId>> = BTreeMap::new();
            for (reader, used) in self.uses_of_outputs(state) {
                let is_mocked =
                    used.is_mocked_without_outputs && outputs.planned().next().is_none();
                let is_required = used.is_required && !is_mocked && self.compares(owner, reader);
                if is_required && outputs.will_lack(&used.name) && *used.state == *state {
                    readers.entry(&used.name).or_default().push(reader);
                }
            }
            missing.extend(readers.into_iter().map(|(name, readers)| MissingOutput {
                readers,
                ..self.describe_missing(state, name, owner)
            }));
        }
        missing
    }

    /// Finds an owner of the state that will lack the output `name`. The result lists no readers.
    pub(crate) fn find_missing_output<'a>(
        &self,
        state: &'a StateAddress,
        name: &'a str,
    ) -> Option<MissingOutput<'a>> {
        let mut owners = self.states.owners(state).iter();
        let owner = owners.find(|owner| self.facts(**owner).outputs.will_lack(name))?;
        Some(self.describe_missing(state, name, *owner))
    }

    fn describe_missing<'a>(
        &self,
        state: &'a StateAddress,
        name: &'a str,
        owner: StackId,
    ) -> MissingOutput<'a> {
        let usage = Usage::Reads {
            may_find_successor: false,
        };
        // Nothing is known about the next apply in another repository.
        let action = self.facts(owner).outputs.actions.get(name);
        let action = action.filter(|_| !owner.is_elsewhere());
        MissingOutput {
            state,
            name,
            owner,
            readers: Vec::new(),
            harm: action.and_then(|action| harm(*action, usage)),
        }
    }

    /// The stacks that read each output of a state, also with a fallback.
    pub(crate) fn output_readers(&self, state: &StateAddress) -> BTreeMap<&str, BTreeSet<StackId>> {
        let mut readers: BTreeMap<&str, BTreeSet<_>> = BTreeMap::new();
        for (reader, used) in self.uses_of_outputs(state) {
            if *used.state == *state {
                readers.entry(&used.name).or_default().insert(reader);
            }
        }
        readers
    }

    /// All uses of the stacks that read a state. The caller compares the states last, which is slow.
    fn uses_of_outputs<'a>(
        &'a self,
        state: &StateAddress,
    ) -> impl Iterator<Item = (StackId, &'a OutputUse)> + use<'a> {
        self.states.readers(state).iter().flat_map(|&reader| {
            self.facts(reader)
                .output_uses
                .iter()
                .map(move |used| (reader, used))
        })
    }
}
