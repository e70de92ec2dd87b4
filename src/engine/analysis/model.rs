//! What does a snapshot remember about the revision that it is compared with?

mod abandoned_state;
mod cut_searches;
mod orphaned_use;
mod retirements;

pub use abandoned_state::{AbandonedState, DeploymentDifference};
pub use cut_searches::CutSearches;
pub(crate) use orphaned_use::OrphanedUse;
pub(crate) use retirements::Retirements;
