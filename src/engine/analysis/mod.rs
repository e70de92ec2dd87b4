//! Analyses a workspace: configuration and states → an immutable [`Snapshot`], its update after an
//! edit, and the difference between two of them.

mod abandoned_states;
mod configuration_digest;
mod configured_ids;
mod conflicts;
mod coverage;
mod data_losses;
mod deleted_blocks;
mod diff;
mod elsewhere;
mod indexes;
mod labels;
mod module_nodes;
mod needed_rows;
mod order;
mod outputs;
mod overview;
mod preview;
mod revision;
mod searches;
mod skipped_files;
mod snapshot;
mod stack_cache;
mod stack_moves;
mod state_conflicts;
mod state_gap;
mod tag_destination;
mod units;
mod unplanned;
mod unread_paths;
mod update;
mod used_objects;
mod workspace_prefixes;

pub(crate) use abandoned_states::{AbandonedState, StateContent};
pub(crate) use coverage::{Coverage, Gap};
pub use diff::SnapshotDiff;
pub(crate) use preview::Preview;
pub(crate) use revision::{MergedStack, OlderSnapshot};
pub(crate) use snapshot::ModuleNodeRef;
pub use snapshot::Snapshot;
pub(crate) use stack_moves::{StackMove, UNFINISHED_MOVE};
pub(crate) use state_gap::StateGap;

pub(crate) use labels::ScopeContradiction;
pub(crate) use tag_destination::TagDestination;
pub use update::{Analyzer, analyze};
pub(crate) use update::{EditedFiles, MAX_ACTIVE_STACKS};
