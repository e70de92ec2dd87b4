//! The stored format: a directory with the files of a package, and a record for each address that
//! delivered these files.
//!
//! The name of a directory has the hash of its content, so the directory never changes. A new
//! download replaces only the record.

use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use gantrycd_base::files::read_json;
use serde::{Deserialize, Serialize};

use super::PackageKey;

/// The directory of the store, relative to the root of the workspace.
pub const PACKAGE_DIRECTORY: &str = ".gantrycd/modules";

const FORMAT_VERSION: u32 = 1;

/// The result of one download. It has no address, because any part of an address can be a secret.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct PackageRecord {
    version: u32,
    /// The name of the directory with the files.
    pub directory: String,
    /// The path in that directory at which sources start. A registry can choose it.
    pub(super) root: String,
    /// Whether each download gives the same files, unlike a branch or a range of versions.
    pub is_pinned: bool,
    /// The start of the download, in milliseconds since 1970.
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

    /// The file of a record, in the workspace at `root`.
    pub fn path(root: &Path, key: &PackageKey) -> PathBuf {
        root.join(PACKAGE_DIRECTORY).join(format!("{}.json", key.0))
    }

    /// Reads the record of a download. Returns `None` if the file is damaged or has another
    /// version.
    pub(super) fn read(path: &Path) -> Option<Self> {
        read_json(path).filter(|record: &Self| record.version == FORMAT_VERSION)
    }

    /// The start of the download.
    pub(super) fn fetched_at(&self) -> SystemTime {
        let time = UNIX_EPOCH.checked_add(Duration::from_millis(self.fetched_at_ms));
        time.unwrap_or(UNIX_EPOCH)
    }

    /// The time after which the address may deliver other files. `None` if it is pinned.
    pub(super) fn current_at(&self) -> Option<SystemTime> {
        (!self.is_pinned).then(|| self.fetched_at())
    }
}

/// The directory of the stored package in which a path lies.
pub fn package_root(path: &Path) -> Option<&Path> {
    let is_store = |directory: &Path| directory.ends_with(PACKAGE_DIRECTORY);
    path.ancestors()
        .find(|it| it.parent().is_some_and(is_store))
}
