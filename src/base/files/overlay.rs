//! Other versions of some files, which hide those on disk.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::ops::Bound;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fmt, fs, io};

use super::{FileStamp, normalize, relative};

/// A longer chain of links counts as a cycle.
const MAX_LINKS: usize = 8;

/// Each name, and whether it is that of a directory.
pub type DirectoryEntries = BTreeSet<(OsString, bool)>;

/// The version of one file in an [`Overlay`].
#[derive(Clone, PartialEq, Eq)]
pub enum FileVersion {
    Missing,
    Content(Arc<[u8]>),
    /// A symbolic link, with its absolute target.
    Link(PathBuf),
    /// The entries of a directory. Only [`Overlay::list_files_below`] reads them.
    Directory(Arc<DirectoryEntries>),
}

/// The file system, with other versions of some files. The default hides no file. Cheap to clone.
#[derive(Clone, Default)]
pub struct Overlay(Option<Arc<BTreeMap<PathBuf, FileVersion>>>);

/// The source of the content of a path.
enum FileSource<'a> {
    Disk(&'a Path),
    Memory(&'a [u8]),
    Missing,
}

impl Overlay {
    /// Creates an overlay with these versions. The paths must be absolute and normalized.
    pub fn new(files: BTreeMap<PathBuf, FileVersion>) -> Self {
        Self((!files.is_empty()).then(|| files.into()))
    }

    /// Returns a copy with versions of further files.
    pub fn with_versions(&self, mut files: BTreeMap<PathBuf, FileVersion>) -> Self {
        let own = self.0.iter().flat_map(|files| files.iter());
        files.extend(own.map(|(path, version)| (path.clone(), version.clone())));
        Self::new(files)
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_none()
    }

    /// The paths whose version differs from that on disk.
    pub fn paths(&self) -> impl Iterator<Item = &Path> {
        let paths = self.0.iter().flat_map(|files| files.keys());
        paths.map(PathBuf::as_path)
    }

    /// Whether it has another version of the file at a normalized path.
    pub fn has_version(&self, path: &Path) -> bool {
        (self.0.as_ref()).is_some_and(|files| files.contains_key(path))
    }

    /// Whether it has another version of a file, or of a file below a directory.
    pub fn affects(&self, path: &Path) -> bool {
        !self.is_empty() && self.versions_below(&normalize(path)).next().is_some()
    }

    /// Whether both have the same version of a file, or of each file below a directory.
    pub fn agrees_with(&self, other: &Self, path: &Path) -> bool {
        let path = normalize(path);
        self.versions_below(&path).eq(other.versions_below(&path))
    }

    /// The stamp of a regular file. A cache never trusts that of another version.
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

    /// The path that [`Self::read`] opens. `None` if the overlay has the answer itself.
    pub(super) fn path_on_disk<'a>(&'a self, path: &'a Path) -> Option<&'a Path> {
        match self.locate(path) {
            FileSource::Disk(path) => Some(path),
            FileSource::Memory(_) | FileSource::Missing => None,
        }
    }

    /// The entries of a directory. They can include files that this overlay removes.
    pub fn list(&self, directory: &Path) -> BTreeSet<PathBuf> {
        let on_disk = fs::read_dir(directory).into_iter().flatten().flatten();
        let directory = normalize(directory);
        let own = self.versions_below(&directory).filter_map(|(path, _)| {
            Some(directory.join(path.strip_prefix(&directory).ok()?.iter().next()?))
        });
        let on_disk = on_disk.map(|entry| directory.join(entry.file_name()));
        on_disk.chain(own).collect()
    }

    /// The relative names of the files down to a depth below a directory, and the number of the visited
    /// entries. `None` unless the overlay has all directories on the way.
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

    /// Corrects the relative names of the files on disk, down to a depth below a directory.
    pub fn correct_names(&self, directory: &Path, depth: usize, names: &mut Vec<String>) {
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

    /// The versions of a normalized path and of all paths below it.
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

/// Does not compare contents: an overlay that is built again is another one.
impl PartialEq for Overlay {
    fn eq(&self, other: &Self) -> bool {
        self.0.as_ref().map(Arc::as_ptr) == other.0.as_ref().map(Arc::as_ptr)
    }
}

/// Files can contain secrets, so only their paths are printed.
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
