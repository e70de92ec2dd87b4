//! gantrycd-ls shows the cloud identity of each OpenTofu and Terraform resource while you edit, and
//! warns when two stacks manage the same object.
//!
//! Each module may use those above it in this list, never those below. `tests/layers.rs` enforces
//! this.

pub mod text;

pub mod syntax;

pub mod eval;

pub mod identity;

pub mod state;

pub mod config;

pub mod settings;

pub mod github;

pub mod project;

pub mod plan;

pub mod claims;

pub mod analysis;

pub mod checks;

pub mod report;

pub mod fetch;

mod github_sync;

pub mod ide;

pub mod graph;

pub mod lsp;

pub mod cli;

#[cfg(test)]
mod fixture;
