//! Does the next apply of one stack break another?
//!
//! For example, `network` destroys a subnet whose id `app` still uses. The index of claims joins
//! the two by that id. The searches here also have the configurations, so they can evaluate whether
//! `app` keeps the id after its own apply.

pub(crate) mod abandoned_states;
pub(crate) mod address_arguments;
pub(crate) mod changed_values;
mod configuration_digest;
pub(crate) mod conflicts;
pub(crate) mod data_losses;
pub(crate) mod order;
pub(crate) mod origins;
pub(crate) mod outputs;
pub(crate) mod overview;
pub(crate) mod separate_objects;
pub(crate) mod stack_moves;
mod state_conflicts;
pub(crate) mod state_gap;
pub(crate) mod truncated_searches;
pub(crate) mod uses;
mod workspace_prefixes;
