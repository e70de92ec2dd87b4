//! Which stacks has a workspace, and what is known about each one with and without its plan?

mod coverage;
mod inspection;
mod lazy_stack;
mod outline;
mod output_readers;
mod planning;
mod possible_states;
mod redaction;
mod stack_list;
mod summary;
mod used_paths;

pub use coverage::{GapExtent, ResourceCoverage};
pub use lazy_stack::{LazyStack, PinnedFiles};
pub use outline::StackOutline;
pub use planning::plan_stack;
pub use possible_states::PossibleState;
pub use redaction::Redaction;
pub use stack_list::Stacks;
pub use summary::StackSummary;
