//! Tests for the analysis of breaking changes between stacks, and of what couldn't be checked.

mod coverage;
mod outputs;
mod uses;
