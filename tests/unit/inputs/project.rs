//! Tests for loading a workspace and finding its stacks, along with their state and variable
//! values.

mod discovery;
mod loading;
mod states;
mod variables;
