//! Finds the outputs that a stack reads from other states.
//!
//! Only names are known here. The values of outputs are never read.

mod blocks;
mod expressions;
mod sources;
mod trace;
mod tracer;

pub(super) use blocks::find_output_reads;
pub(crate) use blocks::find_output_reads_in_block;
pub(crate) use sources::OutputSource;
