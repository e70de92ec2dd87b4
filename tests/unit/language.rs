//! Tests for the `language` crate's HCL parser.

mod syntax;
