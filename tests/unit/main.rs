//! Unit tests for the identity rules, inputs, engine and views. Tests for other modules also live
//! here if they need the shared helpers.
//!
//! File paths mirror those of the modules under test.

mod engine;
mod features;
mod identity;
mod inputs;
mod language;
mod views;
