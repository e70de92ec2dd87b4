//! A view of the file system in which some files are replaced by in-memory versions.
//!
//! This lets us analyze another revision, such as the base of a pull request, without checking it
//! out. The overlay holds that revision's version of each file that was changed, added or deleted,
//! and all other reads fall through to the disk.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::ops::Bound;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fmt, fs, io};

use super::{FileStamp, normalize, relative};

/// The limit on following symbolic links within an overlay. A chain that reaches it is treated as a
/// cycle, and its target as missing.
const MAX_LINKS: usize = 8;

/// The names in a directory, each with a flag that is true for subdirectories.
pub type DirectoryEntries = BTreeSet<(OsString, bool)>;

/// What an [`Overlay`] substitutes for one path on disk.
#[derive(Clone, PartialEq, Eq)]
pub enum FileVersion {
    Missing,
    Content(Arc<[u8]>),
    /// A symbolic link, with its absolute target.
    Link(PathBuf),
    /// A directory listing, which is only used by [`Overlay::list_files_below`].
    Directory(Arc<DirectoryEntries>),
}

/// A view of the file system with some files replaced, added or removed. The default overlay passes
/// everything through to the disk. Cloning is cheap.
#[derive(Clone, Default)]
pub struct Overlay(Option<Arc<BTreeMap<PathBuf, FileVersion>>>);

