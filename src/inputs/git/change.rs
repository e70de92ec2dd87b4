//! Asks `git` how the working tree differs from a base revision, so that `check --since` and the
//! editor can tell which findings the user's change introduces.
//!
//! For a revision such as `origin/main`, [`GitChange::read`] finds its merge base with `HEAD` and
//! loads the old version of each changed file. If the revision has moved on since then, it also
//! loads the files changed up to its latest commit (the *tip*), so that the branch can be analyzed
//! as if it were merged. Nothing is checked out or downloaded: if a shallow or partial clone lacks
//! something, the error says how to fetch it.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::{fs, io};

use gantrycd_base::files::{self, FileVersion, file_name, normalize};
use gantrycd_base::pool::RefusedThread;
use gantrycd_base::text::with_unix_line_ends;

use crate::project::FileVersions;

use super::blobs::{Blob, DiffEntry, parse_diff};
use super::filters::{FilteredFile, is_readable};
use super::{Git, GitFailure};

const SUBMODULE_MODE: &str = "160000";
const ABSENT_MODE: &str = "000000";
const CONFIGURATION_ENDINGS: [&str; 5] = [".hcl", ".tf", ".tfbackend", ".tfvars", ".tofu"];

/// The difference between a merge base and the working tree, including untracked files.
#[derive(Clone, Default)]
pub struct GitChange {
    /// The commit ID of the merge base.
    pub commit: String,
    /// The merge base's version of each file that differs from the working tree.
    pub files: FileVersions,
    /// The ID of the commit that the base revision resolves to.
    pub tip: String,
    /// The number of commits between the merge base and `tip`, which the checkout doesn't have yet.
    pub commits_behind: usize,
    /// The version at `tip` of each file that has changed since the merge base.
    pub newer: FileVersions,
    /// Messages that explain what couldn't be compared, and how to fix that.
    pub gaps: Vec<String>,
    pub unread: UnreadVersions,
    /// Submodules that are behind their recorded commit and need `git submodule update`.
    pub outdated_submodules: Vec<PathBuf>,
    /// The root directory of each repository that this change covers.
    repositories: Vec<PathBuf>,
}

/// The files whose other version Git can't provide.
#[derive(Clone, PartialEq, Default)]
pub struct UnreadVersions {
    /// Files that may differ from the merge base or tip, but can't be compared. Git stores them
    /// through a filter such as git-crypt, or their version in the merge base is `unfetched`.
    pub filtered: BTreeSet<PathBuf>,
    /// Files of either commit that a partial clone hasn't downloaded. A repository's root stands
    /// for a missing tree.
    pub unfetched: BTreeSet<PathBuf>,
}

impl UnreadVersions {
    pub fn append(&mut self, other: &mut Self) {
        self.filtered.append(&mut other.filtered);
        self.unfetched.append(&mut other.unfetched);
    }
}

#[derive(Debug, thiserror::Error)]
pub enum GitError {
    #[error("comparing revisions requires `git`, which is not on the PATH")]
    NotInstalled,
    #[error("couldn't run `git` to compare revisions: {0}")]
    Io(#[from] io::Error),
    #[error(transparent)]
    Thread(#[from] RefusedThread),
    #[error("comparing revisions requires a Git repository, and this directory isn't in one")]
    NoRepository,
    #[error("`git {command}` failed while comparing revisions: {message}")]
    Failed { command: String, message: String },
    #[error("revision `{revision}` isn't in this clone. Fetch it with `{command}`")]
    UnknownRevision { revision: String, command: String },
    #[error(
        "this shallow clone doesn't include the merge base of HEAD and `{0}`. Fetch it with \
         `git fetch --unshallow`"
    )]
    Shallow(String),
    #[error(
        "HEAD and `{0}` have no commit in common. Pass the branch that your change will be merged \
         into"
    )]
    Unrelated(String),
    #[error(
        "submodule {path} is missing the commit to compare against. Fetch it with `git -C {path} \
         fetch origin {commit}`"
    )]
    MissingSubmoduleCommit { path: String, commit: String },
    #[error("this partial clone is missing files to compare. Fetch them with `{0}`")]
    MissingFiles(String),
    #[error(
        "this clone doesn't have the default branch of remote {0}. Fetch it with `git remote \
         set-branches --add {0} '*' && git fetch {0} && git remote set-head {0} --auto`, or set \
         `since`"
    )]
    NoDefaultBranch(String),
}

