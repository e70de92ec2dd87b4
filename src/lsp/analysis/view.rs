//! The result of the latest analysis, from which requests are answered.

use std::collections::{HashMap, HashSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{Position, Source, Span};
use gantrycd_inputs::project::Workspace;
use gantrycd_inputs::settings::Settings;
use gantrycd_language::eval::Location;
use gantrycd_plan::Redaction;
use tower_lsp::ls_types::{self as lsp, Uri};

use crate::publish::convert;
use crate::session::Session;

use crate::analysis::workspace_view::WorkspaceView;

/// The immutable result of one analysis of all open workspaces.
#[derive(Clone, Default)]
pub(crate) struct AnalysisView {
    /// The revision of the session that was analysed.
    pub(crate) revision: u64,
    pub(crate) workspaces: Vec<Arc<WorkspaceView>>,
    /// One for each workspace with sensitive ids.
    pub(crate) redactions: Vec<Redaction>,
    /// Whether some stacks are not loaded yet.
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

    /// The innermost workspace that has a file or a folder.
    pub(crate) fn find_snapshot(&self, path: &Path) -> Option<&Snapshot> {
        let containing = self
            .snapshots()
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

    /// The diagnostics of a file.
    pub(crate) fn diagnostics(&self, session: &Session, path: &Path) -> Vec<lsp::Diagnostic> {
        let shown = session.documents.get(path).map(|it| it.source.clone());
        let outdated = shown.filter(|_| self.outdated_documents.contains(path));
        let mut diagnostics = Vec::new();
        for workspace in &self.workspaces {
            let saved = outdated.as_ref().and(workspace.snapshot.source(path));
            let source = saved
                .and(outdated.as_ref())
                .or(workspace.snapshot.source(path));
            for mut shown in workspace.shown_findings(path) {
                // The findings of an outdated document come from the disk, but a client knows only its
                // own text.
                if let Some((saved, outdated)) = saved.zip(outdated.as_ref()) {
                    shown.move_between(saved, outdated);
                }
                diagnostics.push(convert::diagnostic(session, &shown, source));
            }
        }
        diagnostics
    }

    /// The files that have findings. A file can come twice.
    pub(crate) fn files_with_findings(&self) -> impl Iterator<Item = &Arc<Path>> {
        let sets = self.workspaces.iter().flat_map(|it| it.finding_sets());
        sets.flat_map(|(_, findings)| findings.files().map(|(path, _)| path))
    }
}

/// A configuration file, in the workspace that it belongs to.
#[derive(Clone)]
pub(crate) struct OpenFile<'a> {
    pub(crate) session: &'a Session,
    pub(crate) view: &'a AnalysisView,
    pub(crate) uri: &'a Uri,
    pub(crate) path: PathBuf,
    pub(crate) workspace: &'a WorkspaceView,
    pub(crate) snapshot: &'a Snapshot,
    pub(crate) source: &'a Source,
}

impl<'a> OpenFile<'a> {
    pub(crate) fn new(session: &'a Session, view: &'a AnalysisView, uri: &'a Uri) -> Option<Self> {
        let path = session.path_of(uri)?;
        if view.outdated_documents.contains(&*path) || session.has_other_text(&path, uri) {
            // The positions of the client belong to another text.
            return None;
        }
        let mut workspaces = view.workspaces.iter();
        let workspace = workspaces.find(|workspace| workspace.snapshot.file(&path).is_some())?;
        Some(Self {
            source: workspace.snapshot.source(&path)?,
            snapshot: &workspace.snapshot,
            workspace,
            path,
            session,
            view,
            uri,
        })
    }

    /// The same file among the stacks of all repositories. `None` until the window has its text.
    pub(crate) fn in_window(&self) -> Option<Self> {
        let snapshot = &self.workspace.from_window.first()?.snapshot;
        let has_text = snapshot.source(&self.path)?.is_same(self.source);
        has_text.then(|| Self {
            snapshot,
            ..self.clone()
        })
    }

    pub(crate) fn offset(&self, lsp::Position { line, character }: lsp::Position) -> u32 {
        let encoding = self.session.capabilities().encoding;
        self.source.offset(Position { line, character }, encoding)
    }

    /// The span of a range, whose ends may be in any order.
    pub(crate) fn span(&self, range: lsp::Range) -> Span {
        let (a, b) = (self.offset(range.start), self.offset(range.end));
        (a.min(b)..a.max(b)).into()
    }

    pub(crate) fn range(&self, span: Span) -> lsp::Range {
        convert::range(self.source, span, self.session.capabilities().encoding)
    }

    /// A location in any file of the open workspaces.
    pub(crate) fn location(&self, location: &Location) -> Option<lsp::Location> {
        let mut all = [self.snapshot].into_iter().chain(self.view.snapshots());
        let with_file = all.find(|it| it.source(&location.path).is_some());
        convert::location(self.session, with_file.unwrap_or(self.snapshot), location)
    }

    /// A span of this file in the snapshot of some findings. `None` if the tip has changed that text.
    pub(crate) fn span_in(&self, snapshot: &Snapshot, span: Span) -> Option<Span> {
        snapshot.span_in_merge(&Location::new(&self.path.as_path().into(), span))
    }

    /// A URI that opens a location in an editor. The fragment is the line, counted from 1.
    pub(crate) fn link(&self, target: &Location) -> Option<Uri> {
        let lsp::Location { uri, range } = self.location(target)?;
        let link = format!("{}#L{}", uri.as_str(), range.start.line + 1);
        link.parse().ok()
    }
}
