//! Determines which files and directories Git ignores, without running `git`.
//!
//! Stack discovery uses this to recognize ignored directories. Fixes use it to avoid adding a block
//! such as `removed` to a file that would never be committed. Patterns come from the user's global
//! excludes file, the clone's `info/exclude` and the `.gitignore` files, in increasing order of
//! precedence.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::LazyLock;

use dashmap::DashMap;
use ignore::gitignore::{Gitignore, GitignoreBuilder, gitconfig_excludes_path};
use rustc_hash::FxHashSet;

use super::{GitDirectory, read_text, relative};

/// Whether Git ignores `file`, which is below the workspace root `root`. If there is no repository,
/// or the repository ignores the entire workspace, only the `.gitignore` files inside the workspace
/// apply.
pub fn is_ignored_by_git(root: &Path, file: &Path) -> bool {
    let mut directories = file.ancestors().skip(1);
    if let Some(repository) = directories.find(|it| it.join(".git").exists()) {
        let git = GitDirectory::find(repository);
        let excludes = read_excludes(repository, &git);
        if !is_excluded(repository, &excludes, root, true) {
            // Ignore patterns don't apply to a tracked file, which was either added earlier or
            // force-added.
            return is_excluded(repository, &excludes, file, false)
                && !git.is_tracked(&relative(repository, file));
        }
    }
    is_excluded(root, &[], file, false)
}

/// Finds the directories below `root` in which Git tracks nothing and would ignore a new `.tf`
/// file.
///
/// `directories` must be sorted and start with the workspace root. `has_git_files` must be true for
/// every directory that contains `.git` or `.gitignore`, since the others aren't searched for them.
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
        let mut rules = levels.last().map_or_default(|(_, it)| it.clone());
        let is_below_root = !root.starts_with(directory);
        rules.enter(directory, !is_below_root || has_git_files(directory));
        match (rules.is_ignored, is_below_root) {
            (true, true) => ignored.push(directory.to_owned()),
            // Discard rules that ignore the entire workspace, as a repository in the home directory
            // often does.
            (true, false) => rules = IgnoreRules::default(),
            (false, _) => {}
        }
        levels.push((directory, rules));
    }
    ignored.into_iter().collect()
}

/// The ignore rules in effect in one directory, including those inherited from its ancestors.
#[derive(Clone, Default)]
struct IgnoreRules<'a> {
    repository: Option<(&'a Path, Rc<GitDirectory>)>,
    patterns: Rc<Vec<Gitignore>>,
    /// Whether an ignore pattern matches this directory or one of its ancestors.
    is_excluded: bool,
    /// Whether Git tracks nothing in this directory and would ignore a new `.tf` file there.
    is_ignored: bool,
}

impl<'a> IgnoreRules<'a> {
    /// Descends into `directory`, updating the rules that were inherited from its parent.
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
        // If the parent is ignored, nothing below it is tracked, so the index lookup can be
        // skipped.
        self.is_ignored = !is_top
            && (self.is_excluded || is_match(&self.patterns, &directory.join("any.tf"), false))
            && (self.is_ignored || !git.tracks_below(&relative(top, directory)));
    }
}

/// Reads every ignore file that could apply to files in `directories`. Each file's contents are
/// paired with the directory that its patterns are relative to.
pub fn read_ignore_patterns<'a>(
    directories: impl Iterator<Item = &'a Path>,
) -> Vec<(&'a Path, String)> {
    let mut all = FxHashSet::default();
    for directory in directories {
        // Stop at the first ancestor already in the set, since its own ancestors are there too.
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

/// Reads the user's global excludes file and the clone's `info/exclude`, lowest precedence first.
fn read_exclude_texts(git: &GitDirectory) -> impl Iterator<Item = String> + use<> {
    static USER_FILE: LazyLock<Option<PathBuf>> = LazyLock::new(gitconfig_excludes_path);
    let of_user = USER_FILE.as_deref().and_then(|path| read_text(path).ok());
    of_user.into_iter().chain(git.excluded_patterns())
}

/// Whether `path` or one of its ancestors below `top` is excluded by an ignore pattern. As in Git,
/// a negated pattern can't re-include a file whose parent directory is excluded.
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

/// Compiles the patterns in an ignore file. Results are cached by directory and contents, because
/// every fix repeats the lookup and compiling is much slower than reading.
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
