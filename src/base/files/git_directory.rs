//! Reads facts of a checkout from the files of git, for the commands that must start no program.

use std::path::{Path, PathBuf};

use super::read_text;

/// In a linked worktree or a submodule, `.git` is a file that names the directory.
pub(crate) fn find_git_directory(repository: &Path) -> PathBuf {
    let git = repository.join(".git");
    let text = read_text(&git).unwrap_or_default();
    let linked = text.strip_prefix("gitdir:");
    linked.map_or(git, |path| repository.join(path.trim()))
}

/// The values of a key in any section of a configuration file of git.
pub(crate) fn config_values<'a>(text: &'a str, key: &'a str) -> impl Iterator<Item = &'a str> {
    let entries = text.lines().filter_map(|line| line.split_once('='));
    entries
        .filter(move |(name, _)| name.trim().eq_ignore_ascii_case(key))
        .map(|(_, value)| value.trim().trim_matches('"'))
}

/// The URL of the remote `origin`.
pub(crate) fn origin_url(git: &Path) -> Option<String> {
    let config = read_shared(git, "config")?;
    let (_, rest) = config.split_once("[remote \"origin\"]")?;
    config_values(rest.split("\n[").next()?, "url")
        .last()
        .map(String::from)
}

/// The id of the commit that is checked out.
pub(crate) fn head_commit(git: &Path) -> Option<String> {
    let head = read_text(&git.join("HEAD")).ok()?;
    let line = match head.trim().strip_prefix("ref: ") {
        Some(branch) => read_shared(git, branch).or_else(|| {
            let packed = read_shared(git, "packed-refs")?;
            packed
                .lines()
                .find_map(|line| line.strip_suffix(branch))
                .map(String::from)
        })?,
        None => head,
    };
    let id = line.trim();
    (id.len() >= 40 && id.bytes().all(|it| it.is_ascii_hexdigit())).then(|| id.to_owned())
}

/// Reads a file that all worktrees share.
fn read_shared(git: &Path, name: &str) -> Option<String> {
    let common = read_text(&git.join("commondir")).unwrap_or_default();
    read_text(&git.join(common.trim()).join(name)).ok()
}
