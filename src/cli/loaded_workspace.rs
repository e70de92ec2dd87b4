//! Loads and analyzes a workspace for a CLI command.
//!
//! `LoadedWorkspace` bundles the resulting `Snapshot` (the immutable analysis of all stacks) with
//! what a command needs to update it, and with the statistics and other facts that end up in the
//! report.

use std::path::Path;
use std::sync::Arc;
use std::time::Instant;

use gantrycd_analysis::{Analyzer, Snapshot};
use gantrycd_identity::IdentityRegistry;
use gantrycd_inputs::project::{GivenPlan, Workspace};

use super::index::lookup::IndexSummary;
use super::index::requirements::OutdatedState;
use super::progress::with_progress_bar;
use super::since::SinceResult;
use super::stats::Stats;

pub(super) struct LoadedWorkspace {
    pub(super) snapshot: Snapshot,
    /// The number of configuration files.
    pub(super) files: usize,
    /// Input sizes and timings for `--stats`.
    pub(super) stats: Stats,
    pub(super) cache: Option<UnsavedCache>,
    /// Kept along with `analyzer` so that the snapshot can be recomputed, for example with results
    /// from the organization index.
    pub(super) workspace: Workspace,
    pub(super) analyzer: Analyzer,
    pub(super) index: IndexSummary,
    /// The stacks whose local state is older than the version in the organization index.
    pub(super) outdated_states: Vec<OutdatedState>,
    /// The comparison with the base revision. Only set by `check --since`.
    pub(super) review: Option<SinceResult>,
}

/// A guard that saves the snapshot's cache when dropped.
pub(super) struct UnsavedCache(Snapshot);

impl Drop for UnsavedCache {
    fn drop(&mut self) {
        self.0.save_cache();
    }
}

impl LoadedWorkspace {
    pub(super) fn new(mut workspace: Workspace) -> Self {
        let start = Instant::now();
        let mut analyzer = Analyzer::default();
        let (snapshot, _) = analyzer.update(&mut workspace);
        Self {
            stats: Stats::new(&workspace, &snapshot, start.elapsed()),
            files: workspace.file_count(),
            cache: Some(UnsavedCache(snapshot.clone())),
            snapshot,
            workspace,
            analyzer,
            index: IndexSummary::OFF,
            outdated_states: Vec::new(),
            review: None,
        }
    }

    /// Reads the workspace from disk again, without printing any warnings.
    pub(super) fn reload(&self) -> Self {
        Self::new(open_workspace(&self.snapshot.root, &[]))
    }

    /// Returns the snapshot that the reported findings refer to, which is the review's own snapshot
    /// after `--since`.
    pub(super) fn checked_snapshot(&self) -> &Snapshot {
        (self.review.as_ref()).map_or(&self.snapshot, |review| &review.snapshot)
    }
}

pub(super) fn open_workspace(root: &Path, plans: &[Arc<GivenPlan>]) -> Workspace {
    let registry = Arc::new(IdentityRegistry::built_in());
    with_progress_bar(|progress| {
        let mut workspace = Workspace::open_without_states(root, registry, progress);
        workspace.use_plans(plans);
        workspace.use_cache();
        workspace.load_all();
        workspace
    })
}
