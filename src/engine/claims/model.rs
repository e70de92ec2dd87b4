//! What does a search between stacks return?
//!
//! If `a` destroys a bucket that `b` reads, the result is one `Conflict`. Its cause is the resource
//! of `a`, its `AffectedConsumer` is the data source of `b`, and its `Harm` is that the reader breaks.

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

pub use confidence::{Ambiguity, Confidence};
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
