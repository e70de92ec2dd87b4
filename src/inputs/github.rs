//! GitHub settings as code: a repository's deployment environments and Actions variables. The
//! `github` commands sync these with GitHub, and the analysis reads them because workflows can pass
//! the variables to Terraform.
//!
//! [`mod@file`] reads the declarations in `.github/settings.hcl`. The analysis makes no network
//! requests, so [`repository`] combines that file with the [`workflows`] and the [`cache`] left by
//! the last `github` command. [`inputs`] then computes the values that reach a stack.

pub mod cache;
pub mod file;
pub mod inputs;
pub mod names;
pub mod paths;
pub mod repository;
pub mod scope;
pub mod workflows;
