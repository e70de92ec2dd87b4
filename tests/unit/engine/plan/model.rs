//! Tests for the types that represent a stack and its predicted changes.

mod footprint;
mod query_cache;
mod reason;
mod stack;
