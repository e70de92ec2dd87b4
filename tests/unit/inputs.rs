//! Tests for the `inputs` crate, which reads configuration, state, settings and the other files in
//! a workspace.

mod config;
mod github;
mod packages;
mod project;
mod published;
mod settings;
mod state;
mod terragrunt;
