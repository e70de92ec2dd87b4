//! Predicts the next apply of each stack, compares all stacks, and reports findings.

pub mod analysis;
pub mod checks;
pub mod claims;
pub mod plan;
