//! Defines the records in the organization index, a PostgreSQL database that makes checks work
//! across repositories.
//!
//! Each repository publishes one row for each fact about its stacks, such as "this resource manages
//! that bucket". Rows are looked up by a hash of their subject, so a repository can find out who
//! else manages or uses its objects.

mod key;
pub mod links;
mod row;
mod usage;

pub use key::IndexKey;
pub use links::is_web_link;
pub use row::{IndexRow, IndexStack, PublishedObject, sanitize};
pub use usage::{IndexUsage, NameHash, PublishedLifecycle, PublishedOverlap, ReadBy, RowDetails};

/// The resource type under which a stack's state is published. Rows of this type are never treated
/// as duplicates.
pub const STATE_TYPE: &str = "terraform_remote_state";
