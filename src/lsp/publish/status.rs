//! `gantrycd/status`: numbers about all workspaces, for clients that show them in a status bar.

use std::time::{SystemTime, UNIX_EPOCH};

use gantrycd_analysis::{Coverage, Snapshot, count_coverage};
use gantrycd_base::files::file_name;
use gantrycd_views::setup::{Advisor, CoverageReport};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use tower_lsp::ls_types::notification::Notification;

use crate::analysis::view::AnalysisView;
use crate::analysis::workspaces::AnalysisResult;
use crate::publish::totals::FindingTotals;
use crate::requests::state_hints::{
    RISK, describe_obstacles, fetch_argument, lacks_remote_state, name_fetch_action,
};
use crate::session::Session;
use crate::sources::organization_index::IndexStatus;

/// Sent to clients with the capability `experimental: {gantrycd: {status: true}}`.
enum StatusNotification {}

impl Notification for StatusNotification {
    type Params = WorkspaceStatus;
    const METHOD: &'static str = "gantrycd/status";
}

#[derive(Clone, PartialEq, Eq, Default, Serialize, Deserialize, Debug)]
#[serde(rename_all = "camelCase")]
struct WorkspaceStatus {
    /// The harm of the next applies in words, such as `2 destructions`.
    #[serde(skip_serializing_if = "Option::is_none")]
    harm: Option<String>,
    /// Why the last analysis failed. The other fields then describe an earlier one, or none.
    #[serde(skip_serializing_if = "Option::is_none")]
    failure: Option<String>,
    #[serde(flatten)]
    fetches: FetchStatus,
    stacks: usize,
    coverage: CoverageStatus,
    /// One for each workspace that has a base.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    bases: Vec<BaseStatus>,
    duplicates: usize,
    /// When the oldest stored state was written, in seconds since 1970.
    oldest_state: Option<u64>,
    /// How many states could not be read.
    unreadable: usize,
    /// Whether some states are not loaded yet.
    loading: bool,
    errors: usize,
    warnings: usize,
    /// Changes when the tree of stacks may have changed.
    #[serde(rename = "tree")]
    tree_revision: u64,
    index: IndexStatus,
}

#[derive(Clone, PartialEq, Eq, Default, Serialize, Deserialize, Debug)]
#[serde(rename_all = "camelCase")]
struct CoverageStatus {
    compared: usize,
    total: usize,
    stacks_without_state: usize,
    /// The largest gaps in words, each with its remedy.
    gaps: Vec<String>,
}

#[derive(Clone, PartialEq, Eq, Serialize, Deserialize, Debug)]
#[serde(rename_all = "camelCase")]
struct BaseStatus {
    /// The name of the workspace's directory.
    workspace: String,
    revision: String,
    commits_behind: usize,
}

#[derive(Clone, PartialEq, Eq, Default, Serialize, Deserialize, Debug)]
#[serde(rename_all = "camelCase")]
struct FetchStatus {
    /// Why the last fetch of a state has failed, and what to do.
    #[serde(skip_serializing_if = "Option::is_none")]
    fetch_failure: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    not_kept_current: Option<NotKeptCurrent>,
    /// The argument of `gantrycd.refresh` for the first of these two problems.
    #[serde(skip_serializing_if = "Option::is_none")]
    refresh: Option<Value>,
}

#[derive(Clone, PartialEq, Eq, Serialize, Deserialize, Debug)]
struct NotKeptCurrent {
    stacks: usize,
    /// Why, and what to do.
    message: String,
}

impl FetchStatus {
    /// Each problem is that of the first workspace which has one, because a fetch is for one workspace.
    fn new(session: &Session, view: &AnalysisView) -> Self {
        let mut status = Self::default();
        for snapshot in view.snapshots() {
            let history = session.state_fetcher.history(&snapshot.root);
            if status.fetch_failure.is_none()
                && let Some(failure) = history.describe_failure(snapshot, |_| true)
            {
                status.fetch_failure = Some(failure);
                status.refresh.insert(fetch_argument(snapshot))["stacks"] = "failed".into();
            }
            let obstacles = history.obstacles(snapshot);
            if status.not_kept_current.is_none()
                && let Some(problem) = describe_obstacles(&obstacles)
            {
                status.not_kept_current = Some(NotKeptCurrent {
                    stacks: obstacles.len(),
                    message: format!("{problem} {RISK}"),
                });
                status
                    .refresh
                    .get_or_insert_with(|| fetch_argument(snapshot));
            }
        }
        status
    }
}

