//! Runs Git without the user's global configuration.

use std::path::Path;
use std::process::Command;
use std::time::UNIX_EPOCH;

use crate::tools;

/// Returns a Git command that runs in `directory` as a test user, and dates its commits an hour
/// ago.
pub fn command(directory: &Path) -> Command {
    // Backdating ensures that state cached during a test is newer than the commits, however fast
    // the test runs.
    let an_hour_ago = UNIX_EPOCH.elapsed().unwrap().as_secs() - 3600;
    let mut git = Command::new("git");
    git.current_dir(directory)
        .env("GIT_CONFIG_GLOBAL", "/dev/null")
        .env("GIT_COMMITTER_DATE", format!("{an_hour_ago} +0000"))
        .args(["-c", "user.name=Test", "-c", "user.email=test@acme.example"]);
    git
}

/// Runs Git with space-separated `arguments`, and returns its standard output. Panics if it fails.
pub fn run(directory: &Path, arguments: &str) -> String {
    tools::run(command(directory).args(arguments.split(' ')))
}

pub fn commit_all(directory: &Path) {
    run(directory, "add --all");
    run(directory, "commit --allow-empty --message=change");
}
