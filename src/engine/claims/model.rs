//! What does a search between stacks return?
//!
//! If `a` destroys a bucket that `b` reads, the result is one `Conflict`. Its cause is the resource
//! of `a`, its `Victim` is the data source of `b`, and its `Harm` is that the reader breaks.

mod conflict;
mod dependency;
mod duplicate;
mod grade;
mod harm;
mod keys;
mod missing_output;
mod timing;
mod victims;
mod wait_reason;

pub use conflict::{Conflict, ConflictSubject, HarmDoubt, Victim, WeakUse};
pub use dependency::StackDependency;
pub use duplicate::Duplicate;
pub(crate) use duplicate::{Claimants, Families, Family};
pub use grade::{Grade, Uncertainty};
pub use harm::{Harm, Usage, harm};
pub use keys::{ObjectKey, RowOrStack, RowRef, SharedKey};
pub use missing_output::MissingOutput;
pub use timing::Timing;
pub use victims::Victims;
pub use wait_reason::WaitReason;