impl From<GitFailure> for GitError {
    fn from(failure: GitFailure) -> Self {
        match failure {
            GitFailure::NotInstalled => Self::NotInstalled,
            GitFailure::Io(error) => Self::Io(error),
            GitFailure::Failed { message, .. } if message.contains("not a git repository (or") => {
                Self::NoRepository
            }
            GitFailure::Failed { command, message } => Self::Failed { command, message },
        }
    }
}

impl GitChange {
    /// Compares the repository containing `directory` with the merge base of `HEAD` and `revision`.
    pub fn read(directory: &Path, revision: &str) -> Result<Self, GitError> {
        let way_up = Git::new(directory).read_line(&["rev-parse", "--show-cdup"])?;
        let repository = GitRepository::new(&normalize(&directory.join(way_up)));
        let tip = repository.find_tip(revision)?;
        let commit = repository.find_merge_base(revision, &tip)?;
        let mut change = Self {
            commit,
            tip,
            repositories: vec![repository.root().to_owned()],
            ..Self::default()
        };
        change.reload_files()?;
        if change.tip != change.commit {
            change.read_tip(&repository)?;
        }
        Ok(change)
    }

    /// Compares the working tree with the merge base. The change must cover a single repository.
    pub(super) fn reload_files(&mut self) -> Result<(), GitError> {
        let repository = GitRepository::new(&self.repositories[0]);
        self.files = repository.read_older_files(Some(&self.commit), &mut self.unread)?;
        self.outdated_submodules = repository.list_outdated_submodules();
        self.require_configuration()
    }

    /// Fails if a partial clone lacks a tree, or a file that may define or configure a stack.
    /// Whether another file is needed only shows once the stacks have been analyzed.
    fn require_configuration(&self) -> Result<(), GitError> {
        let is_needed = |path: &PathBuf| {
            let name = file_name(path).trim_end_matches(".json");
            path.is_dir()
                || CONFIGURATION_ENDINGS.iter().any(|it| name.ends_with(it))
                || path.iter().any(|it| it == ".github")
        };
        if self.unread.unfetched.iter().any(is_needed) {
            return Err(self.missing_files());
        }
        Ok(())
    }

    /// Returns the error for a partial clone that lacks a file which the comparison needs.
    pub fn missing_files(&self) -> GitError {
        let Self { commit, tip, .. } = self;
        let mut command = format!("git diff --stat {commit}");
        if tip != commit {
            command += &format!(" && git diff --stat {commit}..{tip}");
        }
        GitError::MissingFiles(command)
    }

    /// Whether `path` is already known to differ from the merge base and still does, in which case
    /// there is no need to ask Git again.
    pub fn still_differs(&self, path: &Path) -> bool {
        self.files
            .get(path)
            .is_some_and(|old| path.is_file() && !is_on_disk(path, old))
    }

    /// Fills in `commits_behind` and `newer` from the commits between the merge base and the tip.
    fn read_tip(&mut self, repository: &GitRepository) -> Result<(), GitError> {
        let git = &repository.git;
        let range = format!("{}..{}", self.commit, self.tip);
        self.commits_behind = git.count_commits(&[&range])?;
        let command = format!("diff-tree -r {} {}", self.commit, self.tip);
        let diff = repository.read_diff(&command, &mut self.unread)?;
        let mut newer = FileVersions::new();
        let mut blobs = Vec::new();
        for DiffEntry { name, modes, ids } in parse_diff(&diff) {
            let path = normalize(&repository.root().join(name));
            let is_left_out = path.symlink_metadata().is_err() && !self.files.contains_key(&path);
            match (modes.old, modes.new) {
                (SUBMODULE_MODE, _) | (_, SUBMODULE_MODE) => self.gaps.push(format!(
                    "the newer commit in submodule {name} wasn't compared: merge, then update the \
                     submodule"
                )),
                // The file is excluded by a sparse checkout.
                (old, _) if old != ABSENT_MODE && is_left_out => {}
                (_, ABSENT_MODE) => _ = newer.insert(path, FileVersion::Missing),
                (_, mode) => blobs.push(Blob::new(path, ids.new, mode)),
            }
        }
        let insert = |blob: &Blob, version| _ = newer.insert(blob.path.clone(), version);
        self.unread
            .unfetched
            .extend(git.read_blobs(&blobs, insert)?);
        (self.unread.filtered).extend(repository.remove_filtered(&blobs, &mut newer)?);
        self.newer = newer;
        self.require_configuration()
    }

