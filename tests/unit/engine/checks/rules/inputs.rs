//! Tests for the checks that report invalid, unreadable or oversized input.

mod analysis_limit;
mod github_settings;
mod hidden_settings;
mod syntax;
mod unreadable_file;
mod unreadable_state;
mod workspace_file;
