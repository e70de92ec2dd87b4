//! Tests for the `analysis` crate, which builds a `Snapshot` of all stacks and works out how they
//! affect each other.

mod harm;
mod snapshot;
