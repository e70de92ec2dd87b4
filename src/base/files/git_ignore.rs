//! Decides whether git leaves a file out of each commit. It reads the files of git, and starts no
//! program.

use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use dashmap::DashMap;
use ignore::gitignore::{Gitignore, GitignoreBuilder, gitconfig_excludes_path};
use rustc_hash::FxHashSet;

use super::{GitDirectory, read_text, relative};

/// Whether git ignores a file below the root of a workspace. Without a repository, and in a workspace
/// that is ignored as a whole, only the `.gitignore` files of the workspace count.
pub fn is_ignored_by_git(root: &Path, file: &Path) -> bool {
    let mut directories = file.ancestors().skip(1);
    if let Some(repository) = directories.find(|it| it.join(".git").exists()) {
        let git = GitDirectory::find(repository);
        let excludes = read_excludes(repository, &git);
        if !is_excluded(repository, &excludes, root, true) {
            // The patterns do not apply to a file that was added before, or by force.
            return is_excluded(repository, &excludes, file, false)
                && !git.is_tracked(&relative(repository, file));
        }
    }
    is_excluded(root, &[], file, false)
}

/// The texts with all patterns that can apply to the files of some directories, each with its own
/// directory.
pub fn read_ignore_patterns<'a>(
    directories: impl Iterator<Item = &'a Path>,
) -> Vec<(&'a Path, String)> {
    let mut all = FxHashSet::default();
    for directory in directories {
        // An earlier directory has added the further ancestors.
        _ = directory.ancestors().all(|it| all.insert(it));
    }
    let mut texts = Vec::new();
    for directory in all {
        let own = read_text(&directory.join(".gitignore")).ok();
        texts.extend(own.map(|text| (directory, text)));
        if directory.join(".git").exists() {
            let excludes = read_exclude_texts(&GitDirectory::find(directory));
            texts.extend(excludes.map(|text| (directory, text)));
        }
    }
    texts.sort_by_key(|(directory, _)| *directory);
    texts
}

fn read_excludes(repository: &Path, git: &GitDirectory) -> Vec<Gitignore> {
    Vec::from_iter(read_exclude_texts(git).map(|text| compile(repository, text)))
}

/// The patterns of the user and of the clone, the weaker ones first.
fn read_exclude_texts(git: &GitDirectory) -> impl Iterator<Item = String> + use<> {
    static USER_FILE: LazyLock<Option<PathBuf>> = LazyLock::new(gitconfig_excludes_path);
    let of_user = USER_FILE.as_deref().and_then(|path| read_text(path).ok());
    of_user.into_iter().chain(git.excluded_patterns())
}

/// Walks from `top` down to a path. No pattern brings back a file of an excluded directory.
fn is_excluded(top: &Path, excludes: &[Gitignore], path: &Path, is_directory: bool) -> bool {
    let Ok(below) = path.strip_prefix(top) else {
        return false;
    };
    let (mut current, mut patterns) = (top.to_owned(), excludes.to_vec());
    for name in below {
        if let Ok(text) = read_text(&current.join(".gitignore")) {
            patterns.push(compile(&current, text));
        }
        current.push(name);
        let is_directory = is_directory || current != path;
        let mut matches = patterns.iter().map(|it| it.matched(&current, is_directory));
        if matches
            .rfind(|it| !it.is_none())
            .is_some_and(|it| it.is_ignore())
        {
            return true;
        }
    }
    false
}

/// Each fix asks again, and compiling takes much longer than reading.
fn compile(directory: &Path, text: String) -> Gitignore {
    static COMPILED: LazyLock<DashMap<(PathBuf, String), Gitignore>> = LazyLock::new(DashMap::new);
    let key = (directory.to_owned(), text);
    if let Some(known) = COMPILED.get(&key) {
        return known.clone();
    }
    let mut builder = GitignoreBuilder::new(directory);
    for line in key.1.trim_start_matches('\u{feff}').lines() {
        // Git skips an invalid pattern too.
        _ = builder.add_line(None, line);
    }
    let patterns = builder.build().unwrap_or_else(|_| Gitignore::empty());
    COMPILED.insert(key, patterns.clone());
    patterns
}
