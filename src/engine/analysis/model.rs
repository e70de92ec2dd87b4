//! What does a snapshot remember about the revision that it is compared with?

mod abandoned_state;
mod orphaned_use;
mod retirements;
mod truncated_searches;

pub use abandoned_state::{AbandonedState, DeploymentDifference};
pub(crate) use orphaned_use::OrphanedUse;
pub(crate) use retirements::Retirements;
pub use truncated_searches::TruncatedSearches;
