//! Runs Git without the user's global configuration.

use std::path::Path;
use std::process::Command;
use std::time::UNIX_EPOCH;

use crate::tools;

pub fn command(directory: &Path) -> Command {
    // Whether a cached state is older than a commit must not depend on how fast a test runs.
    let an_hour_ago = UNIX_EPOCH.elapsed().unwrap().as_secs() - 3600;
    let mut git = Command::new("git");
    git.current_dir(directory)
        .env("GIT_CONFIG_GLOBAL", "/dev/null")
        .env("GIT_COMMITTER_DATE", format!("{an_hour_ago} +0000"))
        .args(["-c", "user.name=Test", "-c", "user.email=test@acme.example"]);
    git
}

/// Runs a command that must succeed, and returns its output. Spaces separate the arguments.
pub fn run(directory: &Path, arguments: &str) -> String {
    tools::run(command(directory).args(arguments.split(' ')))
}

pub fn commit_all(directory: &Path) {
    run(directory, "add --all");
    run(directory, "commit --allow-empty --message=change");
}
