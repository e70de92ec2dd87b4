//! Finds the stacks of a workspace, and builds the module tree of each.

mod called_modules;
pub(super) mod completeness;
pub(super) mod computed_calls;
mod declared_workspaces;
pub mod discover;
mod ignored_stacks;
mod input_digest;
pub(super) mod module_sources;
mod old_copies;
pub(crate) mod provider_version;
pub(super) mod refusals;
pub(super) mod root_modules;
pub(super) mod stack_definition;
pub(super) mod stack_id;
pub(super) mod stack_input;
pub(super) mod stack_origin;
mod stack_scopes;
pub(super) mod stack_trees;
mod state_copies;
pub(super) mod tool;
pub(super) mod tree;
pub(super) mod unused_directories;
