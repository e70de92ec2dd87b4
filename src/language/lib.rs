//! Parses and evaluates HCL.

pub mod eval;
pub mod syntax;
