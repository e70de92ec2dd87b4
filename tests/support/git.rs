//! Runs git without the user's settings.

use std::path::Path;
use std::process::Command;

use crate::tools;

pub fn command(directory: &Path) -> Command {
    let mut git = Command::new("git");
    git.current_dir(directory)
        .env("GIT_CONFIG_GLOBAL", "/dev/null")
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
