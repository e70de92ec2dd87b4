//! Runs `git` to read a repository. No call writes, uses the network, or leaves a process behind.
//!
//! Commands that must start no program use [`gantrycd_base::files::GitDirectory`].

mod base;
mod blobs;
mod branches;
mod change;
mod filters;

use std::io;
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::fetch::{REPOSITORY_VARIABLES, helper_command};

pub use base::Base;
pub use change::{GitChange, GitError};

/// The repository around a directory.
pub struct Git {
    directory: PathBuf,
    /// Each call gets these, as `NAME=VALUE`.
    settings: Vec<String>,
}

#[derive(Debug)]
pub enum GitFailure {
    NotInstalled,
    Io(io::Error),
    /// `command` is the first argument, and `message` is standard error in one line.
    Failed {
        command: String,
        message: String,
    },
}

impl Git {
    pub fn new(directory: &Path) -> Self {
        Self {
            directory: directory.to_owned(),
            // The monitor is a program that the repository can name, and it keeps running.
            settings: vec!["core.fsmonitor=false".to_owned()],
        }
    }

    /// Turns off all filters, for a call that compares files with the index. Git would pass a file
    /// through its filter, which is a program that the repository can name.
    fn without_filters(&self) -> Result<Self, GitFailure> {
        let query = ["config", "-z", "--name-only", "--get-regexp", r"^filter\."];
        // The call fails if no name matches.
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

    /// A call that has not started yet, for a caller that needs its pipes.
    pub fn command(&self, arguments: &[&str]) -> Result<Command, GitFailure> {
        let mut command = helper_command(&self.directory, "git").ok_or(GitFailure::NotInstalled)?;
        for setting in &self.settings {
            command.args(["-c", setting]);
        }
        command.args(arguments);
        for name in REPOSITORY_VARIABLES {
            command.env_remove(name);
        }
        // A hook can inherit this, and no pattern could then select the files with a filter.
        command.env_remove("GIT_LITERAL_PATHSPECS");
        // A partial clone would download the objects that it lacks.
        command.env("GIT_ALLOW_PROTOCOL", "");
        command.env("GIT_OPTIONAL_LOCKS", "0");
        Ok(command)
    }

    pub fn read_text(&self, arguments: &[&str]) -> Result<String, GitFailure> {
        let output = self.command(arguments)?.output().map_err(GitFailure::Io)?;
        if output.status.success() {
            return Ok(String::from_utf8_lossy(&output.stdout).into_owned());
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

    /// The commits that the files on disk come from. An unfinished merge has brought its files already.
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

    /// The paths of git's own files. A linked worktree shares some of them.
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

    /// The name and the URL of each remote, as written. So all machines get the same URLs, whatever
    /// their rules for `insteadOf` are.
    pub(crate) fn written_remotes(&self) -> Vec<(String, String)> {
        let lines = self.read_text(&["config", "--get-regexp", r"^remote\..*\.url$"]);
        let read_remote = |line: &str| {
            let (name, url) = line.strip_prefix("remote.")?.split_once(".url ")?;
            Some((name.to_owned(), url.to_owned()))
        };
        let lines = lines.unwrap_or_default();
        lines.lines().filter_map(read_remote).collect()
    }

    /// The URL that this machine contacts for `origin`, after `insteadOf`.
    pub(crate) fn resolved_origin(&self) -> Option<String> {
        self.read_line(&["remote", "get-url", "origin"]).ok()
    }
}
