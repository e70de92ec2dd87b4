//! Tests for the `views` crate: the stack graph, editor features, reports and setup suggestions.

mod graph;
mod ide;
mod report;
mod setup;
