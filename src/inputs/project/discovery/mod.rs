//! Finds the stacks of a workspace, and builds the module tree of each.

pub(super) mod completeness;
pub(super) mod computed_calls;
pub(crate) mod discover;
mod input_digest;
pub(super) mod module_sources;
pub(super) mod root_modules;
pub(super) mod stack_definition;
pub(super) mod stack_id;
pub(super) mod stack_input;
pub(super) mod stack_origin;
pub(super) mod stack_trees;
mod state_copies;
pub(super) mod tool;
pub(super) mod tree;
