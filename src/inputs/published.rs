//! The rows that repositories publish to the organization index, and their keys.

mod key;
pub mod links;
mod row;
mod usage;

pub use key::IndexKey;
pub use links::is_web_link;
pub use row::{IndexRow, IndexStack, PublishedObject, sanitize};
pub use usage::{IndexUsage, NameHash, PublishedLifecycle, PublishedOverlap, ReadBy, RowDetails};

/// The type under which the state of a stack is published. Its rows are never duplicates.
pub const STATE_TYPE: &str = "terraform_remote_state";
