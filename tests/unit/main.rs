//! Tests of single modules that need a whole workspace, and all tests of the engine and the views.
//!
//! Each file has the path of the module that it tests.

mod engine;
mod identity;
mod inputs;
mod language;
mod network;
mod views;
