//! Computes the *coverage* shown in the editor's status: how many resources could be compared with
//! other stacks, and why the rest couldn't, for example because state is missing or a module isn't
//! installed. Without this, a lack of findings could be mistaken for a clean result.

use std::ops::Not;
use std::sync::Arc;
use std::time::SystemTime;

use gantrycd_analysis::{Coverage, Snapshot, count_coverage};
use gantrycd_checks::DOWNLOAD_ACTION;
use gantrycd_inputs::settings::Settings;
use gantrycd_plan::{GapReason, LazyStack};
use gantrycd_views::setup::{Advisor, CoverageReport};
use serde::{Deserialize, Serialize};

/// The `coverage` field of the `gantrycd/status` notification.
#[derive(Clone, PartialEq, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct CoverageStatus {
    compared: usize,
    total: usize,
    stacks_without_state: usize,
    #[serde(default, skip_serializing_if = "Not::not")]
    lacks_modules: bool,
    /// The main reasons why resources weren't checked, as messages that include how to fix them.
    pub(crate) gaps: Vec<String>,
    #[serde(skip)]
    counts: Option<Coverage>,
}

impl CoverageStatus {
    /// Recomputes the coverage for `snapshot`, reusing `self` if the counts haven't changed.
    pub(super) fn updated(self: Arc<Self>, snapshot: &Snapshot, editor: &Settings) -> Arc<Self> {
        let settings = snapshot.merged_settings(editor).states;
        let counts = count_coverage(snapshot, &settings, SystemTime::now());
        if self.counts.as_ref() == Some(&counts) {
            // Skip building the report, since looking for remedies reads files.
            return self;
        }
        let report = CoverageReport::from_coverage(&Advisor::quick(snapshot, settings), &counts);
        let lacks_modules = report.gap(GapReason::ModuleNotInstalled).is_some();
        // Fetching state resolves most setup problems, so their individual advice would be
        // misleading.
        let gaps = if snapshot.stacks.iter_lazy().any(|it| lacks_remote_state(it)) {
            let mut lines = report.lines_above_step();
            if lacks_modules {
                lines.push(format!(
                    "You can run \"{DOWNLOAD_ACTION}\" without cloud credentials"
                ));
            }
            lines
        } else {
            report.summary_lines()
        };
        Arc::new(Self {
            compared: report.compared,
            total: report.total,
            stacks_without_state: report.stacks_without_state(),
            lacks_modules,
            gaps,
            counts: Some(counts),
        })
    }

    pub(crate) fn add(&mut self, other: &Self) {
        self.compared += other.compared;
        self.total += other.total;
        self.stacks_without_state += other.stacks_without_state;
        self.lacks_modules |= other.lacks_modules;
        self.gaps.extend_from_slice(&other.gaps);
    }
}

/// Whether the stack's remote backend may hold state that isn't available locally.
pub(crate) fn lacks_remote_state(stack: &LazyStack) -> bool {
    stack.state.is_none() && !stack.is_never_applied() && stack.has_remote_state()
}
