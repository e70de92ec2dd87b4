//! Builds web links to source lines at the checked-out commit, for the Markdown report.
//!
//! The URL template comes from the `index.links` setting, or is derived from the Git remote
//! `origin`.

use std::path::Path;

use gantrycd_analysis::Snapshot;
use gantrycd_base::files::{GitDirectory, relative};
use gantrycd_inputs::github::paths::find_repository_root;
use gantrycd_inputs::project::is_editable;
use gantrycd_inputs::published::links;
use gantrycd_organization_index::elsewhere::normalize_repository_name;

pub(super) struct SourceLinks<'a> {
    snapshot: &'a Snapshot,
    repository: &'a Path,
    template: String,
    commit: String,
}

impl<'a> SourceLinks<'a> {
    /// Finds the URL template and commit to link to. Returns `None` if there is no commit, or no
    /// template is configured or known for the remote.
    pub(super) fn find(snapshot: &'a Snapshot) -> Option<Self> {
        let repository = find_repository_root(&snapshot.root)?;
        let git = GitDirectory::find(repository);
        let default = || links::default_template(&normalize_repository_name(&git.origin_url()?));
        Some(Self {
            snapshot,
            repository,
            template: snapshot.settings().index.links.clone().or_else(default)?,
            commit: git.head_commit()?,
        })
    }

    /// Returns the URL of a line in a file. Returns `None` for files that aren't part of the
    /// repository's source, such as state files and downloaded modules.
    pub(super) fn url(&self, path: &Path, line: u32) -> Option<String> {
        let is_source = self.snapshot.source(path).is_some()
            && is_editable(path)
            && path.starts_with(self.repository);
        let path = is_source.then(|| relative(self.repository, path))?;
        links::fill(&self.template, &self.commit, &path, line)
    }
}
