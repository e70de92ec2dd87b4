//! Unit tests for the `checks` crate. Tests for individual checks are in `rules`.

mod allow_comments;
mod call_sites;
mod cause_sites;
mod fixes;
mod half_typed;
mod harm_fixes;
mod help_pages;
mod ignored_calls;
mod incremental;
mod many_stacks;
mod provider_tests;
mod rules;
mod settings;
#[cfg(unix)]
mod shared_files;
mod standalone_pages;
mod state_age;
mod summaries;
mod user_reports;
mod ways_out;
