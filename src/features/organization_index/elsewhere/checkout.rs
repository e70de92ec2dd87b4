//! Identifies the Git repository around a workspace, and derives the names under which the
//! repository and its stacks appear in the organization index (the database that repositories
//! share).
//!
//! Every clone has to arrive at the same names, so `git@github.com:Acme/Payments.git` becomes
//! `github.com/acme/payments`, and stacks are named relative to the repository root. This file also
//! answers the Git questions needed for publishing and pruning, such as whether a file is tracked.

use std::collections::HashSet;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, UNIX_EPOCH};

use gantrycd_analysis::Snapshot;
use gantrycd_base::files::RemoteUrl;
use gantrycd_inputs::git::Git;
use gantrycd_inputs::github::paths::find_repository_root;
use gantrycd_inputs::project::{StackDefinition, normalize, relative};

use crate::client::Commit;

/// A workspace together with the Git repository that contains it.
#[derive(Clone)]
pub struct IndexedCheckout {
    workspace: Arc<Path>,
    /// The workspace root, or one repository's root if an editor window contains several.
    pub(super) top: PathBuf,
    /// The root of the Git repository, or `top` if there is none.
    root: PathBuf,
    /// The repository name derived from the URL of the `origin` remote.
    origin: Option<String>,
    /// The repository names derived from the URLs of all remotes.
    pub(super) remotes: Vec<String>,
    /// The paths that Git tracks, relative to `root`. Read on first use.
    tracked_files: OnceLock<HashSet<Box<str>>>,
}

impl IndexedCheckout {
    pub fn find(workspace: &Arc<Path>) -> Self {
        Self::find_at(workspace, workspace)
    }

    /// Returns the workspace's checkout, or one per repository if an editor window contains
    /// several.
    pub fn list(snapshot: &Snapshot) -> Vec<Self> {
        snapshot
            .top_directories()
            .iter()
            .map(|top| Self::find_at(&snapshot.root, top))
            .collect()
    }

    fn find_at(workspace: &Arc<Path>, top: &Path) -> Self {
        let root = find_repository_root(top);
        let urls = root.map(|root| Git::new(root).written_remotes());
        let urls = urls.unwrap_or_default();
        let origin = urls.iter().rfind(|(name, _)| name == "origin");
        Self {
            workspace: workspace.clone(),
            top: top.to_owned(),
            root: root.unwrap_or(top).to_owned(),
            origin: origin.and_then(|(_, url)| name_of_remote(url)),
            remotes: urls
                .iter()
                .filter_map(|(_, url)| name_of_remote(url))
                .collect(),
            tracked_files: OnceLock::new(),
        }
    }

    /// Returns the repository's name in the index: the `index.repository` setting, or else the name
    /// derived from `origin`.
    pub fn repository(&self, snapshot: &Snapshot) -> Option<String> {
        let setting = snapshot.settings_at(&self.top).index.repository.as_deref();
        let setting = setting.map(normalize_repository_name);
        setting.filter(|it| !it.is_empty()).or(self.origin.clone())
    }

    /// Returns a stack's name in the index, which is relative to the repository root.
    pub fn stack_name(&self, stack: &StackDefinition) -> String {
        let path = self.relative(&normalize(&self.workspace.join(stack.base_name())));
        match stack.origin.suffix() {
            Some(suffix) => format!("{path}@{suffix}"),
            None => path.into(),
        }
    }

    pub(super) fn root(&self) -> &Path {
        &self.root
    }

    pub(super) fn relative(&self, path: &Path) -> Box<str> {
        relative(&self.root, path)
    }

    fn git(&self) -> Git {
        Git::new(&self.root)
    }

    /// Returns the commit that is checked out.
    pub fn commit(&self) -> Option<Commit> {
        let arguments = ["log", "-1", "--no-show-signature", "--format=%H %ct"];
        let line = self.git().read_line(&arguments).ok()?;
        let (id, seconds) = line.split_once(' ')?;
        Some(Commit {
            id: id.to_owned(),
            time: UNIX_EPOCH.checked_add(Duration::from_secs(seconds.parse().ok()?))?,
        })
    }

    pub(super) fn is_sparse(&self) -> bool {
        let arguments = ["config", "--type=bool", "--get", "core.sparseCheckout"];
        let value = self.git().read_line(&arguments);
        value.is_ok_and(|value| value == "true")
    }

    /// Whether the files have been checked out. This is detected from Git's index file, which
    /// `git clone --no-checkout` doesn't write.
    pub(super) fn has_working_tree(&self) -> bool {
        let index = self.git().read_line(&["rev-parse", "--git-path", "index"]);
        index.is_ok_and(|path| self.root.join(path).exists())
    }

    pub(super) fn is_tracked(&self, path: &Path) -> bool {
        let tracked = self.tracked_files.get_or_init(|| {
            let paths = self.git().read_text(&["ls-files", "-z"]);
            let paths = paths.unwrap_or_default();
            paths.split('\0').map(Box::from).collect()
        });
        tracked.contains(&self.relative(path))
    }

    /// Whether `path` lies in a submodule that isn't checked out, which appears as an empty
    /// directory that Git tracks like a file.
    pub(super) fn is_in_empty_submodule(&self, path: &Path) -> bool {
        let nearest = path.ancestors().find(|it| it.exists());
        nearest.is_some_and(|directory| {
            let is_empty = directory.read_dir().is_ok_and(|mut it| it.next().is_none());
            is_empty && self.is_tracked(directory)
        })
    }
}

/// Normalizes a repository name or remote URL to the form used in the index.
pub fn normalize_repository_name(text: &str) -> String {
    name_of_remote(text).unwrap_or_else(|| text.trim().trim_end_matches('/').to_lowercase())
}

/// Converts a remote URL to lowercase `host/path`, dropping the scheme, user, port and `.git`
/// suffix. Returns `None` for a local path or a URL that can't be split reliably.
fn name_of_remote(remote: &str) -> Option<String> {
    let url = RemoteUrl::parse(remote)?;
    let host = url.host();
    let path = url.path;
    // A one-letter host is a Windows drive. An `@` in the path means that the password contained a
    // `/`.
    let is_valid = host.len() > 1 && !host.contains('/') && !path.contains('@');
    (is_valid && !path.is_empty()).then(|| format!("{host}/{path}").to_lowercase())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_spellings_of_a_remote_have_one_name() {
        for remote in [
            "git@github.com:Acme/Payments.git",
            "ssh://git@GitHub.com:22/acme/payments",
            "https://user:token@github.com:443/acme/payments.git/",
        ] {
            let name = name_of_remote(remote);
            assert_eq!(
                name.as_deref(),
                Some("github.com/acme/payments"),
                "{remote}"
            );
        }
        for remote in [
            "/srv/git/a.git",
            "file:///srv/a",
            "C:/git/a",
            "../a:b",
            "https://user:to/ken@github.com/a/b",
        ] {
            assert_eq!(name_of_remote(remote), None, "{remote}");
        }
    }
}
