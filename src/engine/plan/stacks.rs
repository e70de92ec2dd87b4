//! Holds the stacks of a workspace and plans them on demand. Planning a stack means working out
//! what its next apply does, which is too slow to repeat for every stack after each edit.
//!
//! ```hcl
//! # network
//! resource "aws_vpc" "main" { cidr_block = "10.0.0.0/16" }
//!
//! # app: the user edits only this stack.
//! resource "aws_sqs_queue" "jobs" { name = "jobs-v2" }
//! ```
//!
//! Only `app` is planned again. The cross-stack checks need just a few results from `network`, and
//! those are cached, so it remains an unplanned `LazyStack` until a query needs its resources.

mod coverage;
mod inspection;
mod lazy_stack;
mod outline;
mod output_readers;
mod planning;
mod possible_states;
mod redaction;
mod replan;
mod stack_list;
mod summary;
mod uncompared_blocks;
mod used_paths;

pub use coverage::{GapExtent, ResourceCoverage};
pub use lazy_stack::{LazyStack, PinnedFiles};
pub use outline::StackOutline;
pub use planning::plan_stack;
pub use possible_states::PossibleState;
pub use redaction::Redaction;
pub use replan::{GivenValues, replan};
pub use stack_list::Stacks;
pub use summary::StackSummary;
