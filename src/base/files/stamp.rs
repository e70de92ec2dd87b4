//! Tells whether a file changed, without reading it.

use std::fs::{self, Metadata};
use std::path::Path;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

/// Some file systems round times to this.
const TIME_RESOLUTION: Duration = Duration::from_secs(2);

/// The metadata that changes with the content of a file. Take it before you read the file.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct FileStamp {
    pub modified: Option<SystemTime>,
    pub length: u64,
    /// The inode's number and `ctime`, on Unix. `cp -p` restores `modified`, but not this.
    pub(crate) inode: Option<(u64, SystemTime)>,
}

impl FileStamp {
    /// The stamp of a regular file. `None` for anything else.
    pub fn from_path(path: &Path) -> Option<Self> {
        let metadata = fs::metadata(path).ok().filter(Metadata::is_file);
        metadata.map(Self::from_metadata)
    }

    /// Reads the stamp of a file or a directory. The stamp of a directory changes if an entry is
    /// added or removed.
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

    /// Whether the file is so new at `now` that it could change again without a new stamp.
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
