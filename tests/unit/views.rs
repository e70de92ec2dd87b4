//! Tests for the `views` crate: editor features, reports and setup suggestions.

mod ide;
mod report;
mod setup;
