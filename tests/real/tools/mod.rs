//! OpenTofu, Terraform, Terragrunt and the providers judge our predictions.

pub mod provider;
pub mod servers;
pub mod terraform;
