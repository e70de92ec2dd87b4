//! The paths at which units have looked for a file, and whether these have changed since.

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

/// A file that the workspace has loaded, with the text of an editor if it is open.
#[derive(Clone, Debug)]
pub(crate) struct TrackedFile {
    pub path: Arc<Path>,
    /// `None` if the file cannot be read.
    pub content: Option<Arc<ConfigFile>>,
}

/// One path, as it was when a unit first asked for it.
#[derive(Debug)]
pub struct PathEntry {
    pub(super) path: Arc<Path>,
    pub(super) kind: PathKind,
    is_inside: OnceLock<bool>,
}

#[derive(Debug)]
pub(super) enum PathKind {
    /// The workspace reports changes of these two.
    TrackedFile(Option<Arc<ConfigFile>>),
    TrackedDirectory(Arc<Vec<TrackedFile>>),
    File(FileStamp),
    Directory(FileStamp),
    Missing,
}

/// The files of a workspace, and all other paths that units asked for.
#[derive(Clone, Default)]
pub struct FileCache {
    /// By directory. Paths are slow to hash and to compare, so the keys are their bytes.
    tracked: imbl::GenericHashMap<Arc<OsStr>, Arc<Vec<TrackedFile>>, FxBuildHasher, SharedPointer>,
    /// The number of stack files in `tracked`.
    stack_files: usize,
    entries: DashMap<OsString, Arc<PathEntry>, FxBuildHasher>,
    outdated: OutdatedEntries,
    pub(super) overlay: Overlay,
    pub(super) packages: Arc<PackageStore>,
}

/// The entries whose paths have changed, by address. Clones of a cache share their entries, so an
/// entry cannot know this itself.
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

    /// Asks the disk only once, because thousands of units can read one file.
    pub(super) fn is_inside(&self, boundary: &FileBoundary, overlay: &Overlay) -> bool {
        *(self.is_inside).get_or_init(|| boundary.contains(&self.path, overlay))
    }

    /// Computes the digest of the path and its content. Returns `None` if the file or the directory
    /// is too new.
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
            // The cache knows only the names on disk.
            PathKind::Directory(_) if overlay.affects(&self.path) => return None,
            PathKind::File(stamp) | PathKind::Directory(stamp) => {
                builder.add(cache.content_digest(&self.path, *stamp)?);
            }
            PathKind::Missing => {}
        }
        Some(builder.build())
    }

    /// Whether two entries for one path have the same content. Each was read through one of the
    /// overlays.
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
    /// The same tracked files, without the entries.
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

    /// Records the new version of a file of the workspace. `None` removes it.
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

    /// Marks the entries that changed on disk, and drops those that no unit needs anymore.
    pub(super) fn reload(&mut self) {
        self.entries.retain(|_, entry| {
            let is_current = Arc::strong_count(entry) > 1 && !entry.has_changed_on_disk();
            if !is_current {
                self.outdated.insert(entry.clone());
            }
            is_current
        });
    }

    /// Marks the entries in which the last and the new overlay differ.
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

    /// The entries that were marked since the last call.
    pub(super) fn take_outdated(&mut self) -> OutdatedEntries {
        mem::take(&mut self.outdated)
    }

    /// The entry of a normalized path.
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
