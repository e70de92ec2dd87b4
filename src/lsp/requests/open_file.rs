//! Resolves the URI in an LSP request to an analyzed configuration file.
//!
//! Most request handlers start from an [`OpenFile`], which bundles the file's text with its
//! workspace's analysis, and converts between LSP positions and the byte offsets used internally.

use std::path::PathBuf;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{Position, Source, Span};
use gantrycd_language::eval::Location;
use tower_lsp::ls_types::{self as lsp, Uri};

use super::Server;
use crate::analysis::view::AnalysisView;
use crate::analysis::workspace_view::WorkspaceView;
use crate::session::{Session, locations};

/// The configuration file that a request is about, together with the analysis of its workspace.
pub(crate) struct OpenFile<'a> {
    pub(crate) server: &'a Server,
    pub(crate) session: &'a Session,
    pub(crate) view: &'a AnalysisView,
    pub(crate) uri: &'a Uri,
    pub(crate) path: PathBuf,
    pub(crate) workspace: &'a WorkspaceView,
    pub(crate) snapshot: &'a Snapshot,
    pub(crate) source: &'a Source,
}

impl<'a> OpenFile<'a> {
    /// Looks up the file at `uri`. Returns `None` if it isn't a configuration file in an open
    /// workspace, or if the editor's text isn't the one that was analyzed.
    pub(crate) fn new(server: &'a Server, view: &'a AnalysisView, uri: &'a Uri) -> Option<Self> {
        let session = &*server.session;
        let path = session.path_of(uri)?;
        if view.outdated_documents.contains(&*path) || session.has_other_text(&path, uri) {
            // The client's positions refer to different text than we analyzed.
            return None;
        }
        let workspace = view.find_owner(&path)?;
        Some(Self {
            source: workspace.snapshot.source(&path)?,
            snapshot: &workspace.snapshot,
            workspace,
            path,
            server,
            session,
            view,
            uri,
        })
    }

    pub(crate) fn offset(&self, lsp::Position { line, character }: lsp::Position) -> u32 {
        let encoding = self.session.capabilities().encoding;
        self.source.offset(Position { line, character }, encoding)
    }

    /// Converts an LSP range to a byte span. The range's ends may be in either order.
    pub(crate) fn span(&self, range: lsp::Range) -> Span {
        let a = self.offset(range.start);
        let b = self.offset(range.end);
        (a.min(b)..a.max(b)).into()
    }

    pub(crate) fn range(&self, span: Span) -> lsp::Range {
        locations::range(self.source, span, self.session.capabilities().encoding)
    }

    /// Converts a location in any of the workspace's files to an LSP location.
    pub(crate) fn location(&self, location: &Location) -> Option<lsp::Location> {
        locations::location(self.session, self.snapshot, location)
    }

    /// Translates a span in this file to `snapshot`, which may have the base branch's newer commits
    /// merged in. Returns `None` if those commits changed the text at the span.
    pub(crate) fn span_in(&self, snapshot: &Snapshot, span: Span) -> Option<Span> {
        snapshot.span_in_merge(&Location::new(&self.path.as_path().into(), span))
    }

    /// Builds a URI that opens `target` in the editor, using a fragment such as `#L12` for the
    /// 1-based line number.
    pub(crate) fn link(&self, target: &Location) -> Option<Uri> {
        let lsp::Location { uri, range } = self.location(target)?;
        let link = format!("{}#L{}", uri.as_str(), range.start.line + 1);
        link.parse().ok()
    }
}
