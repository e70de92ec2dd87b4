//! Indexes backend files and variable files by path, so that `init` can quickly find the backend
//! files that each stack may use.
//!
//! Files are grouped by their *home*, the nearest directory above them that is or contains a stack.
//! A shared folder such as `config/` can hold files for a thousand stacks, so the index lets each
//! stack examine just the files that mention its name and those that could apply to any stack.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::path::{Path, PathBuf};

use super::file_pattern::{path_from, steps};
use super::repository::ValueFile;

#[derive(Default)]
pub(super) struct HomeFiles {
    /// All files with this home, sorted by path.
    pub(super) all: Vec<ValueFile>,
    /// For each backend type, the indices in `all` of the files that any stack could use.
    general: HashMap<&'static str, Vec<usize>>,
    /// For each stack directory name, the indices in `all` of the files whose path contains it.
    by_stack_name: HashMap<String, Vec<usize>>,
    /// The directories that contain files, grouped by their parent.
    folders: HashMap<PathBuf, HashSet<PathBuf>>,
}

impl HomeFiles {
    /// Indexes the files of `home` by backend type and by the stacks that their paths mention.
    /// `stack_names` holds the last path segment of every stack directory.
    pub(super) fn new(home: &Path, mut all: Vec<ValueFile>, stack_names: &HashSet<String>) -> Self {
        all.sort_by(|a, b| a.path.cmp(&b.path));
        let mut files = Self::default();
        for (position, file) in all.iter().enumerate() {
            let path = path_from(home, &file.path);
            for kind in file.backends.iter().filter(|it| !file.names_one_state(it)) {
                files.general.entry(kind).or_default().push(position);
            }
            for name in steps(&path).filter(|step| stack_names.contains(*step)) {
                files
                    .by_stack_name
                    .entry(name.to_owned())
                    .or_default()
                    .push(position);
            }
            if let Some(folder) = file.path.parent()
                && let Some(parent) = folder.parent()
            {
                files
                    .folders
                    .entry(parent.to_owned())
                    .or_default()
                    .insert(folder.to_owned());
            }
        }
        Self { all, ..files }
    }

    /// Returns the files that any stack could use for the backend type `kind`, plus those with one
    /// of `names` in their path, sorted by path.
    pub(super) fn general_or_named<'n>(
        &self,
        kind: &str,
        names: impl Iterator<Item = &'n str>,
    ) -> Vec<&ValueFile> {
        let named = names
            .filter_map(|name| self.by_stack_name.get(name))
            .flatten();
        let positions: BTreeSet<_> = named
            .chain(self.general.get(kind).into_iter().flatten())
            .collect();
        positions
            .into_iter()
            .map(|position| &self.all[*position])
            .collect()
    }

    /// Returns the files at or below `path`.
    pub(super) fn below(&self, path: &Path) -> &[ValueFile] {
        let rest = &self.all[self.all.partition_point(|file| *file.path < *path)..];
        &rest[..rest.partition_point(|file| file.path.starts_with(path))]
    }

    /// Whether the parent of `folder` has more than one subdirectory that contains files.
    pub(super) fn has_neighbor(&self, folder: &Path) -> bool {
        let folders = folder.parent().and_then(|parent| self.folders.get(parent));
        folders.is_some_and(|folders| folders.len() > 1)
    }
}
