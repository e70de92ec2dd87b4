//! Looks up remote module sources among the packages (downloaded repositories, archives and
//! registry modules) in `.gantrycd/modules`.
//!
//! A [`PackageStore`] is an immutable snapshot of that directory. Only the small JSON records are
//! read up front, and the modules themselves are parsed on first use.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::SystemTime;

use gantrycd_base::files::{file_name, is_apple_double_file, normalize};

use crate::config::{ConfigFile, Module};

use super::{PACKAGE_DIRECTORY, PackageKey, PackageRecord, RemoteSource, StoredDirectory};

#[derive(Default)]
pub struct PackageStore {
    path: PathBuf,
    /// The download records, excluding those whose directory is missing.
    records: BTreeMap<PackageKey, PackageRecord>,
    /// The directories that `records` refer to, keyed by name.
    packages: BTreeMap<String, Arc<StoredDirectory>>,
    unreadable_records: BTreeSet<PathBuf>,
    /// The stores of nested repositories, keyed by their root. They are the fallback for packages
    /// missing from this store.
    nested: BTreeMap<Arc<Path>, Arc<Self>>,
}

/// A downloaded copy of a remote module.
#[derive(Clone, Copy)]
pub struct StoredCopy<'a> {
    pub directory: &'a StoredDirectory,
    pub(crate) fetched_at: SystemTime,
    /// The download time, if the source is a branch or a version range that may have changed since.
    pub(crate) current_at: Option<SystemTime>,
}

impl PackageStore {
    /// Rereads the records of the workspace at `root`, and returns `self` if nothing has changed.
    /// Otherwise, the new store reuses the parsed files of the records that are unchanged.
    pub fn reload(self: &Arc<Self>, root: &Path) -> Arc<Self> {
        self.reload_with_nested(root, &self.nested.keys().cloned().collect())
    }

    pub(crate) fn reload_with_nested(
        self: &Arc<Self>,
        root: &Path,
        nested: &BTreeSet<Arc<Path>>,
    ) -> Arc<Self> {
        let nested = nested.iter().filter_map(|root| {
            let store = self
                .nested
                .get(root)
                .cloned()
                .unwrap_or_default()
                .reload(root);
            (!store.records.is_empty()).then(|| (root.clone(), store))
        });
        let mut store = Self {
            nested: nested.collect(),
            path: normalize(&root.join(PACKAGE_DIRECTORY)),
            ..Self::default()
        };
        let entries = fs::read_dir(&store.path).into_iter().flatten().flatten();
        let (directories, files): (Vec<_>, Vec<_>) =
            entries.partition(|entry| entry.file_type().is_ok_and(|it| it.is_dir()));
        let directories: BTreeSet<_> = directories.iter().map(|it| it.file_name()).collect();
        for path in files.iter().map(|entry| entry.path()) {
            if is_apple_double_file(&path) {
                continue;
            }
            let Some(key) = file_name(&path).strip_suffix(".json") else {
                continue;
            };
            match PackageRecord::read(&path) {
                Some(record) if directories.contains(Path::new(&record.directory).as_os_str()) => {
                    store.add(PackageKey(key.to_owned()), record, self);
                }
                Some(_) => {}
                None => _ = store.unreadable_records.insert(path),
            }
        }
        let [old, new] = [&**self, &store].map(|it| it.nested.values().map(Arc::as_ptr));
        if old.eq(new)
            && store.records == self.records
            && store.unreadable_records == self.unreadable_records
        {
            self.clone()
        } else {
            Arc::new(store)
        }
    }

    fn add(&mut self, key: PackageKey, record: PackageRecord, previous: &Self) {
        // A new download can repair damaged files without changing the directory's name, so only
        // reuse parsed files if the record itself is unchanged.
        let is_unchanged = previous.records.get(&key) == Some(&record);
        let known = previous.packages.get(&record.directory);
        let known = if is_unchanged { known.cloned() } else { None };
        let new = || StoredDirectory::new(self.path.join(&record.directory).into()).into();
        let package = self.packages.entry(record.directory.clone());
        package.or_insert_with(|| known.unwrap_or_else(new));
        self.records.insert(key, record);
    }

    pub fn record(&self, key: &PackageKey) -> Option<&PackageRecord> {
        self.records.get(key)
    }

    /// Whether any record refers to the package directory called `name`.
    pub fn uses_directory(&self, name: &str) -> bool {
        self.packages.contains_key(name)
    }

    /// Returns the paths of the records that are corrupt or use an unsupported format version.
    pub(crate) fn unreadable_records(&self) -> impl Iterator<Item = &Path> {
        self.unreadable_records.iter().map(PathBuf::as_path)
    }

    /// Like [`Self::find`], but takes the arguments of a module call. The source isn't even parsed
    /// if the store is empty.
    pub(crate) fn find_call(&self, source: &str, version: Option<&str>) -> Option<StoredCopy<'_>> {
        let source = (!self.records.is_empty() || !self.nested.is_empty())
            .then(|| RemoteSource::from_call(source, version))?;
        self.find(&source)
    }

    pub fn find(&self, source: &RemoteSource) -> Option<StoredCopy<'_>> {
        let Some(record) = self.records.get(&source.package.key()) else {
            let copies = self.nested.values().filter_map(|it| it.find(source));
            return copies.max_by_key(|copy| copy.fetched_at);
        };
        let names = record.root.split('/').chain(source.subdirectory.split('/'));
        Some(StoredCopy {
            directory: self.packages.get(&record.directory)?.descend(names)?,
            fetched_at: record.fetched_at(),
            current_at: record.current_at(),
        })
    }

    /// Looks up a directory inside a package by its absolute, normalized path.
    pub(crate) fn directory(&self, path: &Path) -> Option<&StoredDirectory> {
        if let Some(found) = self.nested.values().find_map(|it| it.directory(path)) {
            return Some(found);
        }
        if self.packages.is_empty() {
            return None;
        }

        let mut names = path
            .strip_prefix(&self.path)
            .ok()?
            .iter()
            .map(|name| name.to_str().unwrap_or(".."));
        self.packages.get(names.next()?)?.descend(names)
    }

    pub fn module(&self, directory: &Path) -> Option<&Arc<Module>> {
        self.directory(directory)?.module()
    }

    pub fn file(&self, path: &Path) -> Option<&Arc<ConfigFile>> {
        self.directory(path.parent()?)?
            .files()
            .iter()
            .find(|(stored, _)| **stored == *path)?
            .1
            .as_ref()
    }
}
