//! Indexes backend files and variable files, so that `init` can quickly find the candidates for
//! each stack.
//!
//! Files are grouped by their *home*, the nearest directory above them that is or contains a stack.
//! A shared folder such as `config/` can hold files for a thousand stacks, so the index lets each
//! stack examine just the files that mention its name and those that could apply to any stack.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::path::{Path, PathBuf};

use super::file_pattern::{path_from, steps};
use super::repository::ValueFile;
use super::var_files::COMMON_NAMES;

/// What a stack needs a file for.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum FileUse<'a> {
    Variables,
    /// Configuring a backend of the given type, such as `s3`.
    Backend(&'a str),
}

#[derive(Default)]
pub(super) struct HomeFiles {
    /// All files with this home, sorted by path.
    pub(super) all: Vec<ValueFile>,
    /// For each purpose, the indices in `all` of the files that any stack could use.
    general: HashMap<FileUse<'static>, Vec<usize>>,
    /// For each stack directory name, the indices in `all` of the files whose path contains it.
    by_stack_name: HashMap<String, Vec<usize>>,
    /// The directories that contain files, grouped by their parent.
    folders: HashMap<PathBuf, HashSet<PathBuf>>,
}

impl HomeFiles {
    /// Indexes the files of `home` by purpose and by the stacks that their paths mention.
    /// `stack_names` holds the last path segment of every stack directory.
    pub(super) fn new(home: &Path, mut all: Vec<ValueFile>, stack_names: &HashSet<String>) -> Self {
        all.sort_by(|a, b| a.path.cmp(&b.path));
        let mut files = Self::default();
        for (position, file) in all.iter().enumerate() {
            let path = path_from(home, &file.path);
            let names: Vec<_> = steps(&path)
                .filter(|step| stack_names.contains(*step))
                .collect();
            let has_common_path =
                file.is_variables_file() && names.iter().all(|name| COMMON_NAMES.contains(name));
            let backends = file
                .backends
                .iter()
                .filter(|kind| !file.names_one_state(kind));
            for used in backends
                .map(|kind| FileUse::Backend(kind))
                .chain(has_common_path.then_some(FileUse::Variables))
            {
                files.general.entry(used).or_default().push(position);
            }
            for name in names {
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

    /// Returns the files that any stack could use for this purpose, plus those with one of `names`
    /// in their path, sorted by path.
    pub(super) fn general_or_named<'n>(
        &self,
        used: FileUse,
        names: impl Iterator<Item = &'n str>,
    ) -> Vec<&ValueFile> {
        let named = names
            .filter_map(|name| self.by_stack_name.get(name))
            .flatten();
        let positions: BTreeSet<_> = named
            .chain(self.general.get(&used).into_iter().flatten())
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
