//! Presents a snapshot: explanations, next steps, answers for editors, and the graph.

pub(crate) mod graph;
pub mod ide;
pub(crate) mod report;
pub(crate) mod setup;
