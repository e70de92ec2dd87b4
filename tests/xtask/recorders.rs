//! Tasks that run Terraform, OpenTofu, Terragrunt and real providers to produce the recordings that
//! `tests/real/tools` replays.

pub mod arns;
pub mod edits;
pub mod fixes;
pub mod imports;
pub mod indirect_reads;
pub mod judge;
mod offline_plan;
pub mod organization;
pub mod overlaps;
pub mod replacements;
pub mod servers;
pub mod unit_readers;
