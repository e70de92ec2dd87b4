//! Tests our predictions against the real OpenTofu, Terraform, Terragrunt and providers.

pub mod provider;
pub mod servers;
pub mod terraform;
