//! Detects file changes from metadata, so that unchanged files don't have to be read again.
//!
//! A file's *stamp* consists of its size, its modification time and, on Unix, its inode number and
//! `ctime`. Because timestamps can be coarse, the stamp of a very recently modified file can't be
//! trusted yet.

use std::fs::{self, Metadata};
use std::path::Path;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

/// The timestamp granularity that we allow for, since some file systems round times this coarsely.
const TIME_RESOLUTION: Duration = Duration::from_secs(2);

/// File metadata that changes when the contents do. Take the stamp before reading the file, so that
/// a concurrent write is detected.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct FileStamp {
    pub modified: Option<SystemTime>,
    pub length: u64,
    /// The inode number and `ctime`, on Unix. These reveal changes by tools such as `cp -p` that
    /// preserve the modification time.
    pub(crate) inode: Option<(u64, SystemTime)>,
}

impl FileStamp {
    /// Returns the stamp of a regular file, or `None` if `path` is missing or is something else.
    pub fn from_path(path: &Path) -> Option<Self> {
        let metadata = fs::metadata(path).ok().filter(Metadata::is_file);
        metadata.map(Self::from_metadata)
    }

    /// Returns the stamp of a file or directory. A directory's stamp changes when an entry is added
    /// or removed.
    pub fn from_file_or_directory(path: &Path) -> Option<Self> {
        fs::metadata(path).ok().map(Self::from_metadata)
    }

    pub fn from_metadata(metadata: Metadata) -> Self {
        Self {
            modified: metadata.modified().ok().filter(|time| *time >= UNIX_EPOCH),
            length: metadata.len(),
            inode: read_inode(&metadata),
        }
    }

    /// Whether the file changed so shortly before `now` that another write could leave its stamp
    /// the same. This is also true if its timestamps are missing or in the future.
    pub(crate) fn is_too_new(&self, now: SystemTime) -> bool {
        let latest = self.modified.max(self.inode.map(|(_, changed)| changed));
        let age = latest.and_then(|time| now.duration_since(time).ok());
        age.is_none_or(|age| age < TIME_RESOLUTION)
    }
}

#[cfg(unix)]
fn read_inode(metadata: &Metadata) -> Option<(u64, SystemTime)> {
    use std::os::unix::fs::MetadataExt as _;
    let seconds = metadata.ctime().try_into().ok()?;
    let changed = Duration::new(seconds, metadata.ctime_nsec().try_into().ok()?);
    Some((metadata.ino(), UNIX_EPOCH.checked_add(changed)?))
}

#[cfg(not(unix))]
fn read_inode(_: &Metadata) -> Option<(u64, SystemTime)> {
    None
}
