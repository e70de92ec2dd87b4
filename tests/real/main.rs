//! Tests that use real programs or their recorded results: editors, PostgreSQL, OpenTofu, Terraform
//! and their providers.

mod editors;
mod index;
mod packaging;
mod tools;
