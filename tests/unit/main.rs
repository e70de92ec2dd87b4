//! Tests of single modules that need a whole workspace, and all tests of the engine and the views.
//!
//! Each file has the path of the module that it tests. `cases` runs the files in `tests/cases`.

mod cases;
mod engine;
mod identity;
mod inputs;
mod network;
#[path = "../support/tools.rs"]
#[allow(dead_code)]
mod tools;
mod views;
