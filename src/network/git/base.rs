//! Finds the commit with which an editor compares the files.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use gantrycd_base::files::{self, FileStamp, FileVersion};

use super::{Git, GitChange, GitError};

/// The names that the default branch of a remote can have, the most certain first.
const DEFAULT_BRANCHES: [&str; 3] = ["HEAD", "main", "master"];

/// Git writes one of these, or the file of a branch, if a commit, a fetch or a checkout moves a name.
const MOVING_FILES: [&str; 5] = [
    "HEAD",
    "logs/HEAD",
    "FETCH_HEAD",
    "packed-refs",
    "reftable/tables.list",
];

/// The merge base of `HEAD` and a revision.
pub struct Base {
    /// The revision, such as `origin/main`.
    pub name: String,
    pub commit: String,
    /// When the commit has reached this clone. It may have been applied since then.
    pub arrived_at: Option<SystemTime>,
    /// The version of each file that differs from the disk.
    pub files: BTreeMap<PathBuf, FileVersion>,
    stamps: Vec<(PathBuf, Option<FileStamp>)>,
}

impl Base {
    /// Joins the bases of some repositories. It fails only if none of them has one.
    pub fn read_all(
        directories: &[PathBuf],
        revision: Option<&str>,
    ) -> Option<Result<Self, GitError>> {
        let bases = directories.iter().map(|it| Self::read(it, revision));
        bases.reduce(|first, second| match (first, second) {
            (Ok(first), Ok(second)) => Ok(first.join(second)),
            (first, second) => first.or(second),
        })
    }

    fn join(mut self, mut other: Self) -> Self {
        if self.name != other.name {
            self.name = "the base of each repository".to_owned();
        }
        self.commit += &other.commit;
        self.arrived_at = self.arrived_at.max(other.arrived_at);
        self.files.append(&mut other.files);
        self.stamps.append(&mut other.stamps);
        self
    }

    /// Without a revision, it takes the default branch of the remote, or else `HEAD`.
    pub fn read(directory: &Path, revision: Option<&str>) -> Result<Self, GitError> {
        let git = Git::new(directory);
        if let Some(revision) = revision {
            return Self::read_revision(&git, revision);
        }
        // A shallow clone can lack the merge base.
        match find_default_branch(&git).map(|name| Self::read_revision(&git, &name)) {
            Some(Ok(base)) => Ok(base),
            _ => Self::read_revision(&git, "HEAD"),
        }
    }

    fn read_revision(git: &Git, name: &str) -> Result<Self, GitError> {
        let references = ["HEAD", name].map(|name| find_reference(git, name));
        let references = Vec::from_iter(references.into_iter().flatten());
        let names = MOVING_FILES.map(String::from).into_iter();
        let paths = locate_files(git, names.chain(references.iter().cloned()))?;
        // The stamps come first, so that a move during the other calls is noticed.
        let stamps = paths.into_iter().map(|path| {
            let stamp = FileStamp::from_path(&path);
            (path, stamp)
        });
        let stamps = stamps.collect();
        let GitChange { commit, files, .. } = GitChange::read(git.directory(), name)?;
        Ok(Self {
            name: name.to_owned(),
            arrived_at: find_arrival(git, &commit, &references),
            commit,
            files,
            stamps,
        })
    }

    /// Whether git may have moved a branch since it was read. It starts no program.
    pub fn may_have_moved(&self) -> bool {
        let mut stamps = self.stamps.iter();
        stamps.any(|(path, stamp)| FileStamp::from_path(path) != *stamp)
    }
}

/// Prefers the remote `origin`.
fn find_default_branch(git: &Git) -> Option<String> {
    let patterns = DEFAULT_BRANCHES.map(|name| format!("refs/remotes/*/{name}"));
    let mut arguments = vec!["for-each-ref", "--format=%(refname) %(symref)"];
    arguments.extend(patterns.iter().map(String::as_str));
    let lines = git.read_text(&arguments).ok()?;
    let branches = lines.lines().filter_map(|line| {
        let (name, target) = line.split_once(' ')?;
        let (remote, branch) = name.strip_prefix("refs/remotes/")?.split_once('/')?;
        let rank = DEFAULT_BRANCHES.iter().position(|it| *it == branch)?;
        let name = if target.is_empty() { name } else { target };
        Some((
            remote != "origin",
            rank,
            name.strip_prefix("refs/remotes/")?,
        ))
    });
    Some(branches.min()?.2.to_owned())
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

/// The paths of git's own files. A linked worktree shares some of them.
fn locate_files(git: &Git, names: impl Iterator<Item = String>) -> Result<Vec<PathBuf>, GitError> {
    let (names, mut arguments) = (Vec::from_iter(names), vec!["rev-parse"]);
    arguments.extend(names.iter().flat_map(|name| ["--git-path", name]));
    let paths = git.read_text(&arguments)?;
    Ok(paths.lines().map(|it| git.directory().join(it)).collect())
}

/// A colleague can push a commit long after its date, so the logs of this clone come first.
fn find_arrival(git: &Git, commit: &str, references: &[String]) -> Option<SystemTime> {
    let names = references.iter().map(String::as_str).chain(["HEAD"]);
    let logs = locate_files(git, names.map(|name| format!("logs/{name}"))).ok()?;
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

/// A line of a log is `OLD NEW NAME <MAIL> SECONDS ZONE`, a tab, and a message.
fn find_in_log(log: &str, commit: &str) -> Option<u64> {
    let mut lines = log.lines();
    let line = lines.find(|line| line.split(' ').nth(1) == Some(commit))?;
    line.split('\t').next()?.rsplit(' ').nth(1)?.parse().ok()
}
