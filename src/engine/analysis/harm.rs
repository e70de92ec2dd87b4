//! Determines whether the next apply of one stack would break another, which the code calls *harm*.
//!
//! Suppose stack `network` destroys a subnet whose ID stack `app` still uses. The `ClaimIndex`
//! connects the two stacks through that ID. The analyses here can also evaluate the configuration,
//! so they can tell whether `app` will still use the ID after its own apply.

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
