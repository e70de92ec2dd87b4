//! `gantrycd/status`: numbers about all workspaces, for clients that show them in a status bar.

use std::time::UNIX_EPOCH;

use serde::{Deserialize, Serialize};
use tower_lsp::ls_types::notification::Notification;

use super::finding_totals::FindingTotals;
use super::open_workspaces::AnalysisResult;
use super::organization_index::IndexStatus;
use super::session::Session;
use super::view::AnalysisView;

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
    stacks: usize,
    duplicates: usize,
    /// When the oldest cached state was written, in seconds since 1970.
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

#[derive(Default)]
pub(super) struct StatusReporter {
    sent: Option<WorkspaceStatus>,
    tree_revision: u64,
}

impl StatusReporter {
    /// Sends the status if it changed.
    pub(super) async fn report(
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
