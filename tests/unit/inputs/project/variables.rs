//! Tests for where a stack's input variables get their values.

mod input_sources;
