//! Finds the commit with which an editor compares the files.

use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use gantrycd_base::files::{self, FileStamp};
use gantrycd_inputs::github::paths::find_repository_root;

use super::branches::{Candidates, shorten};
use super::{Git, GitChange, GitError};

/// Git writes one of these, or the file of a branch, if a commit, a fetch or a checkout moves a name.
const MOVING_FILES: [&str; 6] = [
    "MERGE_HEAD",
    "HEAD",
    "logs/HEAD",
    "FETCH_HEAD",
    "packed-refs",
    "reftable/tables.list",
];

/// The merge base of `HEAD` and a revision.
#[derive(Clone)]
pub struct Base {
    /// The revision, such as `origin/main`.
    pub name: String,

    /// When its tip has reached this clone. It may have been applied since then.
    pub arrived_at: Option<SystemTime>,
    pub change: GitChange,
    stamps: Stamps,
}

type Stamps = Vec<(PathBuf, Option<FileStamp>)>;

impl Base {
    /// Finds the base with which the files of a repository are compared. Returns `None` if the
    /// repository has no commit.
    pub fn find(directory: &Path, revision: Option<&str>) -> Result<Option<Self>, GitError> {
        if !may_have_commits(directory) {
            return Ok(None);
        }
        match Self::read(directory, revision) {
            Err(GitError::UnknownRevision { .. }) if revision.is_none() => Ok(None),
            result => result.map(Some),
        }
    }

    /// The same commits, compared with today's files.
    pub fn with_current_files(&self) -> Result<Self, GitError> {
        let mut base = self.clone();
        base.change.reload_files()?;
        Ok(base)
    }

    /// Reads the base at a revision, or without one at the nearest branch of the team.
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

    /// Reads the base at the revision `name`. The caller takes the stamps first, so that a move
    /// during the other calls is noticed.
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

    /// Whether both give the same review.
    pub fn has_same_files(&self, other: &Self) -> bool {
        self.name == other.name
            && self.arrived_at == other.arrived_at
            && self.change.files == other.change.files
            && self.change.newer == other.change.newer
            && self.change.outdated_submodules == other.change.outdated_submodules
            && self.change.filtered == other.change.filtered
    }

    /// Whether git may have moved a branch since it was read. It starts no program.
    pub fn may_have_moved(&self) -> bool {
        self.stamps
            .iter()
            .any(|(path, stamp)| FileStamp::from_path(path) != *stamp)
    }
}

impl GitChange {
    /// When the tip of `revision`, for which this change was read, reached the clone.
    pub fn find_arrival(&self, directory: &Path, revision: &str) -> Option<SystemTime> {
        let git = Git::new(directory);
        find_arrival(&git, &self.tip, find_reference(&git, revision).as_deref())
    }
}

/// Whether a directory is in a repository that may have commits. An empty `.git` can mark a root.
/// That of a worktree is a file, and git must say what it lacks.
fn may_have_commits(directory: &Path) -> bool {
    find_repository_root(directory).is_some_and(|root| {
        let git = root.join(".git");
        // Another user's directory can be closed.
        git.is_file() || git.join("objects").try_exists().unwrap_or(true)
    })
}

fn read_stamps(
    git: &Git,
    references: impl IntoIterator<Item = String>,
) -> Result<Stamps, GitError> {
    let names = MOVING_FILES.map(String::from).into_iter().chain(references);
    let paths = git.locate_files(names.chain(find_reference(git, "HEAD")))?;
    let stamps = paths.into_iter().map(|path| {
        let stamp = FileStamp::from_path(&path);
        (path, stamp)
    });
    Ok(stamps.collect())
}

/// The whole name of a branch, such as `refs/heads/main`.
fn find_reference(git: &Git, revision: &str) -> Option<String> {
    // Git would take it for an option.
    if revision.starts_with('-') {
        return None;
    }
    let name = git.read_line(&["rev-parse", "--verify", "--symbolic-full-name", revision]);
    name.ok().filter(|name| name.starts_with("refs/"))
}

/// Finds the time at which a commit arrived in this clone. A colleague can push a commit long after
/// its date, so the logs of this clone come first.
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
    // After a date in the future, no fetch would ever be new enough.
    (time <= SystemTime::now()).then_some(time)
}

/// Finds the time at which a reference first pointed to a commit. A line of a log is
/// `OLD NEW NAME <MAIL> SECONDS ZONE`, a tab, and a message.
fn find_in_log(log: &str, commit: &str) -> Option<u64> {
    let line = log
        .lines()
        .find(|line| line.split(' ').nth(1) == Some(commit))?;
    line.split('\t').next()?.rsplit(' ').nth(1)?.parse().ok()
}
