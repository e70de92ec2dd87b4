//! Collects the values that reach the root variables of a stack.

pub(super) mod input_sources;
pub(super) mod layers;
mod process_environment;
pub(super) mod unit_variables;
pub(super) mod variable_files;
pub(super) mod workflow_inputs;
