//! Sends `gantrycd/status`, a custom notification that editor plugins display in their status bar.
//!
//! It summarizes all open workspaces: the number of stacks, errors and warnings, the breaking
//! changes that the next applies would cause, how much could be checked, and any trouble fetching
//! state. It is only sent when something has changed, and new findings are held back while the user
//! is typing.

use std::sync::Arc;
use std::time::UNIX_EPOCH;

use gantrycd_base::files::file_name;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use tower_lsp::ls_types::notification::Notification;

use crate::analysis::coverage::CoverageStatus;
use crate::analysis::view::AnalysisView;
use crate::analysis::workspaces::AnalysisResult;
use crate::publish::totals::FindingTotals;
use crate::session::Session;
use crate::session::typing::Typing;
use crate::sources::organization_index::{IndexStatus, OrganizationIndex};
use crate::sources::state_fetch::StateFetcher;
use crate::sources::state_fetch::wording::{RISK, describe_obstacles, fetch_argument};

/// Sent to clients with the capability `experimental: {gantrycd: {status: true}}`.
enum StatusNotification {}

impl Notification for StatusNotification {
    type Params = WorkspaceStatus;
    const METHOD: &'static str = "gantrycd/status";
}

#[derive(Clone, PartialEq, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct WorkspaceStatus {
    /// A summary of how the next applies would affect other stacks, such as `2 destructions`.
    #[serde(skip_serializing_if = "Option::is_none")]
    harm: Option<String>,
    /// Why the last analysis failed. When this is set, the other fields describe an earlier
    /// analysis, if there was one.
    #[serde(skip_serializing_if = "Option::is_none")]
    failure: Option<String>,
    #[serde(flatten)]
    fetches: FetchStatus,
    stacks: usize,
    coverage: CoverageStatus,
    /// The base revision that each repository is compared with, for those that have one.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    bases: Vec<BaseStatus>,
    duplicates: usize,
    /// When the oldest state on disk was written, as a Unix timestamp in seconds.
    oldest_state: Option<u64>,
    /// How many states could not be read.
    unreadable: usize,
    /// Whether some states are not loaded yet.
    loading: bool,
    errors: usize,
    warnings: usize,
    /// A counter that changes whenever the stack tree may have changed.
    #[serde(rename = "tree")]
    tree_revision: u64,
    index: IndexStatus,
}

#[derive(Clone, PartialEq, Eq, Serialize, Deserialize, Debug)]
#[serde(rename_all = "camelCase")]
struct BaseStatus {
    /// The name of the repository's directory.
    workspace: String,
    revision: String,
    commits_behind: usize,
}

#[derive(Clone, PartialEq, Eq, Default, Serialize, Deserialize, Debug)]
#[serde(rename_all = "camelCase")]
struct FetchStatus {
    /// Why the last state fetch failed, and what to do about it.
    #[serde(skip_serializing_if = "Option::is_none")]
    fetch_failure: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    not_kept_current: Option<NotKeptCurrent>,
    /// The `gantrycd.refresh` argument that addresses `fetch_failure`, or otherwise
    /// `not_kept_current`.
    #[serde(skip_serializing_if = "Option::is_none")]
    refresh: Option<Value>,
}

#[derive(Clone, PartialEq, Eq, Serialize, Deserialize, Debug)]
struct NotKeptCurrent {
    stacks: usize,
    /// Why these stacks' state can't be updated automatically, and what to do about it.
    message: String,
}

impl FetchStatus {
    /// Collects the fetch problems to show in the status. Each kind of problem is taken from the
    /// first repository that has it, because the suggested fetch targets a single repository.
    fn new(fetcher: &StateFetcher, view: &AnalysisView) -> Self {
        let mut status = Self::default();
        for snapshot in view.repositories() {
            let history = fetcher.history(&snapshot.root);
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

pub(crate) struct StatusReporter {
    fetcher: Arc<StateFetcher>,
    index: Arc<OrganizationIndex>,
    sent: Option<WorkspaceStatus>,
    tree_revision: u64,
}

impl StatusReporter {
    pub(crate) fn new(fetcher: Arc<StateFetcher>, index: Arc<OrganizationIndex>) -> Self {
        Self {
            fetcher,
            index,
            sent: None,
            tree_revision: 0,
        }
    }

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
        let status = WorkspaceStatus {
            harm: totals.harm_summary(),
            failure: result.failure.clone(),
            fetches: FetchStatus::new(&self.fetcher, &result.view),
            errors: totals.counts.errors,
            warnings: totals.counts.warnings,
            index: self.index.status(),
            loading: *self.fetcher.analysis.is_loading.borrow(),
            ..WorkspaceStatus::new(&result.view, self.tree_revision)
        };
        if *session.typing.borrow() != Typing::Over
            && self
                .sent
                .as_ref()
                .is_some_and(|it| status.adds_findings_to(it))
        {
            // Hold back new findings while the user is typing, as we do for diagnostics, so that
            // the status bar doesn't flicker.
            return;
        }
        if self.sent.replace(status.clone()).as_ref() != Some(&status) {
            session
                .client
                .send_notification::<StatusNotification>(status)
                .await;
        }
    }
}

impl WorkspaceStatus {
    fn adds_findings_to(&self, old: &Self) -> bool {
        self.failure.is_none()
            && (self.errors > old.errors
                || self.warnings > old.warnings
                || self.duplicates > old.duplicates
                || self.harm.is_some() && self.harm != old.harm)
    }

    fn new(view: &AnalysisView, tree_revision: u64) -> Self {
        let mut status = Self {
            tree_revision,
            ..Self::default()
        };
        for (root, base) in view.bases.iter() {
            status.bases.push(BaseStatus {
                workspace: file_name(root).to_owned(),
                revision: base.name.clone(),
                commits_behind: base.change.commits_behind,
            });
        }
        status
            .coverage
            .gaps
            .extend(view.workspaces.iter().flat_map(|it| it.gaps.clone()));
        let mut oldest = None;
        for workspace in &view.workspaces {
            if let Some(coverage) = &workspace.coverage {
                status.coverage.add(coverage);
            }
            status.duplicates += workspace.snapshot.duplicate_count();
            for stack in workspace
                .snapshot
                .stacks
                .iter_lazy()
                .filter(|it| workspace.shows(&it.root))
            {
                status.stacks += 1;
                status.unreadable += stack.unreadable.len();
                let modified = stack.local_state().and_then(|state| state.modified);
                oldest = modified.into_iter().chain(oldest).min();
            }
        }
        let oldest = oldest.and_then(|time| time.duration_since(UNIX_EPOCH).ok());
        status.oldest_state = oldest.map(|duration| duration.as_secs());
        status
    }
}
