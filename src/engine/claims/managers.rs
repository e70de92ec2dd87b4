//! Do two stacks manage the same object, or the same part of it?
//!
//! ```hcl
//! # a
//! resource "aws_sqs_queue" "jobs" { name = "jobs" }
//!
//! # b
//! resource "aws_sqs_queue" "work" { name = "jobs" }
//! ```
//!
//! Each apply overwrites the settings of the other stack, and either one can destroy the queue.

pub(crate) mod duplicates;
pub(crate) mod families;
pub(crate) mod ignored_managers;
pub(crate) mod overlap_queries;
pub(crate) mod overlaps;
pub(crate) mod unknown_scopes;
