//! Plans a downstream stack again with given values for the outputs and parameters (such as SSM
//! parameters) that it reads from other stacks.
//!
//! Cached state doesn't keep these values, so this is how we find out what changing one of them
//! does to the stacks that read it.

use std::collections::BTreeMap;
use std::sync::Arc;

use gantrycd_identity::{Address, IdentityRegistry};
use gantrycd_inputs::project::{ReadableOutputs, StackId, StackInput, StateAddress};
use gantrycd_language::eval::Value;

use super::{LazyStack, plan_stack};
use crate::model::Stack;

/// The values that a downstream stack should read from other stacks. They may be secrets, so they
/// are never stored or shown.
#[derive(Clone, Default, PartialEq)]
pub struct GivenValues {
    /// For each state, the stack that owns it and an object containing its outputs.
    pub outputs: BTreeMap<StateAddress, (StackId, Value)>,
    /// The result of each data source that reads a parameter, by address.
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
