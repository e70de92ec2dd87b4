//! Plain data types that a `Snapshot` keeps from its comparison with the base revision: state left
//! behind at an old address, dependencies that a change removes along with their objects, and
//! searches truncated by a limit. The name of a loss is defined here too.
//!
//! The code that computes them is in the `revision` and `harm` modules.

mod abandoned_state;
mod named_loss;
mod retirements;
mod truncated_searches;

pub use abandoned_state::{AbandonedState, DeploymentDifference};
pub use named_loss::NamedLoss;
pub(crate) use retirements::Retirements;
pub use truncated_searches::TruncatedSearches;
