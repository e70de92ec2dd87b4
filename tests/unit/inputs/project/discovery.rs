//! Tests for discovering the stacks in a workspace and the modules that they call.

mod completeness;
mod discover;
mod module_sources;
mod provider_version;
mod root_modules;
mod stack_origin;
mod stack_trees;
mod unused_directories;
