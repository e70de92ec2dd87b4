//! Checks that run as tasks because they need clones of public modules. Unlike the recorders, they
//! save nothing.

pub mod large_move;
pub mod organization;
