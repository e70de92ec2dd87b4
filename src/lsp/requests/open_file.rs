//! The file that a request is about.

use std::path::PathBuf;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{Position, Source, Span};
use gantrycd_language::eval::Location;
use tower_lsp::ls_types::{self as lsp, Uri};

use super::Server;
use crate::analysis::view::AnalysisView;
use crate::analysis::workspace_view::WorkspaceView;
use crate::session::{Session, locations};

/// A configuration file, in the workspace that it belongs to.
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
    pub(crate) fn new(server: &'a Server, view: &'a AnalysisView, uri: &'a Uri) -> Option<Self> {
        let session = &*server.session;
        let path = session.path_of(uri)?;
        if view.outdated_documents.contains(&*path) || session.has_other_text(&path, uri) {
            // The positions of the client belong to another text.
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

    /// The span of a range, whose ends may be in any order.
    pub(crate) fn span(&self, range: lsp::Range) -> Span {
        let a = self.offset(range.start);
        let b = self.offset(range.end);
        (a.min(b)..a.max(b)).into()
    }

    pub(crate) fn range(&self, span: Span) -> lsp::Range {
        locations::range(self.source, span, self.session.capabilities().encoding)
    }

    /// A location in any file of its workspace.
    pub(crate) fn location(&self, location: &Location) -> Option<lsp::Location> {
        locations::location(self.session, self.snapshot, location)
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
