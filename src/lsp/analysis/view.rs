//! The result of the latest analysis, from which the language server answers requests. It is
//! immutable once published, so handlers can read it while the next analysis is running.
//!
//! A view holds one `WorkspaceView` for each set of stacks that are compared with each other, and
//! finds the workspace or repository that is responsible for a file.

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

/// The immutable result of analyzing all open workspaces.
#[derive(Clone, Default)]
pub(crate) struct AnalysisView {
    /// The session's change counter at the time of the analysis. This isn't a Git revision.
    pub(crate) revision: u64,
    pub(crate) workspaces: Vec<Arc<WorkspaceView>>,
    /// The redactions that hide sensitive IDs, one for each workspace that has any.
    pub(crate) redactions: Vec<Redaction>,
    pub(crate) bases: Bases,
    /// Whether the view comes from a draft, a quick analysis in which most stacks haven't been
    /// planned.
    pub(crate) is_partial: bool,
    pub(crate) editor_settings: Arc<Settings>,
    /// The LSP version of each open document at the time of the analysis.
    pub(crate) document_versions: HashMap<Arc<Path>, i32>,
    /// Open documents whose text this view doesn't reflect, either because the file on disk was
    /// analyzed instead or because the analysis of their latest edit failed.
    pub(crate) outdated_documents: HashSet<Arc<Path>>,
}

impl AnalysisView {
    pub(crate) fn snapshots(&self) -> impl Iterator<Item = &Snapshot> {
        self.workspaces.iter().map(|workspace| &workspace.snapshot)
    }

    /// Iterates over a snapshot of each repository that a workspace is responsible for. See
    /// [`WorkspaceView::repositories`].
    pub(crate) fn repositories(&self) -> impl Iterator<Item = &Snapshot> {
        self.workspaces.iter().flat_map(|it| it.repositories())
    }

    /// Finds the workspace responsible for the repository that contains `path`, or else the one
    /// whose root is `path`.
    pub(crate) fn find_workspace(&self, path: &Path) -> Option<&Arc<WorkspaceView>> {
        let mut all = self.workspaces.iter();
        match self.find_repository(path) {
            Some(repository) => all.find(|it| it.shown_roots.contains(&repository.root)),
            None => all.find(|it| *it.snapshot.root == *path),
        }
    }

    /// Finds the workspace that has loaded a configuration file and is responsible for it.
    pub(crate) fn find_owner(&self, path: &Path) -> Option<&Arc<WorkspaceView>> {
        self.workspaces
            .iter()
            .find(|it| it.shows(path) && it.snapshot.file(path).is_some())
    }

    /// Finds the innermost repository that contains `path`.
    pub(crate) fn find_repository(&self, path: &Path) -> Option<&Snapshot> {
        let containing = self
            .repositories()
            .filter(|snapshot| path.starts_with(&snapshot.root));
        containing.max_by_key(|snapshot| snapshot.root.components().count())
    }

    /// Passes a document's latest text to `workspaces` and records its version. If the document is
    /// closed or outdated, they use the file on disk instead.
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

    /// Iterates over the files that have findings. A file may appear more than once.
    pub(crate) fn files_with_findings(&self) -> impl Iterator<Item = &Arc<Path>> {
        self.workspaces.iter().flat_map(|it| it.problems.files())
    }
}