    /// Adds the change from another repository. `commit` and `tip` keep referring to the first
    /// repository.
    pub fn join(mut self, mut other: Self) -> Self {
        self.files.append(&mut other.files);
        self.newer.append(&mut other.newer);
        self.commits_behind += other.commits_behind;
        self.gaps.append(&mut other.gaps);
        self.unread.append(&mut other.unread);
        self.outdated_submodules
            .append(&mut other.outdated_submodules);
        self.repositories.append(&mut other.repositories);
        self
    }

    /// Filters `files` down to those in the repositories whose older version Git can't provide:
    /// ignored files, files in a nested clone, and [`UnreadVersions::filtered`].
    pub fn retain_unversioned(&self, files: &mut BTreeSet<PathBuf>) -> Result<(), GitError> {
        for root in &self.repositories {
            let git = Git::new(root);
            let tracked = git.read_text(&["ls-files", "-z", "--recurse-submodules"])?;
            for name in tracked.split_terminator('\0') {
                let path = git.directory().join(name);
                if !self.unread.filtered.contains(&path) {
                    files.remove(&path);
                }
            }
        }
        // Skip paths that go through a symlinked directory, because Git only knows those files by
        // their real path.
        files.retain(|path| {
            self.repositories.iter().any(|it| path.starts_with(it))
                && !self.files.contains_key(path)
                && path.is_file()
                && files::resolve_directories(path) == *path
        });
        Ok(())
    }
}

struct GitRepository {
    /// Runs commands in the repository's root directory.
    git: Git,
}

/// An entry in Git's index whose edits don't show up in the diff, so it has to be compared
/// separately.
enum UndiffedEntry {
    /// A file marked `assume-unchanged` or `skip-worktree`.
    File(Blob),
    Submodule,
}

impl GitRepository {
    fn new(root: &Path) -> Self {
        Self {
            git: Git::new(root),
        }
    }

    fn root(&self) -> &Path {
        self.git.directory()
    }

    fn find_tip(&self, revision: &str) -> Result<String, GitError> {
        self.resolve(revision)
            .ok_or_else(|| GitError::UnknownRevision {
                revision: revision.to_owned(),
                command: self.suggest_fetch(revision),
            })
    }

    fn find_merge_base(&self, revision: &str, tip: &str) -> Result<String, GitError> {
        self.git
            .read_line(&[&["merge-base", tip], self.git.parents()].concat())
            .map_err(|_| {
                if self.is_shallow() {
                    GitError::Shallow(revision.to_owned())
                } else {
                    GitError::Unrelated(revision.to_owned())
                }
            })
    }

    fn resolve(&self, revision: &str) -> Option<String> {
        let commit = format!("{revision}^{{commit}}");
        let id = self
            .git
            .read_line(&["rev-parse", "--verify", "--quiet", &commit]);
        id.ok().filter(|id| is_hexadecimal(id))
    }

    fn is_shallow(&self) -> bool {
        let answer = self
            .git
            .read_line(&["rev-parse", "--is-shallow-repository"]);
        answer.is_ok_and(|it| it == "true")
    }

    /// Returns a `git fetch` command that downloads `revision` along with its history.
    fn suggest_fetch(&self, revision: &str) -> String {
        let name = revision.split(['^', '~']).next().unwrap_or(revision);
        let remotes = self.git.read_line(&["remote"]).unwrap_or_default();
        let first = remotes.lines().min_by_key(|remote| *remote != "origin");
        let first = first.unwrap_or("origin");
        let source = match name.split_once('/') {
            _ if self.resolve(name).is_some() => first.to_owned(),
            Some((remote, branch)) if remotes.lines().chain([first]).any(|it| it == remote) => {
                format!("{remote} {branch}:refs/remotes/{name}")
            }
            _ if name.len() >= 40 && is_hexadecimal(name) => format!("{first} {name}"),
            // Servers don't accept abbreviated commit IDs, so fetch the whole remote.
            _ if name.len() >= 7 && is_hexadecimal(name) => first.to_owned(),
            _ => format!("{first} {name}:{name}"),
        };
        let depth = if self.is_shallow() {
            " --unshallow"
        } else {
            ""
        };
        format!("git fetch{depth} {source}")
    }

