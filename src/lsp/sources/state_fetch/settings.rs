//! Runs the automatic fetches of remote state and modules that the user can enable in the editor's
//! settings: after saving a file, and at a fixed interval.
//!
//! Unlike the background polls in `keep_current`, these are full fetches and may run Terraform,
//! OpenTofu or Terragrunt. They are skipped in untrusted workspaces and in repositories that the
//! user has refused.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use gantrycd_fetch::{StackFilter, find_package_requests};
use tokio::time::Instant;

use super::StateFetcher;
use super::fetch;
use super::request::{FetchRequest, WorkspaceTargets};
use crate::runtime::{clock, tasks};

/// How often to check whether a periodic fetch is due.
const POLL_INTERVAL: Duration = Duration::from_secs(5);

impl StateFetcher {
    /// Starts fetching state and modules for the stacks that use a saved file, if the user has
    /// enabled fetching on save.
    pub(crate) fn fetch_after_save(self: &Arc<Self>, path: &Path) {
        let is_enabled = self
            .analysis
            .view
            .borrow()
            .editor_settings
            .states
            .refresh_on_save;
        if !is_enabled || !self.session.is_trusted() {
            return;
        }
        self.saved_files.lock().insert(path.into());
        tasks::spawn(self.clone().fetch_saved());
    }

    async fn fetch_saved(self: Arc<Self>) {
        let _lock = self.fetch_lock.lock().await;
        let saved_files = std::mem::take(&mut *self.saved_files.lock());
        if saved_files.is_empty() {
            return;
        }
        let view = self.analysis.view().await;
        let Ok(mut workspace_targets) = FetchRequest::all().targets(&self, &view) else {
            return;
        };
        let mut directories = BTreeSet::new();
        for snapshot in view.snapshots() {
            let files = saved_files.iter().filter_map(|path| snapshot.file(path));
            let stacks = files.flat_map(|file| snapshot.stacks_of(file));
            directories.extend(stacks.map(|id| snapshot.stacks.lazy(id).directory.clone()));
        }
        for workspace in &mut workspace_targets {
            let snapshot = &workspace.snapshot;
            (workspace.states).retain(|target| directories.contains(&target.directory));
            let names = directories.iter().map(|it| it.to_string_lossy().into());
            let stacks = StackFilter::Named(names.collect());
            workspace.modules = find_package_requests(snapshot, &workspace.settings, &stacks);
        }
        self.fetch_in_background(workspace_targets).await;
    }

    /// Fetches the targets, except in repositories that the user has refused. No notification is
    /// shown, so failures only appear in the log and the status.
    async fn fetch_in_background(self: &Arc<Self>, mut workspace_targets: Vec<WorkspaceTargets>) {
        for workspace in &mut workspace_targets {
            workspace.remove_refused(self, false);
        }
        workspace_targets.retain(|workspace| !workspace.is_empty());
        if !workspace_targets.is_empty() {
            let cancel = self.shutdown.child_token();
            fetch(self, workspace_targets, false, &cancel, None).await;
        }
    }
}

/// Fetches state and modules for all stacks at the interval that the user has configured. Never
/// returns.
pub(crate) async fn run_periodic_fetch(fetcher: Arc<StateFetcher>) {
    let mut timer = FetchTimer(clock::now());
    loop {
        clock::sleep(POLL_INTERVAL).await;
        let interval = fetcher
            .analysis
            .view
            .borrow()
            .editor_settings
            .states
            .refresh_interval();
        if !timer.is_due(interval, clock::now()) || !fetcher.session.is_trusted() {
            continue;
        }
        let _lock = fetcher.fetch_lock.lock().await;
        let view = fetcher.analysis.view().await;
        if let Ok(workspace_targets) = FetchRequest::all().targets(&fetcher, &view) {
            fetcher.fetch_in_background(workspace_targets).await;
        }
    }
}

/// Holds the time when the last periodic fetch started, or when the user enabled periodic fetches.
struct FetchTimer(Instant);

impl FetchTimer {
    /// Returns whether a fetch is due, and starts the next interval if it is. While `interval` is
    /// `None`, the timer keeps being reset.
    fn is_due(&mut self, interval: Option<Duration>, now: Instant) -> bool {
        let is_due = interval.is_some_and(|interval| now.duration_since(self.0) >= interval);
        if is_due || interval.is_none() {
            self.0 = now;
        }
        is_due
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fetches_at_the_set_interval() {
        let start = Instant::now();
        let mut timer = FetchTimer(start);
        let mut fetch_count = |from: u64, to: u64, minutes: Option<u64>| {
            let interval = minutes.map(|it| Duration::from_secs(60 * it));
            let polls = (from..to).map(|minute| start + Duration::from_secs(60 * minute));
            polls.filter(|it| timer.is_due(interval, *it)).count()
        };
        assert_eq!(fetch_count(0, 60, None), 0);
        assert_eq!(
            fetch_count(60, 69, Some(10)),
            0,
            "the interval starts when the user enables it"
        );
        assert_eq!(fetch_count(69, 120, Some(10)), 6);
        assert_eq!(fetch_count(120, 180, None), 0);
    }
}