/// Where a path's contents come from once the overlay has been applied.
enum FileSource<'a> {
    Disk(&'a Path),
    Memory(&'a [u8]),
    Missing,
}

impl Overlay {
    /// Creates an overlay from `files`, whose paths must be absolute and normalized.
    pub fn new(files: BTreeMap<PathBuf, FileVersion>) -> Self {
        Self((!files.is_empty()).then(|| files.into()))
    }

    /// Returns a copy that also contains `files`. If a path is in both, the existing version wins.
    pub fn with_versions(&self, mut files: BTreeMap<PathBuf, FileVersion>) -> Self {
        let own = self.0.iter().flat_map(|files| files.iter());
        files.extend(own.map(|(path, version)| (path.clone(), version.clone())));
        Self::new(files)
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_none()
    }

    /// Returns the paths that the overlay overrides.
    pub fn paths(&self) -> impl Iterator<Item = &Path> {
        let paths = self.0.iter().flat_map(|files| files.keys());
        paths.map(PathBuf::as_path)
    }

    /// Whether the overlay overrides `path`, which must be normalized.
    pub fn has_version(&self, path: &Path) -> bool {
        (self.0.as_ref()).is_some_and(|files| files.contains_key(path))
    }

    /// Whether the overlay overrides `path` or anything below it.
    pub fn affects(&self, path: &Path) -> bool {
        !self.is_empty() && self.versions_below(&normalize(path)).next().is_some()
    }

    /// Whether both overlays hold the same versions of `path` and of everything below it.
    pub fn agrees_with(&self, other: &Self, path: &Path) -> bool {
        let path = normalize(path);
        self.versions_below(&path).eq(other.versions_below(&path))
    }

    /// Returns the stamp (the metadata used to detect changes) of a regular file. An in-memory
    /// version has no timestamps, so a cache never trusts its stamp.
    pub fn stamp(&self, path: &Path) -> Option<FileStamp> {
        match self.locate(path) {
            FileSource::Disk(path) => FileStamp::from_path(path),
            FileSource::Memory(bytes) => Some(FileStamp {
                modified: None,
                length: bytes.len() as u64,
                inode: None,
            }),
            FileSource::Missing => None,
        }
    }

    pub fn is_file(&self, path: &Path) -> bool {
        self.stamp(path).is_some()
    }

    /// Whether a path is a symbolic link whose target cannot be reached.
    pub fn is_broken_link(&self, path: &Path) -> bool {
        self.path_on_disk(path)
            .is_some_and(|path| path.is_symlink() && !path.exists())
    }

    /// Reads the bytes of a regular file.
    pub fn read(&self, path: &Path) -> io::Result<Vec<u8>> {
        match self.locate(path) {
            FileSource::Disk(path) => super::read(path),
            FileSource::Memory(bytes) => Ok(bytes.to_vec()),
            FileSource::Missing => Err(io::ErrorKind::NotFound.into()),
        }
    }

    /// Returns the path that [`Self::read`] would open, or `None` if the overlay supplies the
    /// contents or marks the file as missing.
    pub(super) fn path_on_disk<'a>(&'a self, path: &'a Path) -> Option<&'a Path> {
        match self.locate(path) {
            FileSource::Disk(path) => Some(path),
            FileSource::Memory(_) | FileSource::Missing => None,
        }
    }

    /// Lists a directory, combining its entries on disk with those in the overlay. The result may
    /// include files that the overlay marks as missing.
    pub fn list(&self, directory: &Path) -> BTreeSet<PathBuf> {
        let on_disk = fs::read_dir(directory).into_iter().flatten().flatten();
        let directory = normalize(directory);
        let own = self.versions_below(&directory).filter_map(|(path, _)| {
            Some(directory.join(path.strip_prefix(&directory).ok()?.iter().next()?))
        });
        let on_disk = on_disk.map(|entry| directory.join(entry.file_name()));
        on_disk.chain(own).collect()
    }

    /// Lists the files up to `depth` levels below `directory`, using only the listings stored in
    /// the overlay. Returns their relative paths and the number of entries visited, or `None` if a
    /// listing is missing or a name isn't UTF-8.
    pub fn list_files_below(&self, directory: &Path, depth: usize) -> Option<(Vec<String>, usize)> {
        let FileVersion::Directory(entries) = self.0.as_ref()?.get(&normalize(directory))? else {
            return None;
        };
        let mut files = Vec::new();
        let mut count = entries.len();
        for (name, is_directory) in entries.iter() {
            let name = name.to_str()?;
            if !is_directory {
                files.push(name.to_owned());
            } else if depth > 1 {
                let (inner, inner_count) =
                    self.list_files_below(&directory.join(name), depth - 1)?;
                files.extend(inner.iter().map(|file| format!("{name}/{file}")));
                count += inner_count;
            }
        }
        Some((files, count))
    }

    /// Applies the overlay to a file listing that was read from disk, adding and removing files as
    /// needed. `names` are relative to `directory` and at most `depth` levels deep.
    pub fn apply_to_listing(&self, directory: &Path, depth: usize, names: &mut Vec<String>) {
        let directory = normalize(directory);
        for (path, version) in self.versions_below(&directory) {
            let name = relative(&directory, path);
            names.retain(|other| *other != *name);
            if matches!(version, FileVersion::Content(_) | FileVersion::Link(_))
                && name.split('/').count() <= depth
            {
                names.push(name.into());
            }
        }
    }

    /// Iterates over the overlay's entries for a normalized `path` and everything below it.
    fn versions_below<'a>(
        &'a self,
        path: &'a Path,
    ) -> impl Iterator<Item = (&'a PathBuf, &'a FileVersion)> {
        let range = (Bound::Included(path), Bound::Unbounded);
        let files = self.0.iter();
        let following = files.flat_map(move |files| files.range::<Path, _>(range));
        following.take_while(move |(other, _)| other.starts_with(path))
    }

    fn locate<'a>(&'a self, mut path: &'a Path) -> FileSource<'a> {
        let Some(files) = &self.0 else {
            return FileSource::Disk(path);
        };
        for _ in 0..MAX_LINKS {
            match files.get(&normalize(path)) {
                None | Some(FileVersion::Directory(_)) => return FileSource::Disk(path),
                Some(FileVersion::Content(bytes)) => return FileSource::Memory(bytes),
                Some(FileVersion::Missing) => break,
                Some(FileVersion::Link(target)) => path = target,
            }
        }
        FileSource::Missing
    }
}

/// Compares by pointer, so two nonempty overlays that were built separately are unequal even if
/// their contents match.
impl PartialEq for Overlay {
    fn eq(&self, other: &Self) -> bool {
        self.0.as_ref().map(Arc::as_ptr) == other.0.as_ref().map(Arc::as_ptr)
    }
}

/// Prints only the paths, because file contents may include secrets.
impl fmt::Debug for Overlay {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.paths()).finish()
    }
}

pub fn read_directory(path: &Path) -> io::Result<DirectoryEntries> {
    fs::read_dir(path)?
        .map(|entry| entry.map(|it| (it.file_name(), it.path().is_dir())))
        .collect()
}
