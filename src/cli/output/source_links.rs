//! Links to the lines of the commit that is checked out.

use std::path::Path;

use gantrycd_analysis::Snapshot;
use gantrycd_base::files::{GitDirectory, relative};
use gantrycd_inputs::github::paths::find_repository_root;
use gantrycd_inputs::project::is_editable;
use gantrycd_inputs::published::links;
use gantrycd_network::elsewhere::normalize_repository_name;

pub(super) struct SourceLinks<'a> {
    snapshot: &'a Snapshot,
    repository: &'a Path,
    template: String,
    commit: String,
}

impl<'a> SourceLinks<'a> {
    /// Finds the template and the commit for links to source files. Returns `None` without a
    /// commit, or if the web pages of the repository are unknown.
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

    /// Builds the web link to a line of a file. Returns `None` for a state and for a downloaded
    /// module, which are not committed.
    pub(super) fn url(&self, path: &Path, line: u32) -> Option<String> {
        let is_source = self.snapshot.source(path).is_some()
            && is_editable(path)
            && path.starts_with(self.repository);
        let path = is_source.then(|| relative(self.repository, path))?;
        links::fill(&self.template, &self.commit, &path, line)
    }
}
