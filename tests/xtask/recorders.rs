//! Tasks that run Terraform, OpenTofu, Terragrunt and real providers, and save the results in
//! `tests/data/recordings`. The real runs take minutes, so the tests in `tests/real/tools` compare
//! gantrycd-ls with these recordings instead. Run a task with `cargo xtask NAME`.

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
