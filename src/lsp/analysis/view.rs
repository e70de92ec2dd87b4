//! The result of the latest analysis, from which requests are answered.

use std::collections::{HashMap, HashSet};
use std::path::Path;
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_inputs::project::Workspace;
use gantrycd_inputs::settings::Settings;
use gantrycd_plan::Redaction;

use crate::analysis::bases::Bases;
use crate::analysis::workspace_view::WorkspaceView;
use crate::session::Session;

/// The immutable result of one analysis of all open workspaces.
#[derive(Clone, Default)]
pub(crate) struct AnalysisView {
    /// The revision of the session that was analysed.
    pub(crate) revision: u64,
    pub(crate) workspaces: Vec<Arc<WorkspaceView>>,
    /// One for each workspace with sensitive ids.
    pub(crate) redactions: Vec<Redaction>,
    pub(crate) bases: Bases,
    /// Whether it comes from a draft, and so lacks stacks.
    pub(crate) is_partial: bool,
    pub(crate) editor_settings: Arc<Settings>,
    /// The versions of the open documents that were analysed.
    pub(crate) document_versions: HashMap<Arc<Path>, i32>,
    /// The open documents in place of which the disk was analysed.
    pub(crate) outdated_documents: HashSet<Arc<Path>>,
}

impl AnalysisView {
    pub(crate) fn snapshots(&self) -> impl Iterator<Item = &Snapshot> {
        self.workspaces.iter().map(|workspace| &workspace.snapshot)
    }

    /// Lists the shown repositories of all workspaces. See [`WorkspaceView::repositories`].
    pub(crate) fn repositories(&self) -> impl Iterator<Item = &Snapshot> {
        self.workspaces.iter().flat_map(|it| it.repositories())
    }

    /// The workspace that has a file or a folder, or whose root that is.
    pub(crate) fn find_workspace(&self, path: &Path) -> Option<&Arc<WorkspaceView>> {
        let mut all = self.workspaces.iter();
        match self.find_repository(path) {
            Some(repository) => all.find(|it| it.shown_roots.contains(&repository.root)),
            None => all.find(|it| *it.snapshot.root == *path),
        }
    }

    /// The workspace that answers for a configuration file.
    pub(crate) fn find_owner(&self, path: &Path) -> Option<&Arc<WorkspaceView>> {
        self.workspaces
            .iter()
            .find(|it| it.shows(path) && it.snapshot.file(path).is_some())
    }

    /// The innermost repository that has a file or a folder.
    pub(crate) fn find_repository(&self, path: &Path) -> Option<&Snapshot> {
        let containing = self
            .repositories()
            .filter(|snapshot| path.starts_with(&snapshot.root));
        containing.max_by_key(|snapshot| snapshot.root.components().count())
    }

    /// Gives the workspaces the latest text of a document, and records its version.
    pub(crate) fn update_document<'a>(
        &mut self,
        session: &Session,
        path: &Arc<Path>,
        workspaces: impl IntoIterator<Item = &'a mut Workspace>,
    ) {
        let document = session.documents.get(path).map(|it| it.clone());
        self.document_versions.remove(path);
        self.outdated_documents.remove(path);
        if let Some(document) = &document {
            self.document_versions
                .insert(path.clone(), document.version);
            self.outdated_documents
                .extend(document.is_outdated.then(|| path.clone()));
        }
        for workspace in workspaces {
            match document.as_ref().filter(|it| !it.is_outdated) {
                Some(document) => _ = workspace.open_document(path, document.source.clone()),
                None => workspace.close_document(path),
            }
        }
    }

    /// The files that have findings. A file can come twice.
    pub(crate) fn files_with_findings(&self) -> impl Iterator<Item = &Arc<Path>> {
        self.workspaces.iter().flat_map(|it| it.problems.files())
    }
}
