//! Unit tests for the four engine crates.

mod analysis;
mod checks;
mod claims;
mod plan;
