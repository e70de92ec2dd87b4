//! Tests for the `plan` crate, which predicts the next apply of a single stack.

mod evaluation;
mod model;
mod predict;
