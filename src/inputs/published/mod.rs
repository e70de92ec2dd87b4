//! The rows that repositories publish to the organization index, and their keys.

mod key;
pub(crate) mod links;
mod row;
mod usage;

pub use key::IndexKey;
pub(crate) use links::is_web_link;
pub use row::PublishedObject;
pub(crate) use row::{IndexRow, IndexStack, sanitize};
pub use usage::RowDetails;
pub(crate) use usage::{IndexUsage, NameHash, PublishedLifecycle, PublishedOverlap, ReadBy};

/// The type under which the state of a stack is published. Its rows are never duplicates.
pub(crate) const STATE_TYPE: &str = "terraform_remote_state";
