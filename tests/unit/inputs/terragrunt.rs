//! Tests for Terragrunt support. Each unit (a directory that Terragrunt can apply) is treated as a
//! stack.

mod broken_files;
mod dependencies;
mod downloads;
mod editing;
mod findings;
mod overrides;
mod partial_units;
mod recorded;
mod stacks;
