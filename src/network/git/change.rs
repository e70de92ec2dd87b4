//! Asks `git` for the files that differ from an older commit. It only reads, and uses no network.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, BufRead, BufReader, Read, Write};
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::{fs, thread};

use gantrycd_base::files::{self, FileVersion, normalize};
use gantrycd_base::limits::Limit;
use gantrycd_base::pool::RefusedThread;
use gantrycd_base::text::with_unix_line_ends;
use gantrycd_inputs::project::is_module_file;

use super::filters::{FilteredFile, is_readable};
use super::{Git, GitFailure};

const LINK_MODE: &str = "120000";
const SUBMODULE_MODE: &str = "160000";
const ABSENT_MODE: &str = "000000";

/// The difference between a commit and the working tree, with the files that git does not track yet.
pub struct GitChange {
    /// The merge base.
    pub commit: String,
    /// The older version of each file that differs.
    pub files: BTreeMap<PathBuf, FileVersion>,
    /// The further files that may differ, but whose older text only a filter of git can restore.
    pub filtered: BTreeSet<PathBuf>,
    repositories: Vec<GitRepository>,
}

#[derive(Debug, thiserror::Error)]
pub enum GitError {
    #[error("--since needs `git`, which is not on the path")]
    NotInstalled,
    #[error("--since cannot run `git`: {0}")]
    Io(#[from] io::Error),
    #[error(transparent)]
    Thread(#[from] RefusedThread),
    #[error("--since needs `git {command}`, which failed: {message}")]
    Failed { command: String, message: String },
    #[error("this clone has no commit {revision}. Fetch it with `{command}`")]
    UnknownRevision { revision: String, command: String },
    #[error(
        "this clone is shallow, and lacks the commit that HEAD and {0} have in common. Fetch it \
         with `git fetch --unshallow`"
    )]
    Shallow(String),
    #[error(
        "HEAD and {0} have no commit in common. Pass the branch that the change is merged into"
    )]
    Unrelated(String),
    #[error(
        "the submodule {path} lacks its older commit. Fetch it with `git -C {path} fetch origin {commit}`"
    )]
    MissingSubmoduleCommit { path: String, commit: String },
    #[error(
        "this clone is partial, and lacks files of the commit {0}. Fetch them with `git diff --stat {0}`"
    )]
    MissingFiles(String),
}

impl From<GitFailure> for GitError {
    fn from(failure: GitFailure) -> Self {
        match failure {
            GitFailure::NotInstalled => Self::NotInstalled,
            GitFailure::Io(error) => Self::Io(error),
            GitFailure::Failed { command, message } => Self::Failed { command, message },
        }
    }
}

impl GitChange {
    /// Compares the repository around a directory with the merge base of `HEAD` and `revision`.
    pub fn read(directory: &Path, revision: &str) -> Result<Self, GitError> {
        let way_up = Git::new(directory).read_line(&["rev-parse", "--show-cdup"])?;
        let repository = GitRepository::new(&normalize(&directory.join(way_up)));
        let commit = repository.find_merge_base(revision)?;
        let mut filtered = BTreeSet::new();
        let files = repository.read_older_files(Some(&commit), &mut filtered)?;
        Ok(Self {
            commit,
            files,
            filtered,
            repositories: vec![repository],
        })
    }

    /// Adds the change of a further repository. The commit stays that of the first one.
    pub fn join(mut self, mut other: Self) -> Self {
        self.files.append(&mut other.files);
        self.filtered.append(&mut other.filtered);
        self.repositories.append(&mut other.repositories);
        self
    }

    /// Keeps the files of which git has no version: ignored ones, those of a nested clone, and
    /// [`Self::filtered`].
    pub fn retain_unversioned(&self, files: &mut BTreeSet<PathBuf>) -> Result<(), GitError> {
        for GitRepository { git } in &self.repositories {
            let tracked = git.read_text(&["ls-files", "-z", "--recurse-submodules"])?;
            for name in tracked.split_terminator('\0') {
                let path = git.directory().join(name);
                if !self.filtered.contains(&path) {
                    files.remove(&path);
                }
            }
        }
        // Git knows a file in a linked directory only by its real path.
        files.retain(|path| {
            self.repositories
                .iter()
                .any(|it| path.starts_with(it.root()))
                && !self.files.contains_key(path)
                && path.is_file()
                && files::resolve_directories(path) == *path
        });
        Ok(())
    }
}

struct GitRepository {
    /// Runs in the root of the repository.
    git: Git,
}

