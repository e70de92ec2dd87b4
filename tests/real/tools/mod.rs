//! OpenTofu, Terraform, Terragrunt and the providers judge our predictions.

pub mod provider;
mod servers;
mod terraform;
