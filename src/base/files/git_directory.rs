//! Reads facts of a checkout from the files of git, for the commands that must start no program.

use std::path::{Path, PathBuf};
use std::sync::OnceLock;

use gix_index::decode::Options;
use gix_index::hash::Kind;

use super::{normalize, read_text};

/// The directory in which git keeps the data of one checkout.
pub struct GitDirectory {
    path: PathBuf,
    /// Whether `.git` is a file that names the directory, as in a linked worktree or a submodule.
    is_linked: bool,
    /// `None` if it is missing or damaged.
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

    /// Whether this is the directory of a linked worktree, which is `…/worktrees/NAME`.
    pub(super) fn is_linked_worktree(&self) -> bool {
        let parent = self.path.parent();
        self.is_linked && parent.is_some_and(|it| it.ends_with("worktrees"))
    }

    pub fn is_submodule(&self) -> bool {
        self.is_linked && !self.is_linked_worktree()
    }

    /// The URL of the remote `origin`, as written.
    pub fn origin_url(&self) -> Option<String> {
        let config = self.read_shared("config")?;
        let (_, rest) = config.split_once("[remote \"origin\"]")?;
        config_values(rest.split("\n[").next()?, "url")
            .last()
            .map(String::from)
    }

    /// The id of the commit that is checked out.
    pub fn head_commit(&self) -> Option<String> {
        let head = self.read("HEAD")?;
        match head.trim().strip_prefix("ref: ") {
            Some(branch) => self.resolve(branch),
            None => parse_commit(&head),
        }
    }

    /// The id of the commit that is checked out, unless a branch is checked out.
    pub fn detached_commit(&self) -> Option<String> {
        parse_commit(&self.read("HEAD")?)
    }

    /// The id that a whole name such as `refs/tags/v1` stands for.
    pub fn resolve(&self, reference: &str) -> Option<String> {
        if let Some(line) = self.read_shared(reference) {
            return parse_commit(&line);
        }
        let packed = self.read_shared("packed-refs")?;
        let mut entries = packed.lines().filter_map(|line| line.split_once(' '));
        parse_commit(entries.find(|(_, name)| *name == reference)?.0)
    }

    /// The patterns of the files in a sparse checkout. `None` for a whole checkout.
    pub fn sparse_patterns(&self) -> Option<String> {
        let patterns = self.read("info/sparse-checkout")?;
        // The patterns stay after the user turns the sparse checkout off.
        let configs = [self.read("config.worktree"), self.read_shared("config")];
        let value = configs
            .iter()
            .flatten()
            .find_map(|text| config_values(text, "sparseCheckout").last())?;
        (value == "true").then_some(patterns)
    }

    /// The ignore patterns of this clone.
    pub(super) fn excluded_patterns(&self) -> Option<String> {
        self.read_shared("info/exclude")
    }

    /// Whether the index has a path.
    pub(super) fn is_tracked(&self, path: &str) -> bool {
        self.index()
            .is_some_and(|index| index.entry_range(path.into()).is_some())
    }

    /// Whether the index has a path below a directory.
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
        // The library expects room for its checksum, and would wait for a pipe.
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

    /// Reads a file that all worktrees share.
    pub(super) fn read_shared(&self, name: &str) -> Option<String> {
        read_text(&self.common_directory().join(name)).ok()
    }

    pub(super) fn common_directory(&self) -> PathBuf {
        self.path
            .join(self.read("commondir").unwrap_or_default().trim())
    }
}

/// The directories of the submodules that a repository declares.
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

/// The values of a key in any section of a configuration file of git.
pub(super) fn config_values<'a>(text: &'a str, key: &'a str) -> impl Iterator<Item = &'a str> {
    let entries = text.lines().filter_map(|line| line.split_once('='));
    entries
        .filter(move |(name, _)| name.trim().eq_ignore_ascii_case(key))
        .map(|(_, value)| value.trim().trim_matches('"'))
}
