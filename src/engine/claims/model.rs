//! The types that describe the results of comparing stacks.
//!
//! The central one is `Conflict`. If stack `a` destroys a bucket that stack `b` reads, the resource
//! in `a` is the cause, the data source in `b` is the `AffectedConsumer`, and the effect is
//! `Harm::Breaks`.

mod confidence;
mod conflict;
mod consumers;
mod dependency;
mod duplicate;
mod harm;
mod keys;
mod missing_output;
mod timing;
mod wait_reason;

pub use confidence::{Ambiguity, Certainty, Confidence};
pub use conflict::{AffectedConsumer, Conflict, ConflictSubject, HarmUncertainty, WeakUse};
pub use consumers::AffectedConsumers;
pub use dependency::StackDependency;
pub use duplicate::Duplicate;
pub(crate) use duplicate::{Claimants, DuplicateFamily, Families};
pub use harm::{Harm, Usage, harm};
pub use keys::{ObjectKey, RowOrStack, RowRef, SharedKey};
pub use missing_output::MissingOutput;
pub use timing::Timing;
pub use wait_reason::WaitReason;
