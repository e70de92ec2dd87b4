//! Tests for the parts of the `network` crate that need the shared test helpers.

mod fetch;
