//! The backend files and variable files of one home, indexed by the names in their paths.
//!
//! A folder such as `config/` can have files for a thousand stacks. Each stack examines only its own
//! files and those for all stacks.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::path::{Path, PathBuf};

use super::file_pattern::{path_from, steps};
use super::repository::ValueFile;
use super::var_files::COMMON_NAMES;

/// The purpose for which a stack needs files.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum FileUse<'a> {
    Variables,
    /// Has the type of the backend.
    Backend(&'a str),
}

#[derive(Default)]
pub(super) struct HomeFiles {
    /// Sorted by path.
    pub(super) all: Vec<ValueFile>,
    /// The positions of the files that any stack may get.
    general: HashMap<FileUse<'static>, Vec<usize>>,
    /// The positions of all files, by each name of a stack in their paths.
    by_stack_name: HashMap<String, Vec<usize>>,
    /// The folders with files, by their parent.
    folders: HashMap<PathBuf, HashSet<PathBuf>>,
}

impl HomeFiles {
    /// Indexes the files of a home by their use, and by the stacks that their paths name.
    /// `stack_names` are the names of all directories with stacks.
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

    /// The files for any stack, and those with one of the names in their path. Sorted.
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

    /// The files at or below a path.
    pub(super) fn below(&self, path: &Path) -> &[ValueFile] {
        let rest = &self.all[self.all.partition_point(|file| *file.path < *path)..];
        &rest[..rest.partition_point(|file| file.path.starts_with(path))]
    }

    /// Whether a folder with files has another one beside it.
    pub(super) fn has_neighbour(&self, folder: &Path) -> bool {
        let folders = folder.parent().and_then(|parent| self.folders.get(parent));
        folders.is_some_and(|folders| folders.len() > 1)
    }
}
