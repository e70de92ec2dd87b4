//! Tests that concern several checks.

mod help_pages;
mod incremental;
mod provider_tests;
mod user_reports;
