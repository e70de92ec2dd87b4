//! Which data sources read an object or an output of another stack, and do they still find it?
//!
//! ```hcl
//! # a: the name was "jobs".
//! resource "aws_sqs_queue" "jobs" { name = "tasks" }
//!
//! # b
//! data "aws_sqs_queue" "jobs" { name = "jobs" }
//! ```
//!
//! After the apply of `a`, each plan of `b` fails.

pub(crate) mod aliases;
pub(crate) mod dependencies;
pub(crate) mod new_readers;
pub(crate) mod outputs;
pub(crate) mod readers;
pub(crate) mod searches;
