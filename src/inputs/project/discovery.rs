//! Discovers the stacks in a workspace and builds each one's module tree.
//!
//! Terraform has no list of a repository's root modules, so they're inferred from backends, state
//! files, Terragrunt units and `gantrycd.hcl`. `discover` is the entry point and produces a
//! `StackDefinition` for each stack. `stack_trees` then resolves the module calls, and a
//! `StackInput` combines the two with everything else needed to predict the next apply.

mod called_modules;
pub(super) mod completeness;
pub(super) mod computed_calls;
mod declared_workspaces;
pub mod discover;
mod ignored_stacks;
mod input_digest;
pub(super) mod lone_module;
pub(super) mod module_sources;
mod named_states;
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