/// A file of the older commit that may differ.
struct OlderBlob {
    path: PathBuf,
    id: String,
    is_link: bool,
}

enum UnwatchedEntry {
    /// A file with `assume-unchanged` or `skip-worktree`.
    File(OlderBlob),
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

    fn find_merge_base(&self, revision: &str) -> Result<String, GitError> {
        let Some(commit) = self.resolve(revision) else {
            return Err(GitError::UnknownRevision {
                revision: revision.to_owned(),
                command: self.suggest_fetch(revision),
            });
        };
        self.git
            .read_line(&["merge-base", &commit, "HEAD"])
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

    /// The command that fetches a revision, and the history up to it.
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
            // A server knows only whole ids.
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

    /// Without a commit, all files are new.
    fn read_older_files(
        &self,
        commit: Option<&str>,
        filtered: &mut BTreeSet<PathBuf>,
    ) -> Result<BTreeMap<PathBuf, FileVersion>, GitError> {
        let mut files = BTreeMap::new();
        let mut listing = vec!["ls-files", "-z", "--others", "--exclude-standard"];
        listing.extend(commit.is_none().then_some("--cached"));
        // A name with a slash at its end is another repository.
        let untracked = self.git.read_text(&listing)?;
        let untracked = untracked.split_terminator('\0');
        for name in untracked.filter(|name| !name.ends_with('/')) {
            files.insert(normalize(&self.root().join(name)), FileVersion::Missing);
        }
        let Some(commit) = commit else {
            return Ok(files);
        };
        let index = self.git.read_text(&["ls-files", "-z", "-v", "--stage"])?;
        let (diff, mut unwatched) = (self.read_diff(commit)?, self.list_unwatched_files(&index));
        let (mut fields, mut blobs) = (diff.split_terminator('\0'), Vec::new());
        while let Some((entry, name)) = fields.next().zip(fields.next()) {
            let entry = Vec::from_iter(entry.trim_start_matches(':').split(' '));
            let ([old_mode, new_mode, id, ..], path) =
                (&entry[..], normalize(&self.root().join(name)))
            else {
                continue;
            };
            unwatched.remove(name);
            match (*old_mode, *new_mode) {
                (SUBMODULE_MODE, _) => {
                    files.extend(self.read_submodule(name, Some(id), filtered)?)
                }
                (_, SUBMODULE_MODE) => files.extend(self.read_submodule(name, None, filtered)?),
                (ABSENT_MODE, _) => _ = files.insert(path, FileVersion::Missing),
                // A sparse checkout leaves the file out.
                (_, mode) if mode != ABSENT_MODE && path.symlink_metadata().is_err() => {}
                (mode, _) => blobs.push(OlderBlob {
                    path,
                    id: (*id).to_owned(),
                    is_link: mode == LINK_MODE,
                }),
            }
        }
        for (name, entry) in unwatched {
            match entry {
                UnwatchedEntry::File(blob) => blobs.push(blob),
                UnwatchedEntry::Submodule => {
                    files.extend(self.read_submodule(name, Some("HEAD"), filtered)?)
                }
            }
        }
        let missing = || GitError::MissingFiles(commit.to_owned());
        self.read_blobs(&blobs, &mut files)?.ok_or_else(missing)?;
        filtered.extend(self.remove_filtered(&blobs, &mut files)?);
        Ok(files)
    }

    /// Removes the versions that a filter has made unreadable, so that the files on disk stand in for
    /// them. Returns those of these files that may have changed.
    fn remove_filtered(
        &self,
        blobs: &[OlderBlob],
        files: &mut BTreeMap<PathBuf, FileVersion>,
    ) -> Result<Vec<PathBuf>, GitError> {
        // This saves a process in a checkout without edits.
        if blobs.is_empty() {
            return Ok(Vec::new());
        }
        let entries = FilteredFile::list(&self.git)?;
        let mut changed = Vec::new();
        for OlderBlob { path, id, .. } in blobs {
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

    fn read_diff(&self, commit: &str) -> Result<String, GitError> {
        // Unlike `diff`, this command never writes the index. To find edits in a submodule, it would
        // run the filters of that one.
        let options = "diff-index -z --raw --no-renames --ignore-submodules=dirty";
        let arguments = Vec::from_iter(options.split(' ').chain([commit, "--"]));
        let diff = self.git.without_filters()?.read_text(&arguments);
        let find_filter = ["config", "--get-regexp", r"^remote\..*\.promisor$"];
        if diff.is_err() && self.git.read_text(&find_filter).is_ok() {
            return Err(GitError::MissingFiles(commit.to_owned()));
        }
        Ok(diff?)
    }

    /// The entries of the index whose edits no diff shows, by name.
    fn list_unwatched_files<'a>(&self, index: &'a str) -> BTreeMap<&'a str, UnwatchedEntry> {
        let mut unwatched = BTreeMap::new();
        let entries = index.split_terminator('\0');
        for (entry, name) in entries.filter_map(|entry| entry.split_once('\t')) {
            let [tag, mode, id, _] = Vec::from_iter(entry.split(' '))[..] else {
                continue;
            };
            if mode == SUBMODULE_MODE {
                unwatched.insert(name, UnwatchedEntry::Submodule);
            } else if matches!(tag, "h" | "s" | "S") {
                let path = normalize(&self.root().join(name));
                let is_sparse = tag != "h" && path.symlink_metadata().is_err();
                if !is_sparse {
                    let (id, is_link) = (id.to_owned(), mode == LINK_MODE);
                    unwatched.insert(name, UnwatchedEntry::File(OlderBlob { path, id, is_link }));
                }
            }
        }
        unwatched
    }

    fn read_submodule(
        &self,
        name: &str,
        commit: Option<&str>,
        filtered: &mut BTreeSet<PathBuf>,
    ) -> Result<BTreeMap<PathBuf, FileVersion>, GitError> {
        let submodule = Self::new(&normalize(&self.root().join(name)));
        match commit {
            _ if !submodule.root().join(".git").exists() => Ok(BTreeMap::new()),
            Some(commit) if submodule.resolve(commit).is_none() => {
                Err(GitError::MissingSubmoduleCommit {
                    path: name.to_owned(),
                    commit: commit.to_owned(),
                })
            }
            _ => submodule.read_older_files(commit, filtered),
        }
    }

    /// Adds the blobs that differ from their files. `None` if the clone lacks one.
    fn read_blobs(
        &self,
        blobs: &[OlderBlob],
        files: &mut BTreeMap<PathBuf, FileVersion>,
    ) -> Result<Option<()>, GitError> {
        if blobs.is_empty() {
            return Ok(Some(()));
        }
        let mut command = self.git.command(&["cat-file", "--batch", "--buffer"])?;
        command.stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut child = command.stderr(Stdio::null()).spawn()?;
        let pipes = child.stdin.take().zip(child.stdout.take());
        let (mut input, output) = pipes.ok_or(io::Error::from(io::ErrorKind::BrokenPipe))?;
        let ids = String::from_iter(blobs.iter().flat_map(|blob| [&blob.id, "\n"]));
        let result = thread::scope(|scope| {
            // If git ends early, its answers show that.
            let write = move || input.write_all(ids.as_bytes());
            thread::Builder::new()
                .spawn_scoped(scope, write)
                .map_err(RefusedThread)?;
            let mut output = BufReader::new(output);
            for blob in blobs {
                let Some(version) = blob.read_version(&mut output)? else {
                    return Ok(None);
                };
                if is_on_disk(&blob.path, &version) {
                    files.remove(&blob.path);
                } else {
                    files.insert(blob.path.clone(), version);
                }
            }
            Ok(Some(()))
        });
        child.wait()?;
        result
    }
}

impl OlderBlob {
    /// Reads one answer of `cat-file --batch`. `None` if git lacks the blob.
    fn read_version(&self, output: &mut impl BufRead) -> io::Result<Option<FileVersion>> {
        let mut header = String::new();
        output.read_line(&mut header)?;
        let size = header.split_whitespace().nth(2);
        let Some(size) = size.and_then(|size| size.parse::<u64>().ok()) else {
            return Ok(None);
        };
        let (mut content, mut bytes) = (output.by_ref().take(size), Vec::new());
        let is_read = size <= Limit::FileSize.maximum() as u64 || is_module_file(&self.path);
        if is_read {
            content.read_to_end(&mut bytes)?;
        } else {
            io::copy(&mut content, &mut io::sink())?;
        }
        // A line end follows the content.
        output.read_exact(&mut [0])?;
        Ok(Some(if !is_read {
            // The value of a missing file is unknown, like that of a large one.
            FileVersion::Missing
        } else if self.is_link {
            let target = self.path.with_file_name(&*String::from_utf8_lossy(&bytes));
            FileVersion::Link(normalize(&target))
        } else {
            FileVersion::Content(bytes.into())
        }))
    }
}

/// Git also lists a file of which only the time or the line ends have changed.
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
