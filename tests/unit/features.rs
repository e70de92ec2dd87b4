//! Tests for three optional features: fetching state, drawing the stack graph and renaming symbols.

mod fetch;
mod graph;
mod rename;
