//! Converts source locations to the paths and positions that CI reports use, such as SARIF and
//! GitHub annotations.
//!
//! GitHub and GitLab expect paths relative to the repository root, which may be above the workspace
//! root. Lines and columns start at 1, and columns are measured in UTF-16 code units.

use std::path::Path;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{Encoding, Position};
use gantrycd_checks::Text;
use gantrycd_inputs::github::paths::find_repository_root;
use gantrycd_inputs::project::relative;
use gantrycd_language::eval::Location;

/// Converts a snapshot's locations to repository-relative paths and 1-based regions.
pub(super) struct RepositoryPaths<'a> {
    snapshot: &'a Snapshot,
    /// The root of the Git repository that contains the workspace, or the workspace root if there
    /// is none.
    pub(super) root: &'a Path,
}

/// A 1-based source range with an exclusive end. A location in a state file maps to the start of
/// that file.
#[derive(serde::Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct LineRegion {
    pub(super) start_line: u32,
    pub(super) start_column: u32,
    pub(super) end_line: u32,
    pub(super) end_column: u32,
}

impl<'a> RepositoryPaths<'a> {
    pub(super) fn new(snapshot: &'a Snapshot) -> Self {
        let root = find_repository_root(&snapshot.root);
        Self {
            snapshot,
            root: root.unwrap_or(&snapshot.root),
        }
    }

    pub(super) fn path(&self, location: &Location) -> Box<str> {
        relative(self.root, &location.path)
    }

    pub(super) fn region(&self, location: &Location) -> LineRegion {
        let positions = self.snapshot.positions(location, Encoding::Utf16);
        let [(start_line, start_column), (end_line, end_column)] =
            positions.map(|Position { line, character }| (line + 1, character + 1));
        LineRegion {
            start_line,
            start_column,
            end_line,
            end_column,
        }
    }

    /// Renders each related location as `path:line: message`, preceded by a newline so that the
    /// result can be appended to a message.
    pub(super) fn related_lines(&self, text: &Text) -> String {
        let mut lines = String::new();
        for related in &text.related {
            let path = self.path(&related.location);
            let line = self.region(&related.location).start_line;
            lines += &format!("\n{path}:{line}: {}", related.message);
        }
        lines
    }
}
