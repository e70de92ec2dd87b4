//! Finds the base revision that the editor compares the working tree with, so that it can tell new
//! findings from existing ones.
//!
//! Unless a revision is configured, we use the nearest shared branch, such as `origin/main`. A
//! [`Base`] also remembers the metadata of Git's reference files, so the editor can notice a
//! commit, fetch or checkout without running `git`.

use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use gantrycd_base::files::{self, FileStamp};

use crate::github::paths::find_repository_root;

use super::branches::{Candidates, shorten};
use super::{Git, GitChange, GitError};

/// When a commit, fetch or checkout moves a reference, Git writes one of these files or the
/// branch's own file.
const REF_UPDATE_FILES: [&str; 6] = [
    "MERGE_HEAD",
    "HEAD",
    "logs/HEAD",
    "FETCH_HEAD",
    "packed-refs",
    "reftable/tables.list",
];

/// The merge base of `HEAD` and a revision, and how the working tree differs from it.
#[derive(Clone)]
pub struct Base {
    /// The name of the revision, such as `origin/main`.
    pub name: String,

    /// When the revision's tip arrived in this clone. It may have been applied since, so state
    /// cached before then may be out of date.
    pub arrived_at: Option<SystemTime>,
    pub change: GitChange,
    stamps: Stamps,
}

type Stamps = Vec<(PathBuf, Option<FileStamp>)>;

impl Base {
    /// Finds the base for the repository containing `directory`. Returns `None` if there is no
    /// repository or it has no commits.
    pub fn find(directory: &Path, revision: Option<&str>) -> Result<Option<Self>, GitError> {
        if !may_have_commits(directory) {
            return Ok(None);
        }
        match Self::read(directory, revision) {
            Err(GitError::UnknownRevision { .. }) if revision.is_none() => Ok(None),
            result => result.map(Some),
        }
    }

    /// Returns a base with the same commits, compared again with the current working tree.
    pub fn with_current_files(&self) -> Result<Self, GitError> {
        let mut base = self.clone();
        base.change.reload_files()?;
        Ok(base)
    }

    /// Reads the base for `revision`, or by default for the nearest shared branch. If that branch
    /// can't be determined or read, falls back to `HEAD` and records the reason.
    fn read(directory: &Path, revision: Option<&str>) -> Result<Self, GitError> {
        let git = Git::new(directory);
        if let Some(revision) = revision {
            let reference = find_reference(&git, revision);
            let stamps = read_stamps(&git, reference.clone())?;
            return Self::read_revision(&git, revision, reference.as_deref(), stamps);
        }
        Self::read_nearest(&git).or_else(|error| {
            let mut base = Self::read(directory, Some("HEAD"))?;
            base.change
                .gaps
                .push(format!("your commits weren't compared: {error}"));
            Ok(base)
        })
    }

    fn read_nearest(git: &Git) -> Result<Self, GitError> {
        let candidates = Candidates::list(git)?;
        let stamps = read_stamps(git, candidates.references())?;
        let reference = candidates.find_nearest(git)?;
        Self::read_revision(git, reference.map_or("HEAD", shorten), reference, stamps)
    }

    /// Reads the base for the revision `name`. The caller must take `stamps` beforehand, so that we
    /// notice if a reference moves while the base is being read.
    fn read_revision(
        git: &Git,
        name: &str,
        reference: Option<&str>,
        stamps: Stamps,
    ) -> Result<Self, GitError> {
        let change = GitChange::read(git.directory(), name)?;
        Ok(Self {
            name: name.to_owned(),

            arrived_at: find_arrival(git, &change.tip, reference),
            change,
            stamps,
        })
    }

    /// Whether two bases are equivalent for deciding which findings are new.
    pub fn has_same_files(&self, other: &Self) -> bool {
        self.name == other.name
            && self.arrived_at == other.arrived_at
            && self.change.files == other.change.files
            && self.change.newer == other.change.newer
            && self.change.outdated_submodules == other.change.outdated_submodules
            && self.change.unread == other.change.unread
    }

    /// Whether a reference may have moved since the base was read. This only checks file metadata
    /// and doesn't run `git`.
    pub fn may_have_moved(&self) -> bool {
        self.stamps
            .iter()
            .any(|(path, stamp)| FileStamp::from_path(path) != *stamp)
    }
}

impl GitChange {
    /// Returns when the tip of `revision` arrived in this clone. `revision` must be the one that
    /// this change was read for.
    pub fn find_arrival(&self, directory: &Path, revision: &str) -> Option<SystemTime> {
        let git = Git::new(directory);
        find_arrival(&git, &self.tip, find_reference(&git, revision).as_deref())
    }
}

/// Whether a directory is in a repository that may have commits. An empty `.git` directory can be
/// used just to mark a project root. In a worktree, `.git` is a file, so we leave it to Git to
/// report any problem.
fn may_have_commits(directory: &Path) -> bool {
    find_repository_root(directory).is_some_and(|root| {
        let git = root.join(".git");
        // We may not be allowed to look inside another user's directory.
        git.is_file() || git.join("objects").try_exists().unwrap_or(true)
    })
}

fn read_stamps(
    git: &Git,
    references: impl IntoIterator<Item = String>,
) -> Result<Stamps, GitError> {
    let names = REF_UPDATE_FILES
        .map(String::from)
        .into_iter()
        .chain(references);
    let paths = git.locate_files(names.chain(find_reference(git, "HEAD")))?;
    let stamps = paths.into_iter().map(|path| {
        let stamp = FileStamp::from_path(&path);
        (path, stamp)
    });
    Ok(stamps.collect())
}

/// Resolves a revision to its full reference name, such as `refs/heads/main`, if it has one.
fn find_reference(git: &Git, revision: &str) -> Option<String> {
    // Git would interpret this as an option.
    if revision.starts_with('-') {
        return None;
    }
    let name = git.read_line(&["rev-parse", "--verify", "--symbolic-full-name", revision]);
    name.ok().filter(|name| name.starts_with("refs/"))
}

/// Finds when a commit arrived in this clone. A commit can be pushed long after it was made, so we
/// prefer the reflogs and only fall back to the commit date.
fn find_arrival(git: &Git, commit: &str, reference: Option<&str>) -> Option<SystemTime> {
    let names = reference.into_iter().chain(["HEAD"]);
    let logs = git
        .locate_files(names.map(|name| format!("logs/{name}")))
        .ok()?;
    let logs = logs.iter().filter_map(|path| files::read_text(path).ok());
    let seconds = match logs.filter_map(|log| find_in_log(&log, commit)).min() {
        Some(seconds) => seconds,
        None => {
            let line = git.read_line(&["rev-list", "--timestamp", "--max-count=1", commit]);
            line.ok()?.split(' ').next()?.parse().ok()?
        }
    };
    let time = SystemTime::UNIX_EPOCH.checked_add(Duration::from_secs(seconds))?;
    // Ignore a date in the future, or no fetched state would ever be recent enough.
    (time <= SystemTime::now()).then_some(time)
}

/// Finds when a reference first pointed to `commit`, as a Unix timestamp. Each reflog line is
/// `OLD NEW NAME <MAIL> SECONDS ZONE`, followed by a tab and a message.
fn find_in_log(log: &str, commit: &str) -> Option<u64> {
    let line = log
        .lines()
        .find(|line| line.split(' ').nth(1) == Some(commit))?;
    line.split('\t').next()?.rsplit(' ').nth(1)?.parse().ok()
}