    /// Reads the version at `commit` of each file that differs from the working tree. If `commit`
    /// is `None`, every file is treated as new. Changed files that can't be read are added
    /// to `unread` instead.
    fn read_older_files(
        &self,
        commit: Option<&str>,
        unread: &mut UnreadVersions,
    ) -> Result<FileVersions, GitError> {
        let mut files = BTreeMap::new();
        let mut listing = vec!["ls-files", "-z", "--others", "--exclude-standard"];
        listing.extend(commit.is_none().then_some("--cached"));
        // Names with a trailing slash are nested repositories, which are skipped.
        let untracked = self.git.read_text(&listing)?;
        let untracked = untracked.split_terminator('\0');
        for name in untracked.filter(|name| !name.ends_with('/')) {
            files.insert(normalize(&self.root().join(name)), FileVersion::Missing);
        }
        let Some(commit) = commit else {
            return Ok(files);
        };
        let index = self.git.read_text(&["ls-files", "-z", "-v", "--stage"])?;
        // Unlike `git diff`, `diff-index` doesn't write to the index. Dirty submodules are ignored
        // because looking for edits in them would run their filters.
        let command = format!("diff-index --ignore-submodules=dirty {commit}");
        let diff = self.read_diff(&command, unread)?;
        let mut unwatched = self.list_undiffed_entries(&index);
        let mut blobs = Vec::new();
        for DiffEntry { name, modes, ids } in parse_diff(&diff) {
            let path = normalize(&self.root().join(name));
            unwatched.remove(name);
            match (modes.old, modes.new) {
                // An empty submodule has no files to compare, so its directory stands for them.
                (SUBMODULE_MODE, SUBMODULE_MODE) if !path.join(".git").exists() => {
                    files.insert(path, FileVersion::Missing);
                }
                (SUBMODULE_MODE, _) => {
                    files.extend(self.read_submodule(name, Some(ids.old), unread)?)
                }
                (_, SUBMODULE_MODE) => files.extend(self.read_submodule(name, None, unread)?),
                (ABSENT_MODE, _) => _ = files.insert(path, FileVersion::Missing),
                // The file is excluded by a sparse checkout, not deleted.
                (_, mode) if mode != ABSENT_MODE && path.symlink_metadata().is_err() => {}
                (mode, _) => blobs.push(Blob::new(path, ids.old, mode)),
            }
        }
        for (name, entry) in unwatched {
            match entry {
                UndiffedEntry::File(blob) => blobs.push(blob),
                UndiffedEntry::Submodule => {
                    files.extend(self.read_submodule(name, Some("HEAD"), unread)?)
                }
            }
        }
        let insert = |blob: &Blob, version| {
            if is_on_disk(&blob.path, &version) {
                files.remove(&blob.path);
            } else {
                files.insert(blob.path.clone(), version);
            }
        };
        let missing = self.git.read_blobs(&blobs, insert)?;
        (unread.filtered).extend(self.remove_filtered(&blobs, &mut files)?);
        unread.filtered.extend(missing.clone());
        unread.unfetched.extend(missing);
        Ok(files)
    }

    /// Removes the versions that are unreadable because Git stores them through a filter, so that
    /// the files on disk are used instead. Returns the paths among them that may have changed.
    fn remove_filtered(
        &self,
        blobs: &[Blob],
        files: &mut FileVersions,
    ) -> Result<Vec<PathBuf>, GitError> {
        // Avoid spawning `git` when nothing has changed.
        if blobs.is_empty() {
            return Ok(Vec::new());
        }
        let entries = FilteredFile::list(&self.git)?;
        let mut changed = Vec::new();
        for Blob { path, id, .. } in blobs {
            if let Some(entry) = entries.get(path)
                && path.is_file()
                && files
                    .get(path)
                    .is_some_and(|version| !is_readable(path, version))
            {
                files.remove(path);
                if !entry.is_checkout_of(path, id) {
                    changed.push(path.clone());
                }
            }
        }
        Ok(changed)
    }

