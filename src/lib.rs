//! gantrycd-ls shows the cloud identity of each OpenTofu and Terraform resource while you edit, and
//! warns before the apply of one stack hurts another.
//!
//! This library serves only the binary, its tests and its benchmarks. It has no stable interface. An
//! item is `pub(crate)` unless one of them needs it.
//!
//! Each module may use those above it in this list, never those below. The folders inside of a group,
//! such as `inputs`, have an order too. `docs/architecture.md` lists it, and `tests/layers.rs`
//! enforces it.

pub mod base;

pub mod language;

pub mod identity;

pub mod inputs;

pub mod engine;

pub mod views;

pub mod network;

pub mod lsp;

pub mod cli;

#[cfg(test)]
mod fixture;
