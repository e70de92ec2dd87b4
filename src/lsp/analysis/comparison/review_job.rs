//! One review of a workspace, in the background.

use std::sync::Arc;

use gantrycd_analysis::{Analyzer, Branch};
use gantrycd_checks::{Additions, Findings, Reviewer};
use gantrycd_inputs::project::{FileVersions, Workspace};
use gantrycd_inputs::settings::Settings;
use gantrycd_network::git::Base;
use parking_lot::Mutex;

/// A workspace, with its analysis.
#[derive(Clone)]
pub(super) struct Analysis {
    pub workspace: Workspace,
    pub analyzer: Analyzer,
    pub findings: Findings,
}

/// The merge with the tip, as the last review has left it. It can follow key presses, but no other change.
pub(super) type KeptMerge = Arc<Mutex<Option<Analysis>>>;

pub(super) struct ReviewJob {
    pub checkout: Analysis,
    pub base: Arc<Base>,
    /// The files of the base, also for unsaved documents.
    pub older: FileVersions,
    pub editor: Arc<Settings>,
    pub kept_merge: KeptMerge,
}

impl ReviewJob {
    pub(super) fn run(self) -> Additions {
        let checkout = self.checkout.findings.by_file().clone();
        let mut analysis = if self.base.change.newer.is_empty() {
            self.checkout
        } else {
            self.merge()
        };
        let merge = analysis.findings.snapshot().merge.as_ref();
        let reviewer = Reviewer {
            workspace: &mut analysis.workspace,
            analyzer: &mut analysis.analyzer,
            editor: &self.editor,
            revision: &self.base.name,
            files: merge.map_or(&self.older, |merge| &merge.older),
            filtered: &self.base.change.filtered,
            checkout: &checkout,
            arrived_at: self.base.arrived_at,
        };
        reviewer.find_additions(&analysis.findings)
    }

    fn merge(&self) -> Analysis {
        let mut kept = self.kept_merge.lock().take();
        let current = kept.take_if(|it| it.workspace.follow_documents(&self.checkout.workspace));
        let mut merged = current.unwrap_or_else(|| self.checkout.clone());
        let branch = Branch {
            checkout: self.checkout.findings.snapshot(),
            revision: &self.base.name,
            older: &self.older,
            newer: &self.base.change.newer,
        };
        let inputs = (&mut merged.workspace, &mut merged.analyzer);
        merged
            .findings
            .update_for_merge(inputs, branch, &self.editor);
        merged.analyzer = merged.analyzer.fork();
        *self.kept_merge.lock() = Some(merged.clone());
        merged
    }
}
