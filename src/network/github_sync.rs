//! Makes the settings of a GitHub repository equal to its settings file. Only `cli` uses this.
//!
//! [`plan`] compares the file with GitHub, for each of the [`kinds`] of settings. They reach GitHub
//! through the trait in [`service`], which [`api`] implements with HTTP.

pub mod api;
pub mod change;
pub mod kinds;
pub mod plan;
pub(crate) mod service;
