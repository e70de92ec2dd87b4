//! Runs `git` to read a repository, mainly so that the working tree can be compared with a base
//! revision.
//!
//! The repository may be untrusted, so no command writes anything, uses the network or leaves a
//! process running. Code that must not start any program uses
//! [`gantrycd_base::files::GitDirectory`] instead.

mod base;
mod blobs;
mod branches;
mod change;
mod filters;

use std::io;
use std::path::{Path, PathBuf};
use std::process::Command;

use gantrycd_base::programs::{REPOSITORY_VARIABLES, helper_command};

pub use base::Base;
pub use change::{GitChange, GitError, UnreadVersions};

/// Runs read-only Git commands in the repository that contains a directory.
pub struct Git {
    directory: PathBuf,
    /// Configuration overrides in the form `NAME=VALUE`, passed to every command with `-c`.
    settings: Vec<String>,
}

#[derive(Debug)]
pub enum GitFailure {
    NotInstalled,
    Io(io::Error),
    /// Git exited with an error. `command` is the subcommand, and `message` is its standard error
    /// on one line.
    Failed {
        command: String,
        message: String,
    },
}

impl Git {
    pub fn new(directory: &Path) -> Self {
        Self {
            directory: directory.to_owned(),
            // The repository can configure any program as its file system monitor, which would also
            // keep running after we exit.
            settings: vec!["core.fsmonitor=false".to_owned()],
        }
    }

    /// Returns a `Git` with all filters disabled, for commands that compare files with the index.
    /// Git would otherwise run each file's filter, which is an arbitrary program that the
    /// repository can configure.
    fn without_filters(&self) -> Result<Self, GitFailure> {
        let query = ["config", "-z", "--name-only", "--get-regexp", r"^filter\."];
        // This fails if no filters are configured.
        let names = self.read_text(&query).unwrap_or_default();
        let mut git = Self::new(&self.directory);
        for name in names.split_terminator('\0') {
            if name.contains(['=', char::REPLACEMENT_CHARACTER]) {
                return Err(GitFailure::Failed {
                    command: "config".to_owned(),
                    message:
                        "a Git filter can't be disabled, because its name contains unsupported \
                         characters"
                            .to_owned(),
                });
            }
            git.settings.push(format!("{name}="));
        }
        Ok(git)
    }

    pub fn directory(&self) -> &Path {
        &self.directory
    }

    /// Builds a Git command without starting it, for callers that need access to its pipes.
    pub fn command(&self, arguments: &[&str]) -> Result<Command, GitFailure> {
        let mut command = helper_command(&self.directory, "git").ok_or(GitFailure::NotInstalled)?;
        for setting in &self.settings {
            command.args(["-c", setting]);
        }
        command.args(arguments);
        for name in REPOSITORY_VARIABLES {
            command.env_remove(name);
        }
        // We may inherit this when run from a hook. It would disable the pathspecs that select
        // filtered files.
        command.env_remove("GIT_LITERAL_PATHSPECS");
        // A partial clone must not download missing objects. Older versions of Git only understand
        // the second variable, and give up at the first such object.
        command.envs([("GIT_NO_LAZY_FETCH", "1"), ("GIT_ALLOW_PROTOCOL", "")]);
        command.env("GIT_OPTIONAL_LOCKS", "0");
        Ok(command)
    }

    pub fn read_text(&self, arguments: &[&str]) -> Result<String, GitFailure> {
        let output = self.command(arguments)?.output().map_err(GitFailure::Io)?;
        if output.status.success() {
            return Ok(String::from_utf8_lossy_owned(output.stdout));
        }
        let message = String::from_utf8_lossy(&output.stderr);
        Err(GitFailure::Failed {
            command: arguments[0].to_owned(),
            message: message.split_whitespace().collect::<Vec<_>>().join(" "),
        })
    }

    pub fn read_line(&self, arguments: &[&str]) -> Result<String, GitFailure> {
        Ok(self.read_text(arguments)?.trim_end().to_owned())
    }

    /// Returns the commits that the working tree is based on. During an unfinished merge this
    /// includes `MERGE_HEAD`, whose changes are already on disk.
    fn parents(&self) -> &'static [&'static str] {
        if self
            .read_text(&["rev-parse", "--verify", "--quiet", "MERGE_HEAD"])
            .is_ok()
        {
            &["HEAD", "MERGE_HEAD"]
        } else {
            &["HEAD"]
        }
    }

    fn count_commits(&self, range: &[&str]) -> Result<usize, GitFailure> {
        let count = self.read_line(&[&["rev-list", "--count"], range, &["--"]].concat())?;
        count
            .parse()
            .map_err(|error| GitFailure::Io(io::Error::other(error)))
    }

    /// Resolves the paths of Git's internal files, such as `HEAD`. A linked worktree shares some of
    /// them with the main one.
    fn locate_files(
        &self,
        names: impl IntoIterator<Item = String>,
    ) -> Result<Vec<PathBuf>, GitFailure> {
        let names: Vec<_> = names.into_iter().collect();
        let mut arguments = vec!["rev-parse"];
        arguments.extend(names.iter().flat_map(|name| ["--git-path", name]));
        let paths = self.read_text(&arguments)?;
        Ok(paths.lines().map(|it| self.directory.join(it)).collect())
    }

    /// Returns each remote's name and URL as configured. `insteadOf` rules aren't applied, so that
    /// the URLs are the same on every machine.
    pub fn written_remotes(&self) -> Vec<(String, String)> {
        let lines = self.read_text(&["config", "--get-regexp", r"^remote\..*\.url$"]);
        let read_remote = |line: &str| {
            let (name, url) = line.strip_prefix("remote.")?.split_once(".url ")?;
            Some((name.to_owned(), url.to_owned()))
        };
        let lines = lines.unwrap_or_default();
        lines.lines().filter_map(read_remote).collect()
    }

    /// Returns the URL that this machine uses for `origin`, after applying `insteadOf` rules.
    pub fn resolved_origin(&self) -> Option<String> {
        self.read_line(&["remote", "get-url", "origin"]).ok()
    }
}
