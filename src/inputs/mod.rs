//! Reads states, configuration and settings, and finds the stacks of a workspace.

pub mod config;
pub mod github;
pub(crate) mod packages;
pub mod project;
pub mod published;
pub mod settings;
pub mod state;
pub(crate) mod terragrunt;
