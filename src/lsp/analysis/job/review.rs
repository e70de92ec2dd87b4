//! Compares a workspace with the bases of its repositories, as `check --since` does.

use std::collections::BTreeSet;
use std::sync::Arc;

use gantrycd_analysis::{Analyzer, Branch};
use gantrycd_base::files::FileVersion;
use gantrycd_checks::{Additions, Finding, Findings, Reviewer};
use gantrycd_inputs::project::{FileVersions, Workspace};
use gantrycd_inputs::settings::Settings;
use parking_lot::Mutex;

use crate::analysis::bases::Bases;

/// The merge with the tip, as the last review has left it. It can follow key presses, but no other change.
pub(crate) type KeptMerge = Arc<Mutex<Option<(Workspace, Analyzer, Findings)>>>;

pub(crate) struct Review {
    pub workspace: Workspace,
    pub analyzer: Analyzer,
    pub bases: Bases,
    pub kept_merge: KeptMerge,
}

impl Review {
    /// The files of the bases, also for unsaved documents.
    pub(crate) fn list_older(bases: &Bases, workspace: &Workspace) -> FileVersions {
        let mut older =
            FileVersions::from_iter(bases.iter().flat_map(|(_, it)| it.change.files.clone()));
        workspace.add_saved_versions(&mut older);
        older
    }

    pub(super) fn run(mut self, mut findings: Findings, editor: &Settings) -> Additions {
        let checkout = findings.snapshot().clone();
        let mut older = Self::list_older(&self.bases, &self.workspace);
        // Git knows only the disk, but an unsaved edit can return to the base.
        older.retain(|path, old| match (old, checkout.file(path)) {
            (FileVersion::Content(old), Some(new)) => **old != *new.source().text().as_bytes(),
            _ => true,
        });
        let newer = FileVersions::from_iter(
            self.bases
                .iter()
                .flat_map(|(_, it)| it.change.newer.clone()),
        );
        let filtered = BTreeSet::from_iter(
            self.bases
                .iter()
                .flat_map(|(_, it)| it.change.filtered.clone()),
        );
        let own = findings.by_file().clone();
        let is_remote = self.bases.iter().any(|(_, it)| it.is_remote);
        let may_need_pull = is_remote && own.all().any(Finding::may_undo_apply);
        if older.is_empty() && newer.is_empty() && filtered.is_empty() && !may_need_pull {
            return Additions::default();
        }

        let revision = &self.name_revision([&older, &newer]);
        self.analyzer.set_interrupt(&findings.interrupt);
        if !newer.is_empty() {
            let branch = Branch {
                checkout: &checkout,
                revision,
                older: &older,
                newer: &newer,
            };
            self.merge(&mut findings, branch, editor);
        }
        let merge = findings.snapshot().merge.as_ref();
        let arrivals = self
            .bases
            .iter()
            .filter_map(|(root, it)| Some((root.clone(), it.arrived_at?)));
        let reviewer = Reviewer {
            workspace: &mut self.workspace,
            analyzer: &mut self.analyzer,
            editor,
            revision,
            files: merge.map_or(&older, |merge| &merge.older),
            filtered: &filtered,
            checkout: &own,
            arrived_at: arrivals.collect(),
        };
        reviewer.find_additions(&findings)
    }

    /// A repository without a change has no part in the name.
    fn name_revision(&self, changes: [&FileVersions; 2]) -> String {
        let paths = changes.into_iter().flat_map(FileVersions::keys);
        let mut names =
            BTreeSet::from_iter(paths.filter_map(|path| Some(&self.bases.find(path)?.name)));
        if names.is_empty() {
            names.extend(self.bases.iter().map(|(_, base)| &base.name));
        }
        match Vec::from_iter(names)[..] {
            [only] => only.clone(),
            _ => "the base of each repository".to_owned(),
        }
    }

    fn merge(&mut self, findings: &mut Findings, branch: Branch, editor: &Settings) {
        let kept = self.kept_merge.lock().clone();
        if let Some((mut workspace, analyzer, mut merged)) = kept
            && workspace.follow_documents(&self.workspace)
        {
            merged.interrupt = findings.interrupt.clone();
            *findings = merged;
            self.workspace = workspace;
            self.analyzer = analyzer;
            self.analyzer.set_interrupt(&findings.interrupt);
        }
        findings.update_for_merge((&mut self.workspace, &mut self.analyzer), branch, editor);
        self.analyzer = self.analyzer.fork();
        *self.kept_merge.lock() = Some((
            self.workspace.clone(),
            self.analyzer.clone(),
            findings.clone(),
        ));
    }
}
