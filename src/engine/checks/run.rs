//! Runs the checks to produce a workspace's findings, and keeps them up to date as files are
//! edited.
//!
//! `CheckRunner` drives the process: it runs each enabled check, applies the settings from
//! `gantrycd.hcl` and the editor, and hides findings that an `allow` comment suppresses.
//! `FixLister` computes quick fixes for the findings on demand.

pub(crate) mod allow;
mod covered_losses;
mod finding_cache;
mod finding_store;
mod fix_lister;
mod ignored_calls;
pub(crate) mod moved_objects;
mod runner;
mod settings;
mod shared_files;
mod shared_state_losses;

use gantrycd_analysis::Snapshot;
use gantrycd_inputs::settings::Settings;

use crate::model::Finding;

pub use finding_store::FindingsByFile;
pub(crate) use finding_store::list_files;
pub use fix_lister::{FixLister, list_fixes};
pub use runner::CheckRunner;
pub use settings::{has_settings_errors, read_editor_settings};

/// Runs all enabled checks and returns the findings, sorted by file and location. The `editor`
/// settings override `gantrycd.hcl`.
pub fn run(snapshot: &Snapshot, editor: &Settings) -> Vec<Finding> {
    run_for_filter(snapshot, editor, &[]).0
}

/// Like [`run`], for a caller that is going to filter out the `unreported` codes. Also returns the
/// losses that `allow` comments accept.
pub fn run_for_filter(
    snapshot: &Snapshot,
    editor: &Settings,
    unreported: &[&'static str],
) -> (Vec<Finding>, Vec<Finding>) {
    let runner = CheckRunner::for_filter(snapshot, editor, unreported);
    let mut findings = runner.into_vec_with_accepted_losses();
    let is_accepted = |it: &mut Finding| !it.losses.is_empty() && allow::is_accepted(snapshot, it);
    let accepted = findings.extract_if(.., is_accepted).collect();
    crate::remedies::confirm_advice(snapshot, findings.iter_mut().map(|it| (it, true)).collect());
    (findings, accepted)
}
