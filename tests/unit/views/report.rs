//! Tests for looking up and describing resources, and for escaping the output for Markdown and CI
//! logs.

mod markdown;
mod missing_owner;
mod pipeline_log;
mod query;
mod related;