#[derive(Default)]
pub(crate) struct StatusReporter {
    /// The coverage of each workspace, and the status for their sum.
    coverage: (Vec<Coverage>, CoverageStatus),
    sent: Option<WorkspaceStatus>,
    tree_revision: u64,
}

impl StatusReporter {
    /// Sends the status if it changed.
    pub(crate) async fn report(
        &mut self,
        session: &Session,
        result: &AnalysisResult,
        totals: &FindingTotals,
    ) {
        if !session.capabilities().shows_status {
            return;
        }
        self.tree_revision += u64::from(result.stacks_changed || totals.has_new_harm);
        if result.stacks_changed || result.all_files_changed {
            self.update_coverage(&result.view);
        }
        let mut coverage = self.coverage.1.clone();
        let workspaces = result.view.workspaces.iter();
        coverage
            .gaps
            .splice(..0, workspaces.flat_map(|it| it.gaps.clone()));
        let status = WorkspaceStatus {
            coverage,
            harm: totals.harm_summary(),
            failure: result.failure.clone(),
            fetches: FetchStatus::new(session, &result.view),
            errors: totals.counts.errors,
            warnings: totals.counts.warnings,
            index: session.index.status(),
            ..WorkspaceStatus::new(&result.view, self.tree_revision)
        };
        if self.sent.replace(status.clone()).as_ref() != Some(&status) {
            session
                .client
                .send_notification::<StatusNotification>(status)
                .await;
        }
    }

    /// The remedies need files, so they are only searched if the coverage has changed.
    fn update_coverage(&mut self, view: &AnalysisView) {
        let settings = |snapshot: &Snapshot| snapshot.merged_settings(&view.editor_settings).states;
        let now = SystemTime::now();
        let all = Vec::from_iter(
            view.snapshots()
                .map(|it| count_coverage(it, &settings(it), now)),
        );
        if all == self.coverage.0 {
            return;
        }
        let mut sum = CoverageStatus::default();
        for (snapshot, coverage) in view.snapshots().zip(&all) {
            let advisor = Advisor::quick(snapshot, settings(snapshot));
            let report = CoverageReport::from_coverage(&advisor, coverage);
            sum.compared += report.compared;
            sum.total += report.total;
            sum.stacks_without_state += report.stacks_without_state();
            // A fetch closes most gaps of the set-up, so their own advice would mislead.
            let lines = if snapshot.stacks.iter_lazy().any(|it| lacks_remote_state(it)) {
                report.lines_above_step()
            } else {
                report.summary_lines()
            };
            sum.gaps
                .extend(lines.iter().map(|it| name_fetch_action(it)));
        }
        self.coverage = (all, sum);
    }
}

impl WorkspaceStatus {
    fn new(view: &AnalysisView, tree_revision: u64) -> Self {
        let mut status = Self {
            loading: view.is_partial,
            tree_revision,
            ..Self::default()
        };
        let mut oldest = None;
        for workspace in &view.workspaces {
            let snapshot = &workspace.snapshot;
            status
                .bases
                .extend(workspace.base.as_ref().map(|base| BaseStatus {
                    workspace: file_name(&snapshot.root).to_owned(),
                    revision: base.name.clone(),
                    commits_behind: base.change.commits_behind,
                }));
            status.stacks += snapshot.stacks.len();
            status.duplicates += snapshot.duplicate_count();
            status.unreadable += snapshot
                .stacks
                .iter_lazy()
                .map(|it| it.unreadable.len())
                .sum::<usize>();
            let states = snapshot
                .stacks
                .iter_lazy()
                .filter_map(|stack| stack.local_state());
            oldest = states
                .filter_map(|state| state.modified)
                .chain(oldest)
                .min();
        }
        let oldest = oldest.and_then(|time| time.duration_since(UNIX_EPOCH).ok());
        status.oldest_state = oldest.map(|duration| duration.as_secs());
        status
    }
}
