//! Lists a workspace's files and directories in parallel, as the first step in finding its stacks.
//!
//! The walk skips excluded directories, tool directories and Terragrunt's downloads. It doesn't
//! honor `.gitignore`, because ignored paths can hold state files or generated stacks. Ignored
//! directories are identified afterward instead.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf, is_separator};
use std::sync::Arc;

use gantrycd_base::files::{self, find_ignored_directories};
use ignore::{DirEntry, WalkBuilder};
use rayon::prelude::*;
use rustc_hash::FxHashSet;

use crate::project::WORKSPACE_FILE;
use crate::terragrunt::VERSION_FILE;

use super::disk::{SKIPPED_DIRECTORIES, may_be_file};
use super::layout::WorkspaceLayout;
use super::repositories::Repositories;

type Entry = Result<DirEntry, ignore::Error>;

/// How many pieces of work to aim for per thread. Directories vary greatly in size, so it takes
/// many small walks to balance the load.
const WALKS_PER_THREAD: usize = 64;

/// The entries under a workspace root, sorted by path. Symlinks to directories aren't followed, so
/// their contents only appear under their real path.
pub struct Walk(Vec<Entry>);

impl Walk {
    /// Walks the workspace. Nested repositories' settings and second checkouts are ignored at this
    /// stage, because the walk is what discovers them. `into_entries` filters the result later.
    pub fn new(root: &Path, layout: &WorkspaceLayout) -> Self {
        let walk_root = root.to_path_buf();
        let walk_layout = layout.without_nested();
        let is_wanted = Arc::new(move |entry: &DirEntry| {
            let name = entry.file_name().to_string_lossy();
            let path = entry.path();
            let is_skipped = name != ".git" && SKIPPED_DIRECTORIES.contains(&&*name)
                || path
                    .parent()
                    .and_then(Path::file_name)
                    .is_some_and(|it| it == ".git")
                || is_directory(entry) && walk_layout.is_excluded(&walk_root, path);
            !is_skipped && !files::is_apple_double_file(path)
        });
        let mut entries = Vec::new();
        for top in layout.repositories.extent.top_directories(root) {
            // The starting directory may itself be a symlink, which has to be followed.
            entries.extend(
                WalkBuilder::new(top)
                    .standard_filters(false)
                    .follow_links(true)
                    .max_depth(Some(0))
                    .build(),
            );
            entries.extend(walk_below(
                top,
                &is_wanted,
                WALKS_PER_THREAD * rayon::current_num_threads(),
            ));
        }
        // The paths end up in `BTreeSet`s, which are much faster to build from sorted input.
        entries.par_sort_by_cached_key(|entry| Some(sort_key(entry.as_ref().ok()?.path())));
        remove_downloads(root, &mut entries);
        Self(entries)
    }

    fn paths_named(&self, names: [&str; 2]) -> impl Iterator<Item = &Path> {
        let entries = self.0.iter().flatten();
        entries
            .filter(move |it| {
                it.file_name()
                    .to_str()
                    .is_some_and(|name| names.contains(&name))
            })
            .map(DirEntry::path)
    }

    pub(super) fn find_repositories(&self, root: &Path, layout: &WorkspaceLayout) -> Repositories {
        let markers: Vec<_> = self.paths_named([".git", WORKSPACE_FILE]).collect();
        Repositories::find(root, layout.repositories.extent.clone(), &markers)
    }

    pub(super) fn find_ignored(&self, root: &Path, layout: &WorkspaceLayout) -> BTreeSet<PathBuf> {
        let marked: FxHashSet<_> = self
            .paths_named([".git", ".gitignore"])
            .filter_map(Path::parent)
            .collect();
        let ignored = layout
            .repositories
            .extent
            .top_directories(root)
            .into_iter()
            .flat_map(|top| {
                let entries = self.0.iter().flatten().filter(|it| is_directory(it));
                let directories = entries.map(DirEntry::path).filter(|it| it.starts_with(top));
                find_ignored_directories(top, directories, |it| marked.contains(it))
            });
        ignored.collect()
    }

    /// Returns the entries, leaving out `.git`, second checkouts of a repository, and the
    /// directories that a nested repository's settings exclude.
    pub(super) fn into_entries(
        self,
        root: &Path,
        layout: &WorkspaceLayout,
    ) -> impl Iterator<Item = Entry> {
        let mut excluded: Option<PathBuf> = None;
        self.0.into_iter().filter(move |entry| {
            let Ok(entry) = entry else { return true };
            if excluded
                .as_ref()
                .is_some_and(|it| entry.path().starts_with(it))
            {
                return false;
            }
            let is_excluded = is_directory(entry) && layout.is_excluded(root, entry.path());
            excluded = is_excluded.then(|| entry.path().to_owned());
            !is_excluded && entry.file_name() != ".git"
        })
    }
}

impl WorkspaceLayout {
    /// Lists every file in the directories that the analysis reads, sorted by path.
    pub fn list_all_files(&self, root: &Path) -> Vec<PathBuf> {
        let entries = Walk::new(root, self).into_entries(root, self).flatten();
        entries
            .filter(may_be_file)
            .map(DirEntry::into_path)
            .collect()
    }
}

/// Lists everything below `directory`, splitting the work into roughly `parts` walks on the thread
/// pool. We avoid the `ignore` crate's parallel walker because it spawns its own threads, and hangs
/// if the OS refuses to create one.
fn walk_below(
    directory: &Path,
    is_wanted: &Arc<impl Fn(&DirEntry) -> bool + Send + Sync + 'static>,
    parts: usize,
) -> Vec<Entry> {
    let filter = is_wanted.clone();
    let is_split = parts > 1;
    let walk = WalkBuilder::new(directory)
        .standard_filters(false)
        .max_depth(is_split.then_some(1))
        .filter_entry(move |entry| entry.depth() == 0 || filter(entry))
        .build();
    let mut entries: Vec<_> = walk
        .filter(|entry| !entry.as_ref().is_ok_and(|it| it.depth() == 0))
        .collect();
    if is_split {
        let inner: Vec<_> = entries
            .iter()
            .flatten()
            .filter(|it| is_directory(it))
            .collect();
        let walk_inner =
            |entry: &&DirEntry| walk_below(entry.path(), is_wanted, parts / inner.len());
        let below: Vec<_> = inner.par_iter().flat_map_iter(walk_inner).collect();
        entries.extend(below);
    }
    entries
}

fn is_directory(entry: &DirEntry) -> bool {
    entry.file_type().is_some_and(|it| it.is_dir())
}

/// Drops the entries for modules that Terragrunt has copied into a `download_dir`, which are
/// recognized by their `VERSION_FILE`.
fn remove_downloads(root: &Path, entries: &mut Vec<Entry>) {
    let markers = entries.iter().flatten();
    let markers =
        markers.filter(|it| it.file_name() == VERSION_FILE && it.path().parent() != Some(root));
    let copies: BTreeSet<_> = markers
        .filter_map(|it| it.path().parent().map(Path::to_owned))
        .collect();
    if !copies.is_empty() {
        let is_copied = |entry: &DirEntry| entry.path().ancestors().any(|it| copies.contains(it));
        entries.retain(|entry| !entry.as_ref().is_ok_and(is_copied));
    }
}

/// Returns a byte string that sorts in the same order as the path, but is much faster to compare.
fn sort_key(path: &Path) -> Vec<u8> {
    let bytes = path.as_os_str().as_encoded_bytes().iter();
    let lower = |byte: &u8| {
        if is_separator(char::from(*byte)) {
            0
        } else {
            *byte
        }
    };
    bytes.map(lower).collect()
}
