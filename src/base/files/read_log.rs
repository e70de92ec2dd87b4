//! Records which files were read while computing a result, so that we can tell later whether a
//! cached copy is still valid.
//!
//! Each path is stored with its stamp: metadata such as the size and modification time. Missing
//! files are recorded too, since creating one may change the result.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use parking_lot::Mutex;

use super::FileStamp;

/// The stamp that each file or directory had just before it was first read, or `None` if it didn't
/// exist.
type FileStamps = BTreeMap<Arc<Path>, Option<FileStamp>>;

/// The paths that have been read so far. Clones share the same log.
#[derive(Clone, Default, Debug)]
pub struct ReadLog(Arc<Mutex<FileStamps>>);

impl ReadLog {
    /// Records the current stamp of `path`, unless it is already in the log. Call this before
    /// reading, so that a change during the read is detected.
    pub fn record(&self, path: &Path) {
        let mut stamps = self.0.lock();
        if !stamps.contains_key(path) {
            stamps.insert(path.into(), FileStamp::from_file_or_directory(path));
        }
    }

    /// Copies the entries of `other` into this log. Paths that are already present keep their
    /// stamps.
    pub fn extend(&self, other: &Self) {
        let new = other.stamps();
        let mut stamps = self.0.lock();
        for (path, stamp) in new {
            stamps.entry(path).or_insert(stamp);
        }
    }

    pub fn stamps(&self) -> FileStamps {
        self.0.lock().clone()
    }

    pub fn path_count(&self) -> usize {
        self.0.lock().len()
    }

    pub fn is_unchanged(&self) -> bool {
        self.stamps()
            .into_iter()
            .all(|(path, stamp)| FileStamp::from_file_or_directory(&path) == stamp)
    }
}

/// All logs compare equal. A log is derived from the inputs it is stored with, so it shouldn't make
/// them differ.
impl PartialEq for ReadLog {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}
