//! Collects the values of a stack's root variables from `.tfvars` files, Terragrunt inputs, GitHub
//! workflows and our own settings.
//!
//! Resource names often depend on variables, so predicting an apply requires knowing each value, or
//! knowing that it is uncertain. Every source contributes *layers*, which are merged in order of
//! precedence. `input_sources` defines that order.

pub(super) mod candidate_files;
pub(super) mod environment_files;
mod external_files;
pub mod file_names;
pub(super) mod input_sources;
pub(super) mod layers;
mod process_environment;
pub(super) mod unit_variables;
pub(super) mod variable_files;
pub(super) mod workflow_inputs;
