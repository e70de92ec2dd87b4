//! Paths and regions for the formats that GitHub and other forges read.
//!
//! Paths start at the root of the repository, not of the workspace. Lines and columns count from 1,
//! columns in UTF-16 units.

use std::path::Path;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{Encoding, Position};
use gantrycd_checks::Text;
use gantrycd_inputs::github::paths::find_repository_root;
use gantrycd_inputs::project::relative;
use gantrycd_language::eval::Location;

/// Converts locations of a snapshot.
pub(super) struct RepositoryPaths<'a> {
    snapshot: &'a Snapshot,
    /// The nearest directory with `.git` above the workspace root, or that root itself.
    pub(super) root: &'a Path,
}

/// The region of a location; the end is exclusive. The region of a state is its start.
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

    /// A line `path:line: text` for each related location, each after a line break.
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
