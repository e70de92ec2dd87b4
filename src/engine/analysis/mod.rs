//! Analyses a workspace: configuration and states → an immutable [`Snapshot`], its update after an
//! edit, and the difference between two of them.

mod abandoned_states;
mod address_arguments;
mod cached_queries;
mod configuration_digest;
mod conflicts;
mod coverage;
mod data_losses;
mod deleted_blocks;
mod diff;
mod elsewhere;
mod file_entries;
mod indexes;
mod labels;
mod module_nodes;
mod order;
mod output_values;
mod outputs;
mod overview;
mod passed_values;
mod pinned_files;
mod preview;
mod revision;
mod skipped_files;
mod snapshot;
mod stack_cache;
mod stack_moves;
mod state_conflicts;
mod state_gap;
mod tag_destination;
mod touched;
mod units;
mod unplanned;
mod unread_paths;
mod update;
mod uses;
mod workspace_prefixes;

pub(crate) use abandoned_states::{
    AbandonedState, StateContent, find_abandoned_copy, find_abandoned_states, find_heirs_of_copy,
    is_state_written,
};
pub(crate) use address_arguments::locate_new_address;
pub(crate) use conflicts::find_conflicts;
pub(crate) use coverage::{
    Coverage, Gap, count_coverage, count_reviewed_coverage, count_stack_coverage,
};
pub(crate) use data_losses::{find_data_losses, list_named_moves};
pub use diff::SnapshotDiff;
pub(crate) use labels::{ScopeContradiction, find_scope_contradictions, list_set_scopes};
pub(crate) use order::find_order_conflicts;
pub(crate) use output_values::{OutputLoss, find_output_losses};
pub(crate) use outputs::{output_owners_digest, unstable_output_owners};
pub(crate) use passed_values::{ValueEffect, ValueHarm, find_value_harms};
pub(crate) use preview::{Preview, build_preview, is_widely_shared};
pub(crate) use revision::{
    MergedStack, OlderSnapshot, find_merged_stacks, locate_deletion, locate_edit,
};
pub(crate) use skipped_files::is_skipped;
pub(crate) use snapshot::ModuleNodeRef;
pub use snapshot::Snapshot;
pub(crate) use stack_moves::{
    StackMove, UNFINISHED_MOVE, declaration_locations, find_move_candidates,
};
pub(crate) use state_gap::{StateGap, find_state_gap};
pub(crate) use tag_destination::{TagDestination, find_tag_destination, supports_block};
pub(crate) use touched::{ChangeReach, TouchedObject};
pub use update::{Analyzer, analyze};
pub(crate) use update::{EditedFiles, MAX_ACTIVE_STACKS};
pub(crate) use uses::{
    configured_uses, find_configured_losses, find_holder, find_second_matches,
    has_new_configured_uses, is_needed_by_others, known_configured_losses, prepare_users,
    row_coverage,
};
