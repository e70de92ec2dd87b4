//! Finds the data sources that read another stack's objects or outputs, and checks whether they
//! still work after that stack's next apply.
//!
//! ```hcl
//! # a: the queue is renamed from "jobs" to "tasks".
//! resource "aws_sqs_queue" "jobs" { name = "tasks" }
//!
//! # b
//! data "aws_sqs_queue" "jobs" { name = "jobs" }
//! ```
//!
//! Once stack `a` is applied, every plan for `b` fails because the queue `jobs` no longer exists.

pub(crate) mod aliases;
pub(crate) mod dependencies;
pub(crate) mod new_readers;
pub(crate) mod outputs;
pub(crate) mod readers;
pub(crate) mod released;
pub(crate) mod searches;
