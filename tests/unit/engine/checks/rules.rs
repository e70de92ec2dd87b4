//! Tests for individual checks, grouped like their source files.

mod comments;
mod inputs;
mod stacks;
mod tags;
