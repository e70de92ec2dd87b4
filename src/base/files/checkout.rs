//! Detects whether two directories are checkouts of the same Git repository, without running `git`.
//!
//! A linked worktree or a second clone contains the same stacks as the original. Analyzing both as
//! separate code would make every stack appear to conflict with its own copy. Checkouts are matched
//! by their shared `.git` directory, their remotes or, failing that, a commit that both know.

use std::path::{Path, PathBuf};

use super::git_directory::config_values;
use super::links::resolve_links;
use super::{GitDirectory, RemoteUrl};

/// A Git working tree: a clone, a linked worktree or a submodule.
pub struct Checkout {
    pub root: PathBuf,
    /// The location of the clone, with symbolic links resolved. For a linked worktree, this is the
    /// main checkout.
    clone: PathBuf,
    origin: Option<RepositoryName>,
    remotes: Vec<RepositoryName>,
    head: Option<String>,
    git: GitDirectory,
}

#[derive(PartialEq)]
enum RepositoryName {
    /// A repository on a server, as `OWNER/NAME`. The host is omitted because SSH users often refer
    /// to it by an alias.
    Hosted(String),
    Local(PathBuf),
}

impl Checkout {
    /// Finds the checkout that contains `directory`. Returns `None` outside a repository, or in a
    /// bare one.
    pub fn find(directory: &Path) -> Option<Self> {
        let root = directory.ancestors().find(|it| it.join(".git").exists())?;
        let git = GitDirectory::find(root);
        let config = git.read_shared("config").unwrap_or_default();
        if config_values(&config, "bare").any(|it| it == "true") && !git.is_linked_worktree() {
            return None;
        }
        let remotes = config.split("\n[").filter(|it| it.starts_with("remote "));
        let urls = remotes.flat_map(|section| config_values(section, "url"));
        Some(Self {
            root: root.to_owned(),
            clone: locate_clone(&git.common_directory()),
            origin: git.origin_url().map(|url| RepositoryName::new(root, &url)),
            remotes: urls.map(|url| RepositoryName::new(root, url)).collect(),
            head: git.head_commit(),
            git,
        })
    }

    pub fn is_linked_worktree(&self) -> bool {
        self.git.is_linked_worktree()
    }

    /// Whether this is a linked worktree whose main checkout may be in or below `directory`. If the
    /// worktree's Git directory doesn't exist, as often happens to its absolute path inside a
    /// container, we assume that it is.
    pub fn is_worktree_from(&self, directory: &Path) -> bool {
        let is_below = || {
            self.clone.starts_with(resolve_links(directory))
                && Self::find(&self.clone).is_some_and(|main| main.root == self.clone)
        };
        self.is_linked_worktree() && (!self.git.exists() || is_below())
    }

    /// Whether `self` and `other` are separate checkouts of the same repository. Two submodules
    /// aren't considered copies, because a repository may need two versions of the same submodule.
    pub fn is_copy_of(&self, other: &Self) -> bool {
        self.root != other.root
            && !(self.git.is_submodule() && other.git.is_submodule())
            && (self.clone == other.clone || self.comes_from(other) || other.comes_from(self))
    }

    fn comes_from(&self, other: &Self) -> bool {
        let names_other = |remote: &RepositoryName| {
            other.origin.as_ref() == Some(remote)
                || matches!(remote, RepositoryName::Local(path) if *path == other.clone)
        };
        if self.remotes.iter().any(names_other) {
            return true;
        }
        // A shared commit isn't enough, since repositories created from the same template can share
        // commits too. If both origins are known, also require the same name, which a fork keeps.
        let origins = self.origin.as_ref().zip(other.origin.as_ref());
        origins.is_none_or(|(own, others)| own.path().file_name() == others.path().file_name())
            && other.head.as_ref().is_some_and(|it| self.has_seen(it))
    }

    /// Whether `commit` is checked out, or appears in the reflog of `HEAD` or in the packed refs.
    fn has_seen(&self, commit: &str) -> bool {
        let mut texts = ["logs/HEAD", "packed-refs"]
            .into_iter()
            .filter_map(|name| self.git.read_shared(name));
        self.head.as_deref() == Some(commit) || texts.any(|text| text.contains(commit))
    }
}

impl RepositoryName {
    fn new(checkout: &Path, url: &str) -> Self {
        match RemoteUrl::parse(url) {
            // A single-letter host is really a Windows drive, as in `C:/infra`.
            Some(remote) if remote.host().len() > 1 => Self::Hosted(remote.path.to_lowercase()),
            _ => Self::Local(locate_clone(
                &checkout.join(url.trim_start_matches("file://")),
            )),
        }
    }

    fn path(&self) -> &Path {
        match self {
            Self::Hosted(name) => Path::new(name),
            Self::Local(path) => path,
        }
    }
}

/// Resolves the symbolic links in a repository's path and removes a trailing `.git` component.
fn locate_clone(path: &Path) -> PathBuf {
    let mut real = resolve_links(path);
    if real.ends_with(".git") {
        real.pop();
    }
    real
}
