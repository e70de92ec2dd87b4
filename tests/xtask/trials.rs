//! Runs that record nothing, but need clones of public modules.

pub mod large_move;
pub mod organization;
