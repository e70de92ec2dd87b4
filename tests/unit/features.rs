//! Tests for the optional features that need the shared test helpers.

mod fetch;
mod graph;
mod rename;
