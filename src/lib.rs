//! gantrycd-ls shows the cloud identity of each OpenTofu and Terraform resource while you edit, and
//! warns before the apply of one stack hurts another.
//!
//! This library serves only the binary, its tests and its benchmarks. It has no stable interface. An
//! item is `pub(crate)` unless one of them needs it.
//!
//! Each module may use those above it in this list, never those below. `tests/layers.rs` enforces
//! this.

pub mod limits;

pub mod text;

mod files;

mod cache;

pub mod syntax;

pub mod eval;

pub mod identity;

pub mod state;

pub mod organization_index;

pub mod config;

pub mod settings;

pub mod github;

mod terragrunt;

pub mod project;

pub mod plan;

pub mod claims;

pub mod analysis;

pub mod checks;

mod report;

mod setup;

mod fetch;

mod github_sync;

mod elsewhere;

pub mod ide;

mod graph;

pub mod lsp;

pub mod cli;

#[cfg(test)]
mod fixture;
