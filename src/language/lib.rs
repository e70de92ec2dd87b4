//! Parses and evaluates HCL, the language that Terraform configuration is written in.
//!
//! - `syntax` contains error-tolerant parsers for HCL, JSON and YAML. Files are often invalid while
//!   they are being edited, so an `HclFile` splits the text into top-level chunks, confines a
//!   syntax error to its chunk, and parses block bodies on demand.
//! - `eval` builds on `syntax`. Its `evaluate` function takes an `Expression` and a `Scope`, which
//!   resolves references, and returns a `Value`. Values remember where they were written, so that
//!   diagnostics can point there, and anything that can't be determined is unknown.
//!
//! Modules, state and stacks are handled by the crates above this one.

pub mod eval;
pub mod syntax;
