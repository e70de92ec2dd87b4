//! Tests with real programs, or with their recorded answers: editors, PostgreSQL, OpenTofu, Terraform
//! and their providers.

mod editors;
mod index;
mod packaging;
mod tools;
