//! Caches what Terragrunt units found at each path they accessed, and detects when that changes.
//!
//! Each unit holds on to the [`PathEntry`] of every path it looked at, including missing ones,
//! since creating a file can change the result of `find_in_parent_folders()`. When a path changes,
//! its entry is marked as outdated and the units that hold it are re-evaluated.
//!
//! *Tracked* files are loaded by the workspace, which reports their changes. Other paths are read
//! from disk, or from the overlay (older versions of files that shadow those on disk).

use std::ffi::{OsStr, OsString};
use std::fs;
use std::mem;
use std::path::Path;
use std::sync::{Arc, OnceLock};

use dashmap::DashMap;
use gantrycd_base::cache::{Cache, Digest, DigestBuilder};
use gantrycd_base::files::{FileBoundary, FileStamp, Overlay, file_name};
use rustc_hash::{FxBuildHasher, FxHashMap};

use crate::config::ConfigFile;
use crate::packages::PackageStore;

use super::file::STACK_FILE;

/// A file and its parsed contents. For a workspace file that is open in the editor, this includes
/// unsaved changes.
#[derive(Clone, Debug)]
pub(crate) struct TrackedFile {
    pub path: Arc<Path>,
    /// The parsed contents, or `None` if the file can't be read.
    pub content: Option<Arc<ConfigFile>>,
}

/// What was found at a path when a unit first accessed it.
#[derive(Debug)]
pub struct PathEntry {
    pub(super) path: Arc<Path>,
    pub(super) kind: PathKind,
    is_inside: OnceLock<bool>,
}

#[derive(Debug)]
pub(super) enum PathKind {
    /// A file loaded by the workspace, which reports changes to it, as it does for a
    /// `TrackedDirectory`.
    TrackedFile(Option<Arc<ConfigFile>>),
    TrackedDirectory(Arc<Vec<TrackedFile>>),
    File(FileStamp),
    Directory(FileStamp),
    Missing,
}

/// The workspace's files, plus every other path that a Terragrunt unit has accessed.
#[derive(Clone, Default)]
pub struct FileCache {
    /// The workspace's files by directory. The keys are `OsStr`s, because a `Path` is slow to hash
    /// and compare.
    tracked: imbl::GenericHashMap<Arc<OsStr>, Arc<Vec<TrackedFile>>, FxBuildHasher, SharedPointer>,
    /// The number of stack files in `tracked`.
    stack_files: usize,
    entries: DashMap<OsString, Arc<PathEntry>, FxBuildHasher>,
    outdated: OutdatedEntries,
    pub(super) overlay: Overlay,
    pub(super) packages: Arc<PackageStore>,
}

/// The entries whose paths have changed, keyed by memory address. This can't be a flag on the
/// entry, because clones of a cache share their entries.
#[derive(Clone, Default)]
pub(super) struct OutdatedEntries(FxHashMap<usize, Arc<PathEntry>>);

impl OutdatedEntries {
    fn insert(&mut self, entry: Arc<PathEntry>) {
        self.0.insert(Arc::as_ptr(&entry).addr(), entry);
    }

    pub(super) fn has_any(&self, entries: &[Arc<PathEntry>]) -> bool {
        let is_outdated = |entry: &Arc<PathEntry>| self.0.contains_key(&Arc::as_ptr(entry).addr());
        !self.0.is_empty() && entries.iter().any(is_outdated)
    }
}

type SharedPointer = imbl::shared_ptr::DefaultSharedPtr;

impl PathEntry {
    pub(super) fn exists(&self) -> bool {
        !matches!(self.kind, PathKind::Missing)
    }

    pub(super) fn is_file(&self) -> bool {
        matches!(self.kind, PathKind::TrackedFile(_) | PathKind::File(_))
    }

    /// Whether the path stays inside `boundary` after following symlinks. The result is cached,
    /// because thousands of units may read the same file.
    pub(super) fn is_inside(&self, boundary: &FileBoundary, overlay: &Overlay) -> bool {
        *(self.is_inside).get_or_init(|| boundary.contains(&self.path, overlay))
    }

    /// Computes a digest of the path and its contents. Returns `None` if there is no reliable one,
    /// for example because the file or directory was modified too recently.
    pub(super) fn digest(&self, cache: &Cache, overlay: &Overlay) -> Option<Digest> {
        let content = |file: &Option<Arc<ConfigFile>>| file.as_ref().map(|it| it.digest());
        let mut builder = DigestBuilder::default();
        builder.add((self.path.as_os_str(), mem::discriminant(&self.kind)));
        match &self.kind {
            PathKind::TrackedFile(file) => builder.add(content(file)),
            PathKind::TrackedDirectory(files) => {
                for file in files.iter() {
                    builder.add((file.path.as_os_str(), content(&file.content)));
                }
            }
            // `Cache` digests the directory listing on disk, which doesn't reflect the overlay.
            PathKind::Directory(_) if overlay.affects(&self.path) => return None,
            PathKind::File(stamp) | PathKind::Directory(stamp) => {
                builder.add(cache.content_digest(&self.path, *stamp)?);
            }
            PathKind::Missing => {}
        }
        Some(builder.build())
    }

