//! Tests with real programs: editors, PostgreSQL, OpenTofu, Terraform and their providers.
//!
//! A test whose program is missing is skipped, or uses recorded answers.

mod editors;
mod index;
mod packaging;
mod real_provider;
mod refresh;
mod support;
mod terraform;