    /// Runs a diff command, whose arguments are separated by spaces. If it fails in a partial clone,
    /// the cause is taken to be a tree that hasn't been downloaded.
    fn read_diff(&self, command: &str, unread: &mut UnreadVersions) -> Result<String, GitError> {
        let options = ["-z", "--raw", "--no-renames", "--"];
        let arguments: Vec<_> = command.split(' ').chain(options).collect();
        let diff = self.git.without_filters()?.read_text(&arguments);
        let find_filter = ["config", "--get-regexp", r"^remote\..*\.promisor$"];
        if diff.is_err() && self.git.read_text(&find_filter).is_ok() {
            unread.unfetched.insert(self.root().to_owned());
            return Ok(String::new());
        }
        Ok(diff?)
    }

    /// Finds the entries whose edits don't show up in the diff, keyed by name. `index` is the
    /// output of `git ls-files -z -v --stage`.
    fn list_undiffed_entries<'a>(&self, index: &'a str) -> BTreeMap<&'a str, UndiffedEntry> {
        let mut unwatched = BTreeMap::new();
        let entries = index.split_terminator('\0');
        for (entry, name) in entries.filter_map(|entry| entry.split_once('\t')) {
            let [tag, mode, id, _] = entry.split(' ').collect::<Vec<_>>()[..] else {
                continue;
            };
            if mode == SUBMODULE_MODE {
                unwatched.insert(name, UndiffedEntry::Submodule);
            } else if matches!(tag, "h" | "s" | "S") {
                let path = normalize(&self.root().join(name));
                let is_sparse = tag != "h" && path.symlink_metadata().is_err();
                if !is_sparse {
                    unwatched.insert(name, UndiffedEntry::File(Blob::new(path, id, mode)));
                }
            }
        }
        unwatched
    }

    /// Lists the submodules that are behind the commit recorded in the parent repository. This is
    /// common, because `git pull` and `git checkout` don't update submodules by default.
    fn list_outdated_submodules(&self) -> Vec<PathBuf> {
        let mut paths = files::list_submodules(self.root());
        paths.retain(|path| {
            let entry = format!(":{}", files::relative(self.root(), path));
            let submodule = Self::new(path);
            path.join(".git").exists()
                && self
                    .git
                    .read_line(&["rev-parse", &entry])
                    .is_ok_and(|recorded| {
                        submodule.resolve("HEAD").as_ref() != Some(&recorded)
                            && submodule
                                .git
                                .count_commits(&["HEAD", "--not", &recorded])
                                .is_ok_and(|ahead| ahead == 0)
                    })
        });
        paths
    }

    fn read_submodule(
        &self,
        name: &str,
        commit: Option<&str>,
        unread: &mut UnreadVersions,
    ) -> Result<FileVersions, GitError> {
        let submodule = Self::new(&normalize(&self.root().join(name)));
        match commit {
            _ if !submodule.root().join(".git").exists() => Ok(BTreeMap::new()),
            Some(commit) if submodule.resolve(commit).is_none() => {
                Err(GitError::MissingSubmoduleCommit {
                    path: name.to_owned(),
                    commit: commit.to_owned(),
                })
            }
            _ => submodule.read_older_files(commit, unread),
        }
    }
}

/// Whether the file on disk matches `version`. This is needed because Git also reports files where
/// just the modification time or the line endings have changed.
fn is_on_disk(path: &Path, version: &FileVersion) -> bool {
    match version {
        FileVersion::Missing | FileVersion::Directory(_) => false,
        FileVersion::Link(old) => {
            fs::read_link(path).is_ok_and(|new| normalize(&path.with_file_name(new)) == *old)
        }
        FileVersion::Content(old) => files::read(path).is_ok_and(|new| {
            let texts = str::from_utf8(old).ok().zip(str::from_utf8(&new).ok());
            **old == *new || texts.is_some_and(|(old, new)| old == with_unix_line_ends(new))
        }),
    }
}

fn is_hexadecimal(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_hexdigit())
}
