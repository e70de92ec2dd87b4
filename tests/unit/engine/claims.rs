//! Tests for the `claims` crate, which works out which stacks manage or read the same object or
//! state.

mod index;
mod short_ids;
mod state_owners;
mod table;
