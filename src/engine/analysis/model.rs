//! Plain data types that a `Snapshot` keeps from its comparison with the base revision: state left
//! behind at an old address, dependencies that a change removes along with their objects, and
//! searches truncated by a limit.
//!
//! The code that computes them is in the `revision` and `harm` modules.

mod abandoned_state;
mod retirements;
mod truncated_searches;

pub use abandoned_state::{AbandonedState, DeploymentDifference};
pub(crate) use retirements::Retirements;
pub use truncated_searches::TruncatedSearches;
