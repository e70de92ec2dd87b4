//! Records the files on which some results depend.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use parking_lot::Mutex;

use super::FileStamp;

/// The stamp of each file or directory before its first read. `None` if it was missing.
type FileStamps = BTreeMap<Arc<Path>, Option<FileStamp>>;

/// The paths that were read so far. All clones write to one log.
#[derive(Clone, Default, Debug)]
pub struct ReadLog(Arc<Mutex<FileStamps>>);

impl ReadLog {
    /// Records the stamp of a path, unless the log has one. Call it before the read, so that a
    /// change during the read is noticed.
    pub fn record(&self, path: &Path) {
        let mut stamps = self.0.lock();
        if !stamps.contains_key(path) {
            stamps.insert(path.into(), FileStamp::from_file_or_directory(path));
        }
    }

    /// Adds the paths of another log, with the stamps that they have there.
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

/// A log follows from the inputs that it belongs to, so it never makes them differ.
impl PartialEq for ReadLog {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}
