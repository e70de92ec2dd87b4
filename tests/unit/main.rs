//! All tests of the identity rules, the inputs, the engine and the views, and those tests of other
//! modules that need shared helpers.
//!
//! Each file has the path of the module that it tests.

mod engine;
mod identity;
mod inputs;
mod language;
mod network;
mod views;
