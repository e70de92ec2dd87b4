//! Gives access to the directories of a package (a downloaded repository, archive or registry
//! module). A package often contains many modules that no stack calls, so each directory is listed
//! and parsed lazily, at most once.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::sync::{Arc, OnceLock};

use gantrycd_base::files::{self, file_name, is_encrypted};
use gantrycd_base::text::Source;

use crate::config::{ConfigFile, MissingFiles, Module, is_configuration, is_variables_file};

/// The path of a file that Terraform may read, with its parsed content if it's readable.
type StoredFile = (Arc<Path>, Option<Arc<ConfigFile>>);

/// A directory in a downloaded package, whose contents are loaded on first use.
pub struct StoredDirectory {
    pub(crate) path: Arc<Path>,
    listing: OnceLock<DirectoryListing>,
    files: OnceLock<Vec<StoredFile>>,
    module: OnceLock<Option<Arc<Module>>>,
}

#[derive(Default)]
struct DirectoryListing {
    /// The subdirectories by name. Symlinks are excluded, so that no path can escape the package.
    subdirectories: BTreeMap<String, StoredDirectory>,
    /// The entries named like configuration or variable files, mapped to whether each is a regular
    /// file.
    inputs: BTreeMap<Arc<Path>, bool>,
}

impl StoredDirectory {
    pub(super) fn new(path: Arc<Path>) -> Self {
        Self {
            path,
            listing: OnceLock::new(),
            files: OnceLock::new(),
            module: OnceLock::new(),
        }
    }

    fn listing(&self) -> &DirectoryListing {
        self.listing.get_or_init(|| {
            let mut listing = DirectoryListing::default();
            for entry in fs::read_dir(&self.path).into_iter().flatten().flatten() {
                let path: Arc<Path> = entry.path().into();
                let kind = entry.file_type().ok();
                let name = file_name(&path).to_owned();
                if is_configuration(&name) || is_variables_file(&name) {
                    let is_file = kind.is_some_and(|it| it.is_file());
                    listing.inputs.insert(path.clone(), is_file);
                }
                if kind.is_some_and(|it| it.is_dir()) {
                    listing.subdirectories.insert(name, Self::new(path));
                }
            }
            listing
        })
    }

    /// Follows the path segments in `names` down to a subdirectory. A segment containing `*` must
    /// match exactly one directory.
    pub(super) fn descend<'a>(&self, names: impl Iterator<Item = &'a str>) -> Option<&Self> {
        let mut names = names.filter(|name| !matches!(*name, "" | "."));
        names.try_fold(self, |directory, name| {
            let subdirectories = &directory.listing().subdirectories;
            let Some((start, end)) = name.split_once('*') else {
                return subdirectories.get(name);
            };
            let mut matching = (subdirectories.iter())
                .filter(|(name, _)| name.starts_with(start) && name.ends_with(end));
            let (_, first) = matching.next()?;
            matching.next().is_none().then_some(first)
        })
    }

    /// Returns the directory's configuration and variable files, sorted by path.
    pub(crate) fn files(&self) -> &[StoredFile] {
        let parse = |path: &Arc<Path>| {
            let bytes = files::read(path).ok().filter(|it| !is_encrypted(it))?;
            let source = Source::from_bytes(&bytes).ok()?;
            Some(Arc::new(ConfigFile::parse(path.clone(), source)))
        };
        self.files.get_or_init(|| {
            let read = self
                .listing()
                .inputs
                .iter()
                .map(|(path, is_file)| (path, is_file.then(|| parse(path))));
            read.map(|(path, file)| (path.clone(), file.flatten()))
                .collect()
        })
    }

    /// Returns the module in the directory, or `None` if the directory has no configuration.
    pub fn module(&self) -> Option<&Arc<Module>> {
        let build = || {
            let all: Vec<_> = self
                .files()
                .iter()
                .filter(|(path, _)| is_configuration(file_name(path)))
                .collect();
            let files: Vec<_> = all.iter().filter_map(|(_, file)| file.clone()).collect();
            let missing_files = (files.len() < all.len()).then_some(MissingFiles::Unreadable);
            let module = || Arc::new(Module::new(self.path.clone(), files, missing_files));
            (!all.is_empty()).then(module)
        };
        self.module.get_or_init(build).as_ref()
    }
}
