//! Implements the `github` commands, which make a repository's environments and Actions variables
//! match its settings file, with a plan and an apply as in Terraform. Only `cli` uses this crate.
//!
//! [`plan`] compares the file with GitHub for each of the [`kinds`] of settings. Both access GitHub
//! through the trait in [`service`], which [`api`] implements over HTTP.

pub mod api;
pub mod change;
pub mod kinds;
pub mod plan;
mod service;
