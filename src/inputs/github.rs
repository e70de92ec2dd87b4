//! GitHub settings as code: environments and Actions variables of a repository.
//!
//! [`mod@file`] reads what `.github/settings.hcl` declares.
//!
//! The analysis sends no requests. [`repository`] joins the settings file, the [`workflows`], and
//! the [`cache`] of the last command. [`inputs`] computes the values that reach a stack.

pub mod cache;
pub mod file;
pub mod inputs;
pub mod names;
pub mod paths;
pub mod repository;
pub mod scope;
pub mod workflows;
