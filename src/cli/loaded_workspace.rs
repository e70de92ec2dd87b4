//! A workspace and its first snapshot, as a command uses them.

use std::path::Path;
use std::sync::Arc;
use std::time::Instant;

use gantrycd_analysis::{Analyzer, Snapshot};
use gantrycd_checks::{self as checks, Finding};
use gantrycd_identity::IdentityRegistry;
use gantrycd_inputs::project::{GivenPlan, Workspace};
use gantrycd_inputs::settings::Settings;

use super::index::lookup::IndexSummary;
use super::index::requirements::OutdatedState;
use super::progress::with_progress_bar;
use super::since::SinceResult;
use super::stats::Stats;

pub(super) struct LoadedWorkspace {
    pub(super) snapshot: Snapshot,
    /// The number of configuration files.
    pub(super) files: usize,
    /// Counts and timings, for `--stats`.
    pub(super) stats: Stats,
    pub(super) cache: Option<UnsavedCache>,
    /// These two update the snapshot with the answers of the organization index.
    pub(super) workspace: Workspace,
    pub(super) analyzer: Analyzer,
    pub(super) index: IndexSummary,
    /// The states that are older than their versions in the organization index.
    pub(super) outdated_states: Vec<OutdatedState>,
    /// Only after `check --since`.
    pub(super) review: Option<SinceResult>,
}

/// Dropping it saves the cache.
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

    /// Reads the workspace again, without warnings.
    pub(super) fn reload(&self) -> Self {
        Self::new(open_workspace(&self.snapshot.root, &[]))
    }

    /// The findings of the whole workspace.
    pub(super) fn find_all(&self) -> Vec<Finding> {
        checks::run(&self.snapshot, &Settings::default())
    }

    /// The snapshot to which the reported findings refer.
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
