//! Turns a snapshot into findings, and these into the problems that a user reads.
//!
//! ```text
//! rules ─► run ─► review ─► problems
//! ```
//!
//! The rules build on `model`, `fixes`, `remedies` and `evidence`. Each folder uses only those
//! before it.
//!
//! For example, a new `cidr_block` replaces a VPC and its subnets, which other stacks read. `rules`
//! has the check for that, and `run` collects its findings. `review` decides whether they are new,
//! and `problems` joins them into one message at the edited line.

mod evidence;
mod fixes;
mod model;
mod problems;
mod remedies;
mod review;
mod rules;
mod run;

pub use evidence::anchors::Anchor;
pub use evidence::calls::locate_claim;
pub use evidence::sides::{FindingGroup, group_by_key};
pub use evidence::state_age::{format_age, published_age};
pub use fixes::download_calls::calls_download;
pub use fixes::move_fix::{DirectoryMove, finish_together};
pub use fixes::opt_out::forbids_opt_out;
pub use fixes::tag_reach::{UnreachedTag, unreached_tag};
pub use fixes::validator::{FixValidator, try_edits};
pub use fixes::{UnsoundState, align_edits, describe_old_state, ignore_comment_fix, scope_fix};
pub use model::codes::SYNTAX;
pub use model::steps::{self, SPLIT_THE_CHANGE};
pub use model::{
    Check, DOWNLOAD_ACTION, Edit, FETCH_ACTION, Finding, Fix, FixKind, Help, MAX_RELATED, Medium,
    Phrase, Severity, Text,
};
pub use problems::{
    DiagnosticText, EditorProblems, EditorReview, FileProblems, Problem, ReportProblems,
    list_state_sources,
};
pub use remedies::advise_on_stale_state;
pub use remedies::moves::advise_on_absorbed_stack;
pub use review::baseline::{Baseline, fingerprints, with_harm};
pub use review::{ComparisonGap, Review, ReviewedFinding, Reviewer};
pub use rules::{ALL, CHECK_CODES, describe_malformed_realm, find_cycles, is_cross_stack};
pub use run::{
    CheckRunner, FindingsByFile, FixLister, has_settings_errors, list_fixes, read_editor_settings,
    run,
};

/// Items that only `tests/unit` uses.
#[doc(hidden)]
pub mod internals {
    pub use crate::fixes::forget_fix::removed_block;
    pub use crate::fixes::keep_fix::keep_fix;
    pub use crate::fixes::move_fix::MoveRefusal;
    pub use crate::fixes::tag_fix::sanitize_realm;
    pub use crate::fixes::validator::contained_edits::are_contained;
}
