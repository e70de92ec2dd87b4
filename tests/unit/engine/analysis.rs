//! Unit tests for the `analysis` crate.

mod harm;
mod snapshot;
