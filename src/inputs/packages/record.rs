//! The on-disk format of downloaded modules. Each package (the content of one download) is stored
//! as a directory in `.gantrycd/modules`, and a JSON record for each source address points to that
//! directory.
//!
//! A directory's name includes a hash of its content, so the directory never changes. Downloading
//! an address again just points its record to the new content.

use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use gantrycd_base::files::read_json;
use serde::{Deserialize, Serialize};

use super::PackageKey;

/// The directory that holds downloaded modules, relative to the workspace root.
pub const PACKAGE_DIRECTORY: &str = ".gantrycd/modules";

const FORMAT_VERSION: u32 = 1;

/// Describes the result of one download. The address is deliberately left out, because any part of
/// it could be a secret.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct PackageRecord {
    version: u32,
    /// The name of the directory that contains the downloaded files.
    pub directory: String,
    /// The path within `directory` that module sources are relative to. A registry can point to a
    /// subdirectory of the download.
    pub(super) root: String,
    /// Whether the address always resolves to the same files, unlike a branch or a version range.
    pub is_pinned: bool,
    /// When the download started, in milliseconds since the Unix epoch.
    fetched_at_ms: u64,
}

impl PackageRecord {
    pub fn new(directory: String, root: String, is_pinned: bool, start: SystemTime) -> Self {
        let since_epoch = start.duration_since(UNIX_EPOCH).unwrap_or_default();
        Self {
            version: FORMAT_VERSION,
            directory,
            root,
            is_pinned,
            fetched_at_ms: since_epoch.as_millis().try_into().unwrap_or_default(),
        }
    }

    /// Returns the path of the record for `key` in the workspace at `root`.
    pub fn path(root: &Path, key: &PackageKey) -> PathBuf {
        root.join(PACKAGE_DIRECTORY).join(format!("{}.json", key.0))
    }

    /// Reads a record from disk. Returns `None` if the file is corrupt or uses a different format
    /// version.
    pub(super) fn read(path: &Path) -> Option<Self> {
        read_json(path).filter(|record: &Self| record.version == FORMAT_VERSION)
    }

    /// Returns the time at which the download started.
    pub(super) fn fetched_at(&self) -> SystemTime {
        let time = UNIX_EPOCH.checked_add(Duration::from_millis(self.fetched_at_ms));
        time.unwrap_or(UNIX_EPOCH)
    }

    /// Returns the last time the files were known to be up to date, or `None` if the package is
    /// pinned and can't become outdated.
    pub(super) fn current_at(&self) -> Option<SystemTime> {
        (!self.is_pinned).then(|| self.fetched_at())
    }
}

/// Returns the top-level directory of the downloaded package that contains `path`, if any.
pub fn package_root(path: &Path) -> Option<&Path> {
    let is_store = |directory: &Path| directory.ends_with(PACKAGE_DIRECTORY);
    path.ancestors()
        .find(|it| it.parent().is_some_and(is_store))
}
