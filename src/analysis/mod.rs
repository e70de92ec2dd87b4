//! Analyses a workspace: configuration and states → an immutable [`Snapshot`], its update after an
//! edit, and the difference between two of them.

mod deleted_blocks;
mod diff;
mod indexes;
mod module_nodes;
mod snapshot;
mod tag_destination;
mod update;

pub use diff::SnapshotDiff;
pub use snapshot::{ModuleNodeRef, Snapshot};
pub use tag_destination::TagDestination;
pub use update::{Analyzer, MAX_ACTIVE_STACKS, analyze};
