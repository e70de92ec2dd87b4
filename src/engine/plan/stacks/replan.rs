//! Plans a consumer with other values than the ones that states have recorded.
//!
//! Cached state keeps no output or parameter values, so this is the only way to see what a changed
//! value does to the stacks that read it.

use std::collections::BTreeMap;
use std::sync::Arc;

use gantrycd_identity::{Address, IdentityRegistry};
use gantrycd_inputs::project::{ReadableOutputs, StackId, StackInput, StateAddress};
use gantrycd_language::eval::Value;

use super::{LazyStack, plan_stack};
use crate::model::Stack;

/// The values that a consumer reads from other stacks. They can be secrets, so they are never
/// stored or shown.
#[derive(Clone, Default, PartialEq)]
pub struct GivenValues {
    /// The owner of each state, and an object with its outputs.
    pub outputs: BTreeMap<StateAddress, (StackId, Value)>,
    /// The result of each data source that reads a parameter.
    pub parameters: BTreeMap<Address, Value>,
}

impl GivenValues {
    pub fn for_outputs(state: &StateAddress, owner: StackId, outputs: Value) -> Self {
        Self {
            outputs: [(state.clone(), (owner, outputs))].into(),
            ..Self::default()
        }
    }

    pub fn is_empty(&self) -> bool {
        self.outputs.is_empty() && self.parameters.is_empty()
    }

    pub fn to_input(&self, consumer: &LazyStack) -> StackInput {
        let mut input = consumer.pinned_input().without_plan();
        for (state, (owner, value)) in &self.outputs {
            input.readable_states.replace_outputs(
                state,
                *owner,
                ReadableOutputs::Planned(value.clone()),
            );
        }
        if !self.parameters.is_empty() {
            input.read_values = Some(Arc::new(self.parameters.clone()));
        }
        input
    }
}

pub fn replan(consumer: &LazyStack, values: &GivenValues, registry: &IdentityRegistry) -> Stack {
    plan_stack(values.to_input(consumer), registry, None)
}
