//! Runs the checks on an analyzed workspace (a `Snapshot`), and groups their findings into the
//! problems that users see.
//!
//! ```text
//! rules ─► run ─► review ─► problems
//! ```
//!
//! For example, changing `cidr_block` forces replacement of a VPC and its subnets, which other
//! stacks read. `rules` contains the check that detects this, and `run` collects its findings.
//! `review` decides whether they are new, and `problems` combines them into one message on the
//! edited line.
//!
//! The central types are `Check`, `Finding`, `Fix` and `Problem`. Call `run` to check a snapshot
//! once, or use a `CheckRunner` to keep the findings up to date across edits.
//!
//! Each module may only depend on those listed above it:
//!
//! | Module | Purpose |
//! |---|---|
//! | `model` | Defines checks, findings and fixes |
//! | `fixes` | Builds quick fixes, and validates that they break nothing else |
//! | `remedies` | Decides which advice is safe to give |
//! | `evidence` | Works out who is affected, how certain that is, and which code causes it |
//! | `rules` | Implements the checks, such as `duplicate-identity` |
//! | `run` | Runs the checks, applying `gantrycd.hcl` and `allow` comments |
//! | `review` | Marks findings as new or existing, compared with the base revision |
//! | `problems` | Groups findings by cause, and decides where to show them |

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
pub use fixes::download_calls::calls_downloaded_module;
pub use fixes::move_fix::{DirectoryMove, finish_together};
pub use fixes::opt_out::forbids_opt_out;
pub use fixes::tag_reach::{UnreachedTag, unreached_tag};
pub use fixes::validator::{FixValidator, try_edits};
pub use fixes::{UnsoundState, align_edits, describe_old_state, ignore_comment_fix, scope_fix};
pub use model::codes::SYNTAX;
pub use model::steps::{self, SPLIT_THE_CHANGE};
pub use model::{
    AcceptanceNote, Check, DOWNLOAD_ACTION, Edit, FETCH_ACTION, Finding, Fix, FixKind, Help,
    MAX_RELATED, Medium, Phrase, Severity, Text,
};
pub use problems::{
    EditorProblems, EditorReview, FileProblems, Place, Problem, ReportProblems, list_state_sources,
};
pub use remedies::advise_on_stale_state;
pub use remedies::moves::advise_on_absorbed_stack;
pub use review::baseline::{Baseline, fingerprints, with_harm};
pub use review::{ComparisonGap, Review, ReviewedFinding, Reviewer};
pub use rules::{
    ALL, CHECK_CODES, describe_malformed_realm, find_cycles, is_cross_stack, list_page_names,
    standalone_page,
};
pub use run::{
    CheckRunner, FindingsByFile, FixLister, has_settings_errors, list_fixes, read_editor_settings,
    run, run_for_filter,
};

/// Internal items exposed only for `tests/unit`.
#[doc(hidden)]
pub mod internals {
    pub use crate::fixes::forget_fix::removed_block;
    pub use crate::fixes::keep_fix::keep_fix;
    pub use crate::fixes::move_fix::MoveRefusal;
    pub use crate::fixes::tag_fix::sanitize_realm;
    pub use crate::fixes::validator::contained_edits::are_contained;
}
