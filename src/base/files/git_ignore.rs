//! Decides whether git leaves a file out of each commit. It reads the files of git, and starts no
//! program.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::rc::Rc;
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

/// The directories in which git tracks no file, and would ignore a `.tf` file. `directories` are sorted,
/// and start with the root of a workspace. Only those with `has_git_files` have `.git` or `.gitignore`.
pub fn find_ignored_directories<'a>(
    root: &'a Path,
    directories: impl Iterator<Item = &'a Path>,
    has_git_files: impl Fn(&Path) -> bool,
) -> BTreeSet<PathBuf> {
    let above = root
        .ancestors()
        .skip(1)
        .collect::<Vec<_>>()
        .into_iter()
        .rev();
    let mut levels = Vec::<(&Path, IgnoreRules)>::new();
    let mut ignored = Vec::new();
    for directory in above.chain(directories) {
        while levels
            .pop_if(|(it, _)| !directory.starts_with(it))
            .is_some()
        {}
        let mut rules = levels.last().map(|(_, it)| it.clone()).unwrap_or_default();
        let is_below_root = !root.starts_with(directory);
        rules.enter(directory, !is_below_root || has_git_files(directory));
        match (rules.is_ignored, is_below_root) {
            (true, true) => ignored.push(directory.to_owned()),
            // A repository in the home directory often ignores the whole workspace.
            (true, false) => rules = IgnoreRules::default(),
            (false, _) => {}
        }
        levels.push((directory, rules));
    }
    ignored.into_iter().collect()
}

/// The patterns that count in one directory.
#[derive(Clone, Default)]
struct IgnoreRules<'a> {
    repository: Option<(&'a Path, Rc<GitDirectory>)>,
    patterns: Rc<Vec<Gitignore>>,
    /// Whether a pattern matches the directory, or one above it.
    is_excluded: bool,
    is_ignored: bool,
}

impl<'a> IgnoreRules<'a> {
    /// Turns the rules of its parent into those of a directory.
    fn enter(&mut self, directory: &'a Path, has_git_files: bool) {
        if has_git_files && directory.join(".git").exists() {
            let git = GitDirectory::find(directory);
            *self = Self {
                patterns: read_excludes(directory, &git).into(),
                repository: Some((directory, git.into())),
                ..Self::default()
            };
        }
        let Some((top, git)) = &self.repository else {
            return;
        };
        let is_top = *top == directory;
        self.is_excluded = self.is_excluded || !is_top && is_match(&self.patterns, directory, true);
        if has_git_files && let Ok(text) = read_text(&directory.join(".gitignore")) {
            Rc::make_mut(&mut self.patterns).push(compile(directory, text));
        }
        // Below an ignored directory, the index needs no further search.
        self.is_ignored = !is_top
            && (self.is_excluded || is_match(&self.patterns, &directory.join("any.tf"), false))
            && (self.is_ignored || !git.tracks_below(&relative(top, directory)));
    }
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
    read_exclude_texts(git)
        .map(|text| compile(repository, text))
        .collect()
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
    let mut current = top.to_owned();
    let mut patterns = excludes.to_vec();
    for name in below {
        if let Ok(text) = read_text(&current.join(".gitignore")) {
            patterns.push(compile(&current, text));
        }
        current.push(name);
        let is_directory = is_directory || current != path;
        if is_match(&patterns, &current, is_directory) {
            return true;
        }
    }
    false
}

fn is_match(patterns: &[Gitignore], path: &Path, is_directory: bool) -> bool {
    let mut matches = patterns.iter().map(|it| it.matched(path, is_directory));
    matches
        .rfind(|it| !it.is_none())
        .is_some_and(|it| it.is_ignore())
}

/// Compiles the patterns of an ignore file, once for each directory and text. Each fix asks again,
/// and compiling takes much longer than reading.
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
