//! Analyzes a whole workspace, turning the configuration and state of all its stacks into an
//! immutable [`Snapshot`]. All findings, hovers and graphs are computed from a snapshot.
//!
//! This crate ties together `gantrycd_plan`, which predicts each stack's next apply, and
//! `gantrycd_claims`, which compares the stacks. `analyze` builds a snapshot once. An `Analyzer`
//! keeps it up to date, reusing whatever an edit didn't affect and reporting the rest in a
//! `SnapshotDiff`. Further queries, such as `find_conflicts`, are functions that take a
//! `&Snapshot`.
//!
//! Each module may only depend on those listed above it:
//!
//! | Module | Purpose |
//! |---|---|
//! | `model` | Defines what a snapshot remembers about the base revision |
//! | `scopes` | Decides whether two stacks share an account that neither one names |
//! | `hidden_copies` | Looks for an object in code whose names we can't compare |
//! | `snapshot` | Builds the snapshot, and updates it when files or state change |
//! | `harm` | Finds applies that would break another stack |
//! | `revision` | Compares with the base revision, which also substitutes for missing state |
//! | `merge` | Simulates merging the base commits that a branch doesn't have yet |
//! | `coverage` | Counts the resources that couldn't be compared, and explains why |
//! | `losses` | Names what a change destroys, as the comments that accept it do |

mod coverage;
mod harm;
mod hidden_copies;
mod losses;
mod merge;
mod model;
mod revision;
mod scopes;
mod snapshot;

pub use coverage::{Coverage, Gap, count_coverage, count_reviewed_coverage, count_stack_coverage};
pub use harm::abandoned_states::{
    StateContent, find_abandoned_copy, find_abandoned_states, find_stacks_relocated_from_copy,
    is_state_written,
};
pub use harm::address_arguments::locate_new_address;
pub use harm::changed_values::{OutputRef, ValueEffect, ValueHarm, ValueSource};
pub use harm::conflicts::find_conflicts;
pub use harm::data_losses::{find_data_losses, name_row_loss};
pub use harm::order::find_order_conflicts;
pub use harm::origins::{
    adds_resource, has_newly_unread_code, has_stale_state, is_added_by_change, is_import_added,
    is_in_foreign_state, is_removed_in_base, list_applied_edits,
};
pub use harm::outputs::unstable_output_owners;
pub use harm::overview::{
    may_have_harm, second_matches, stack_moves, truncated_searches, value_harms,
};
pub use harm::separate_objects::ClaimedObjects;
pub use harm::stack_moves::{
    StackMove, UNFINISHED_MOVE, declaration_locations, find_move_candidates,
};
pub use harm::state_gap::{StateGap, find_state_gap};
pub use harm::truncated_searches::find_truncated_links;
pub use harm::uses::{
    configured_uses, find_configured_losses, find_deletion_blocker, is_needed_by_others,
    known_configured_losses, prepare_users, row_coverage,
};
pub use losses::naming::{name_conflict_losses, name_downstream_loss, name_loss, name_state_loss};
pub use losses::suggestions::write_acceptances;
pub use losses::unused_comments::{UnusedAcceptance, find_unused_acceptances};
pub use merge::Branch;
pub use model::{AbandonedState, DeploymentDifference, NamedLoss, TruncatedSearches};
pub use revision::affected::{FormerAddress, ObjectChange};
pub use revision::code_losses::{
    code_losses, find_missing_move, has_current_state, list_losing_environments,
};
pub use revision::environments::{candidate_files, is_environment_file};
pub use revision::former_objects::{FormerObject, former_objects};
pub use revision::possible_sources::{SourceLosses, find_source_losses};
pub use revision::retirements::list_retirements;
pub use revision::touched::{ChangeReach, TouchedObject};
pub use revision::unchecked_edits::{EditEffect, EditObstacle, UncheckedEdit};
pub use revision::{AbsorbedStack, OlderSnapshot, find_absorbed_stacks, list_assumed_defaults};
pub use scopes::{has_same_login, has_several_scopes};
pub use snapshot::acceptances::{Acceptance, find_acceptance, is_reviewed};
pub use snapshot::added_comments::is_comment_added;
pub use snapshot::bases::{BaseRevision, BaseRevisions};
pub use snapshot::diff::SnapshotDiff;
pub use snapshot::edits::{list_edits, locate_deletion, locate_edit, locate_former_text};
pub use snapshot::interrupt::Interrupt;
pub use snapshot::labels::{ScopeContradiction, find_scope_contradictions, list_set_scopes};
pub use snapshot::lone_module::{list_module_files, lone_module};
pub use snapshot::merge::Merge;
pub use snapshot::skipped_files::is_skipped;
pub use snapshot::tag_destination::{TagDestination, find_tag_destination, supports_block};
pub use snapshot::update::{Analyzer, Draft, EditedFiles, MAX_ACTIVE_STACKS, analyze};
pub use snapshot::{ModuleNodeRef, Snapshot};

/// Internal items exposed only for `tests/unit`.
#[doc(hidden)]
pub mod internals {
    pub use crate::harm::outputs::find_unknown_reads;
    pub use crate::harm::uses::configured_ids::find_unknown_uses;
    pub use crate::snapshot::line_diff::find_changed_lines;
}
