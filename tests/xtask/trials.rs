//! Checks that run through `cargo xtask` instead of `cargo test`, because they need local clones of
//! public Terraform modules in `GANTRYCD_MODULE_CLONES`. Unlike the tasks in `recorders`, they save
//! nothing.

pub mod large_move;
pub mod organization;
