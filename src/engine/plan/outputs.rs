//! Finds the outputs that a stack reads from other states, and the changes of its own outputs.

mod blocks;
mod changes;
mod expressions;
mod failures;
mod likeness;
mod readers;
mod refusals;
mod rehearsal;
mod sources;
mod trace;
mod tracer;

pub(super) use blocks::find_output_reads;
pub(crate) use blocks::find_output_reads_in_block;
pub(crate) use changes::{OutputChanges, ShapeChange};
pub(crate) use rehearsal::{
    NextOutputs, ReadVerdict, ReadVerdicts, Rehearsal, predict_output_changes,
};
pub(crate) use sources::OutputSource;
