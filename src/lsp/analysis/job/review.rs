//! Compares a workspace with the bases of its repositories, as `check --since` does.

use std::collections::BTreeSet;
use std::sync::Arc;

use gantrycd_analysis::{Analyzer, Branch};
use gantrycd_base::files::FileVersion;
use gantrycd_checks::{CheckRunner, EditorReview, Finding, Reviewer};
use gantrycd_inputs::project::{FileVersions, Workspace};
use gantrycd_inputs::settings::Settings;
use parking_lot::Mutex;

use crate::analysis::bases::Bases;

/// The merge with the tip, as the last review has left it. It can follow key presses, but no other change.
pub(crate) type KeptMerge = Arc<Mutex<Option<(Workspace, Analyzer, CheckRunner)>>>;

pub(crate) struct ReviewJob {
    pub workspace: Workspace,
    pub analyzer: Analyzer,
    pub bases: Bases,
    pub kept_merge: KeptMerge,
}

impl ReviewJob {
    /// The files of the bases, also for unsaved documents.
    pub(crate) fn list_older(bases: &Bases, workspace: &Workspace) -> FileVersions {
        let mut older: FileVersions = bases
            .iter()
            .flat_map(|(_, it)| it.change.files.clone())
            .collect();
        workspace.add_saved_versions(&mut older);
        older
    }

    /// Reviews the change since the bases, as `check --since` does. Returns `None` if the bases add
    /// nothing to the findings of `check`.
    pub(super) fn run(
        mut self,
        mut runner: CheckRunner,
        editor: &Settings,
    ) -> Option<Arc<EditorReview>> {
        let checkout = runner.snapshot().clone();
        let mut older = Self::list_older(&self.bases, &self.workspace);
        // Git knows only the disk, but an unsaved edit can return to the base.
        older.retain(|path, old| match (old, checkout.file(path)) {
            (FileVersion::Content(old), Some(new)) => **old != *new.source().text().as_bytes(),
            _ => true,
        });
        let newer: FileVersions = self
            .bases
            .iter()
            .flat_map(|(_, it)| it.change.newer.clone())
            .collect();
        let filtered: BTreeSet<_> = self
            .bases
            .iter()
            .flat_map(|(_, it)| it.change.filtered.clone())
            .collect();
        let own = runner.by_file().clone();
        let needs_proof = own.all().any(Finding::needs_review);
        if older.is_empty() && newer.is_empty() && filtered.is_empty() && !needs_proof {
            return None;
        }

        let bases = &self.bases.to_revisions();
        self.analyzer.set_interrupt(&runner.interrupt);
        if !newer.is_empty() {
            let branch = Branch {
                checkout: &checkout,
                bases,
                older: &older,
                newer: &newer,
            };
            self.merge(&mut runner, branch, editor);
        }
        let merge = runner.snapshot().merge.as_ref();
        let reviewer = Reviewer {
            workspace: &mut self.workspace,
            analyzer: &mut self.analyzer,
            editor,
            bases,
            files: merge.map_or(&older, |merge| &merge.older),
            filtered: &filtered,
            checkout: &own,
        };
        let review = reviewer.review(&runner, None, |_| {});
        Some(Arc::new(EditorReview::new(review)))
    }

    fn merge(&mut self, runner: &mut CheckRunner, branch: Branch, editor: &Settings) {
        let kept = self.kept_merge.lock().clone();
        if let Some((mut workspace, analyzer, mut merged)) = kept
            && workspace.follow_documents(&self.workspace)
        {
            merged.interrupt = runner.interrupt.clone();
            *runner = merged;
            self.workspace = workspace;
            self.analyzer = analyzer;
            self.analyzer.set_interrupt(&runner.interrupt);
        }
        runner.update_for_merge((&mut self.workspace, &mut self.analyzer), branch, editor);
        self.analyzer = self.analyzer.fork();
        *self.kept_merge.lock() = Some((
            self.workspace.clone(),
            self.analyzer.clone(),
            runner.clone(),
        ));
    }
}
