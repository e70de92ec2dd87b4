//! Detects stacks that manage the same object, or the same part of one.
//!
//! ```hcl
//! # a
//! resource "aws_sqs_queue" "jobs" { name = "jobs" }
//!
//! # b
//! resource "aws_sqs_queue" "work" { name = "jobs" }
//! ```
//!
//! Each apply overwrites the other stack's settings, and either stack can destroy the queue.
//!
//! Resources with the same identity, as above, are *duplicates*. Different resources that still
//! interfere with each other, such as a DNS zone and a record in it, are *overlaps*.

pub(crate) mod duplicates;
pub(crate) mod families;
pub(crate) mod ignored_managers;
pub(crate) mod overlap_queries;
pub(crate) mod overlaps;
pub(crate) mod unknown_scopes;