    /// Whether two entries for the same path have the same contents, given the overlay that each
    /// was read through.
    pub(super) fn has_same_content(
        &self,
        other: &Self,
        own_overlay: &Overlay,
        other_overlay: &Overlay,
    ) -> bool {
        use PathKind::{Directory, File, Missing, TrackedDirectory, TrackedFile};
        let content = |file: &Option<Arc<ConfigFile>>| file.as_ref().map(|it| it.digest());
        match (&self.kind, &other.kind) {
            (TrackedFile(own), TrackedFile(other)) => content(own) == content(other),
            (TrackedDirectory(own), TrackedDirectory(other)) => {
                let [own, other] = [own, other]
                    .map(|files| files.iter().map(|it| (&it.path, content(&it.content))));
                own.eq(other)
            }
            (File(own), File(other)) | (Directory(own), Directory(other)) => {
                own == other && own_overlay.agrees_with(other_overlay, &self.path)
            }
            (Missing, Missing) => true,
            _ => false,
        }
    }

    fn has_changed_on_disk(&self) -> bool {
        let known = match self.kind {
            PathKind::TrackedFile(_) | PathKind::TrackedDirectory(_) => return false,
            PathKind::File(stamp) | PathKind::Directory(stamp) => Some(stamp),
            PathKind::Missing => None,
        };
        known != FileStamp::from_file_or_directory(&self.path)
    }
}

impl FileCache {
    /// Returns a cache with the same tracked files, but without any cached entries.
    pub(super) fn fork(&self) -> Self {
        Self {
            tracked: self.tracked.clone(),
            stack_files: self.stack_files,
            entries: DashMap::default(),
            outdated: OutdatedEntries::default(),
            overlay: self.overlay.clone(),
            packages: self.packages.clone(),
        }
    }

    /// Records a new version of a workspace file, or its removal if `file` is `None`.
    pub(super) fn track(&mut self, path: &Path, file: Option<TrackedFile>) {
        let Some(directory) = path.parent().map(Path::as_os_str) else {
            return;
        };
        let name = path.as_os_str();
        let address = |file: &TrackedFile| file.content.as_ref().map(Arc::as_ptr);
        if self.find_tracked(path).map(address) == file.as_ref().map(address) {
            return;
        }
        if file_name(path) == STACK_FILE {
            self.stack_files += usize::from(file.is_some());
            self.stack_files -= usize::from(self.find_tracked(path).is_some());
        }
        let files = Arc::make_mut(self.tracked.entry(directory.into()).or_default());
        match (
            files.binary_search_by_key(&name, |it| it.path.as_os_str()),
            file,
        ) {
            (Ok(position), Some(file)) => files[position] = file,
            (Ok(position), None) => _ = files.remove(position),
            (Err(position), Some(file)) => files.insert(position, file),
            (Err(_), None) => {}
        }
        if files.is_empty() {
            self.tracked.remove(directory);
        }
        for changed in [name, directory] {
            if let Some((_, entry)) = self.entries.remove(changed) {
                self.outdated.insert(entry);
            }
        }
    }

    pub(super) fn has_stack_files(&self) -> bool {
        self.stack_files > 0
    }

    /// Marks the entries that have changed on disk as outdated, and evicts those that no unit holds
    /// anymore.
    pub(super) fn reload(&mut self) {
        self.entries.retain(|_, entry| {
            let is_current = Arc::strong_count(entry) > 1 && !entry.has_changed_on_disk();
            if !is_current {
                self.outdated.insert(entry.clone());
            }
            is_current
        });
    }

    /// Switches to a new overlay, and marks the entries where it differs from the previous one as
    /// outdated.
    pub(super) fn use_overlay(&mut self, overlay: &Overlay) {
        let previous = mem::replace(&mut self.overlay, overlay.clone());
        for path in previous.paths().chain(overlay.paths()) {
            if !previous.agrees_with(overlay, path)
                && let Some((_, entry)) = self.entries.remove(path.as_os_str())
            {
                self.outdated.insert(entry);
            }
        }
    }

    /// Returns the entries that have become outdated since the last call.
    pub(super) fn take_outdated(&mut self) -> OutdatedEntries {
        mem::take(&mut self.outdated)
    }

    /// Returns the entry for a normalized path, creating it on first access.
    pub(super) fn entry(&self, path: &Path) -> Arc<PathEntry> {
        if let Some(known) = self.entries.get(path.as_os_str()) {
            return known.clone();
        }
        let entry = Arc::new(self.look_up(path));
        self.entries.entry(path.into()).or_insert(entry).clone()
    }

    fn find_tracked(&self, path: &Path) -> Option<&TrackedFile> {
        let files = self.tracked.get(path.parent()?.as_os_str())?;
        let position = files.binary_search_by_key(&path.as_os_str(), |it| it.path.as_os_str());
        Some(&files[position.ok()?])
    }

    fn look_up(&self, path: &Path) -> PathEntry {
        let file = self.find_tracked(path);
        let kind = match (file, self.tracked.get(path.as_os_str())) {
            (Some(file), _) => PathKind::TrackedFile(file.content.clone()),
            (None, Some(files)) => PathKind::TrackedDirectory(files.clone()),
            (None, None) if self.overlay.has_version(path) => {
                (self.overlay.stamp(path)).map_or(PathKind::Missing, PathKind::File)
            }
            (None, None) => match fs::metadata(path) {
                Ok(it) if it.is_dir() => PathKind::Directory(FileStamp::from_metadata(it)),
                Ok(it) => PathKind::File(FileStamp::from_metadata(it)),
                Err(_) => PathKind::Missing,
            },
        };
        PathEntry {
            path: file.map_or_else(|| path.into(), |it| it.path.clone()),
            kind,
            is_inside: OnceLock::new(),
        }
    }
}
