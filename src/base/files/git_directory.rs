//! Reads information about a checkout, such as its current commit, origin URL and tracked files,
//! directly from the `.git` directory. This is for commands that must not run external programs,
//! including `git`.

use std::path::{Path, PathBuf};
use std::sync::OnceLock;

use gix_index::decode::Options;
use gix_index::hash::Kind;

use super::{normalize, read_text};

/// The directory where Git stores a checkout's metadata, usually `.git`.
pub struct GitDirectory {
    path: PathBuf,
    /// Whether `.git` is a file that points to this directory, as in a linked worktree or a
    /// submodule.
    is_linked: bool,
    /// The Git index, loaded on first use. It holds `None` if the file is missing or corrupt.
    index: OnceLock<Option<gix_index::File>>,
}

impl GitDirectory {
    pub fn find(repository: &Path) -> Self {
        let git = repository.join(".git");
        let text = read_text(&git).unwrap_or_default();
        let linked = text.strip_prefix("gitdir:");
        Self {
            path: linked.map_or(git, |path| repository.join(path.trim())),
            is_linked: linked.is_some(),
            index: OnceLock::new(),
        }
    }

    pub fn exists(&self) -> bool {
        self.path.exists()
    }

    /// Whether this directory belongs to a linked worktree, in which case its path ends in
    /// `worktrees/NAME`.
    pub(super) fn is_linked_worktree(&self) -> bool {
        let parent = self.path.parent();
        self.is_linked && parent.is_some_and(|it| it.ends_with("worktrees"))
    }

    pub fn is_submodule(&self) -> bool {
        self.is_linked && !self.is_linked_worktree()
    }

    /// Returns the URL of the `origin` remote, as written in the Git configuration.
    pub fn origin_url(&self) -> Option<String> {
        let config = self.read_shared("config")?;
        let (_, rest) = config.split_once("[remote \"origin\"]")?;
        config_values(rest.split("\n[").next()?, "url")
            .last()
            .map(String::from)
    }

    /// Returns the ID of the commit that `HEAD` points to.
    pub fn head_commit(&self) -> Option<String> {
        let head = self.read("HEAD")?;
        match head.trim().strip_prefix("ref: ") {
            Some(branch) => self.resolve(branch),
            None => parse_commit(&head),
        }
    }

    /// Returns the current commit ID if `HEAD` is detached, or `None` if a branch is checked out.
    pub fn detached_commit(&self) -> Option<String> {
        parse_commit(&self.read("HEAD")?)
    }

    /// Resolves a fully qualified ref, such as `refs/tags/v1`, to an object ID.
    pub fn resolve(&self, reference: &str) -> Option<String> {
        if let Some(line) = self.read_shared(reference) {
            return parse_commit(&line);
        }
        let packed = self.read_shared("packed-refs")?;
        let mut entries = packed.lines().filter_map(|line| line.split_once(' '));
        parse_commit(entries.find(|(_, name)| *name == reference)?.0)
    }

    /// Returns the sparse checkout patterns, or `None` for a full checkout.
    pub fn sparse_patterns(&self) -> Option<String> {
        let patterns = self.read("info/sparse-checkout")?;
        // The patterns file remains after sparse checkout is disabled, so check the setting too.
        let configs = [self.read("config.worktree"), self.read_shared("config")];
        let value = configs
            .iter()
            .flatten()
            .find_map(|text| config_values(text, "sparseCheckout").last())?;
        (value == "true").then_some(patterns)
    }

    /// Returns the contents of `info/exclude`, the ignore patterns that are local to this clone.
    pub(super) fn excluded_patterns(&self) -> Option<String> {
        self.read_shared("info/exclude")
    }

    /// Whether the Git index contains `path`, which is relative to the root of the checkout.
    pub(super) fn is_tracked(&self, path: &str) -> bool {
        self.index()
            .is_some_and(|index| index.entry_range(path.into()).is_some())
    }

    /// Whether the Git index contains any file below `directory`.
    pub(super) fn tracks_below(&self, directory: &str) -> bool {
        let prefix = format!("{directory}/");
        self.index()
            .is_some_and(|index| index.prefixed_entries(prefix.as_str().into()).is_some())
    }

    fn index(&self) -> Option<&gix_index::File> {
        self.index.get_or_init(|| self.read_index()).as_ref()
    }

    fn read_index(&self) -> Option<gix_index::File> {
        let config = self.read_shared("config").unwrap_or_default();
        let hash = match config_values(&config, "objectFormat").last() {
            Some("sha256") => Kind::Sha256,
            _ => Kind::Sha1,
        };
        let path = self.path.join("index");
        // `gix_index` assumes that the file is long enough to hold a checksum. This check also
        // rejects a named pipe, which would block the read.
        if path.metadata().ok()?.len() <= hash.len_in_bytes() as u64 {
            return None;
        }
        let options = Options {
            thread_limit: Some(1),
            ..Options::default()
        };
        gix_index::File::at(path, hash, false, options).ok()
    }

    fn read(&self, name: &str) -> Option<String> {
        read_text(&self.path.join(name)).ok()
    }

    /// Reads a file that is shared by all worktrees of the repository, such as `config`.
    pub(super) fn read_shared(&self, name: &str) -> Option<String> {
        read_text(&self.common_directory().join(name)).ok()
    }

    pub(super) fn common_directory(&self) -> PathBuf {
        self.path
            .join(self.read("commondir").unwrap_or_default().trim())
    }
}

/// Returns the submodule directories declared in a repository's `.gitmodules`.
pub fn list_submodules(repository: &Path) -> Vec<PathBuf> {
    let text = read_text(&repository.join(".gitmodules")).unwrap_or_default();
    let paths = config_values(&text, "path");
    paths
        .map(|path| normalize(&repository.join(path)))
        .collect()
}

fn parse_commit(line: &str) -> Option<String> {
    let id = line.trim();
    (id.len() >= 40 && id.bytes().all(|it| it.is_ascii_hexdigit())).then(|| id.to_owned())
}

/// Returns every value of `key` in a Git configuration file, regardless of section.
pub(super) fn config_values<'a>(text: &'a str, key: &'a str) -> impl Iterator<Item = &'a str> {
    let entries = text.lines().filter_map(|line| line.split_once('='));
    entries
        .filter(move |(name, _)| name.trim().eq_ignore_ascii_case(key))
        .map(|(_, value)| value.trim().trim_matches('"'))
}
