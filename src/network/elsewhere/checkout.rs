//! The Git repository around a workspace, and the names that the index has for it and its stacks.

use std::collections::HashSet;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, UNIX_EPOCH};

use gantrycd_analysis::Snapshot;
use gantrycd_base::files::RemoteUrl;
use gantrycd_inputs::github::paths::find_repository_root;
use gantrycd_inputs::project::{StackDefinition, normalize, relative};

use crate::git::Git;
use crate::organization_index::Commit;

/// A workspace in its repository.
#[derive(Clone)]
pub struct IndexedCheckout {
    workspace: Arc<Path>,
    /// The workspace, or one repository of a window.
    pub(super) top: PathBuf,
    /// The root of the repository. Without Git, it is the workspace.
    root: PathBuf,
    /// The name of the remote `origin`.
    origin: Option<String>,
    /// The names of all remotes.
    pub(super) remotes: Vec<String>,
    /// The paths of the files that Git tracks, relative to the root.
    tracked_files: OnceLock<HashSet<Box<str>>>,
}

impl IndexedCheckout {
    pub fn find(workspace: &Arc<Path>) -> Self {
        Self::find_at(workspace, workspace)
    }

    /// One for each repository of a window.
    pub fn list(snapshot: &Snapshot) -> Vec<Self> {
        snapshot
            .tops()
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

    /// The name of the repository: the setting, else the remote.
    pub fn repository(&self, snapshot: &Snapshot) -> Option<String> {
        let setting = snapshot.settings_at(&self.top).index.repository.as_deref();
        let setting = setting.map(normalize_repository_name);
        setting.filter(|it| !it.is_empty()).or(self.origin.clone())
    }

    /// The name of a stack, relative to the root of the repository.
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

    /// The commit that is checked out.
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

    /// Whether the files are checked out. `git clone --no-checkout` writes no index file.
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

    /// Whether a path leads into a submodule that is not checked out. Git tracks that like a file.
    pub(super) fn is_in_empty_submodule(&self, path: &Path) -> bool {
        let nearest = path.ancestors().find(|it| it.exists());
        nearest.is_some_and(|directory| {
            let is_empty = directory.read_dir().is_ok_and(|mut it| it.next().is_none());
            is_empty && self.is_tracked(directory)
        })
    }
}

/// Accepts the name of a repository, or the URL of its remote.
pub fn normalize_repository_name(text: &str) -> String {
    name_of_remote(text).unwrap_or_else(|| text.trim().trim_end_matches('/').to_lowercase())
}

/// `host/path` without scheme, user, port and `.git`, in lower case. `None` for a local path.
fn name_of_remote(remote: &str) -> Option<String> {
    let url = RemoteUrl::parse(remote)?;
    let host = url.host();
    let path = url.path;
    // A single letter is a drive of Windows. A password with `/` moves its `@` into the path.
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
