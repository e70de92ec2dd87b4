//! Runs the *review* for the editor: like `check --since`, it compares a workspace with each
//! repository's base revision to find out which findings the user's change introduces. Unsaved
//! edits are part of that change.
//!
//! If the base branch has newer changes, they are first merged with the user's files in memory.
//! That merge is kept between reviews, so that it doesn't have to be analyzed from scratch after
//! each edit.

use std::collections::BTreeSet;
use std::sync::Arc;

use gantrycd_analysis::{Analyzer, Branch};
use gantrycd_base::files::FileVersion;
use gantrycd_checks::{CheckRunner, EditorReview, Finding, Reviewer};
use gantrycd_inputs::project::{FileVersions, Workspace};
use gantrycd_inputs::settings::Settings;
use parking_lot::Mutex;

use crate::analysis::bases::Bases;

/// The analysis of the checkout merged with the base branch's latest commit, as the last review
/// left it. It can catch up with edits to open documents, but must be reset after any other change.
pub(crate) type KeptMerge = Arc<Mutex<Option<(Workspace, Analyzer, CheckRunner)>>>;

pub(crate) struct ReviewJob {
    pub workspace: Workspace,
    pub analyzer: Analyzer,
    pub bases: Bases,
    pub kept_merge: KeptMerge,
}

impl ReviewJob {
    /// Collects the base version of each changed file. For a document whose only changes are
    /// unsaved, that is the version on disk.
    pub(crate) fn list_base_versions(bases: &Bases, workspace: &Workspace) -> FileVersions {
        let mut older: FileVersions = bases
            .iter()
            .flat_map(|(_, it)| it.change.files.clone())
            .collect();
        workspace.add_saved_versions(&mut older);
        older
    }

    /// Reviews the changes since the base revisions, as `check --since` does. Returns `None` if
    /// nothing has changed and no finding depends on the comparison.
    pub(super) fn run(
        mut self,
        mut runner: CheckRunner,
        editor: &Settings,
    ) -> Option<Arc<EditorReview>> {
        let checkout = runner.snapshot().clone();
        let mut older = Self::list_base_versions(&self.bases, &self.workspace);
        // Git only sees the disk, but an unsaved edit may have restored a file to its base version.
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
            .flat_map(|(_, it)| &it.change.unread.filtered | &it.change.unread.unfetched)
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

    /// Updates `runner` to the findings for `branch` merged with its base branch, starting from the
    /// kept merge if possible.
    fn merge(&mut self, runner: &mut CheckRunner, branch: Branch, editor: &Settings) {
        let kept = self.kept_merge.lock().clone();
        if let Some((mut workspace, analyzer, mut merged)) = kept
            && workspace.sync_documents_from(&self.workspace)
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
