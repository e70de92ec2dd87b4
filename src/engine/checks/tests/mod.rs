//! Tests that concern several checks.

mod allow_comments;
mod cause_sites;
mod half_typed;
mod harm_fixes;
mod help_pages;
mod ignored_calls;
mod incremental;
mod many_stacks;
mod provider_tests;
mod stories;
mod user_reports;
mod ways_out;
