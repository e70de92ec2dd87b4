//! Atomically copies a downloaded module package into the store in `.gantrycd/modules`, and writes
//! the record that maps its source to the stored files.
//!
//! Only directories and regular files are stored. Symlinks are resolved while copying, so that a
//! path within a package can't later lead out of the store.

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::fs::{self, File};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use gantrycd_base::files;
use gantrycd_base::files::canonical_path;
use gantrycd_inputs::packages::{
    PACKAGE_DIRECTORY, Package, PackageKey, PackageRecord, PackageStore,
};

use crate::store::{create_cache_directory, write_private};

use super::content_hash::{hash_directory, is_intact};

/// Name prefixes of tools' own metadata, which we don't copy because it may contain credentials.
const TOOL_DATA: [&str; 5] = [".git", ".hg", ".terraform", ".terragrunt", ".gantrycd"];

pub(super) struct FinishedDownload {
    pub(super) package: Package,
    /// The directory containing the downloaded files. For a `file://` source, this may be a
    /// symlink.
    pub(super) files: PathBuf,
    /// The path within `files` that module sources are relative to.
    pub(super) root: String,
    pub(super) is_pinned: bool,
    pub(super) started_at: SystemTime,
}

/// Stores a download and returns the path of its new record. Identical files that are already
/// stored are only replaced if `force` is set.
pub(super) fn save(
    workspace: &Path,
    download: FinishedDownload,
    force: bool,
) -> io::Result<PathBuf> {
    let store = workspace.join(PACKAGE_DIRECTORY);
    create_cache_directory(workspace, &store)?;
    let unfinished = tempfile::Builder::new()
        .prefix(".new-")
        .tempdir_in(&store)?;
    let copy = unfinished.path().join("new");
    let source = canonical_path(&download.files)?;
    let copier = PackageCopier {
        package: &source,
        is_local: download.files.is_symlink(),
    };
    copier.copy_directory(&source, &copy, true)?;
    let name = download.package.directory_name(&hash_directory(&copy)?);
    let target = store.join(&name);
    let is_stored = || is_intact(&download.package, &target);
    if force || !is_stored() {
        // Move any existing copy out of the way. Usually there is none.
        _ = fs::rename(&target, unfinished.path().join("old"));
        // A concurrent download may have just stored the same files.
        fs::rename(&copy, &target).or_else(|error| is_stored().ok_or(error))?;
    }
    let record = PackageRecord::new(name, download.root, download.is_pinned, download.started_at);
    let path = PackageRecord::path(workspace, &download.package.key());
    write_private(workspace, &path, |file| {
        Ok(serde_json::to_writer(file, &record)?)
    })?;
    Ok(path)
}

/// Deletes a package's stored files if they no longer match their hash, so that they aren't used
/// even if the next download fails. Returns `true` if the files are intact.
pub(super) fn discard_if_damaged(
    workspace: &Path,
    package: &Package,
    record: &PackageRecord,
) -> bool {
    let directory = workspace.join(PACKAGE_DIRECTORY).join(&record.directory);
    if is_intact(package, &directory) {
        return true;
    }
    // Make sure that no symlink redirects the deletion. If the files remain, the download will
    // either replace them or fail.
    if create_cache_directory(workspace, &workspace.join(PACKAGE_DIRECTORY)).is_ok() {
        _ = fs::remove_dir_all(directory);
    }
    false
}

/// Deletes the directories that `packages` used before the run, unless a record still refers to
/// them.
pub(super) fn remove_replaced(
    workspace: &Path,
    before: &PackageStore,
    after: &PackageStore,
    packages: &BTreeSet<PackageKey>,
) {
    let records = packages.iter().filter(|key| after.record(key).is_some());
    for old in records.filter_map(|key| before.record(key)) {
        if !after.uses_directory(&old.directory) {
            // Ignore errors, since leftover files only waste space.
            _ = fs::remove_dir_all(workspace.join(PACKAGE_DIRECTORY).join(&old.directory));
        }
    }
}

struct PackageCopier<'a> {
    /// The canonical path of the download.
    package: &'a Path,
    /// Whether the package is one of the user's own directories, where hidden files may contain
    /// secrets.
    is_local: bool,
}

impl PackageCopier<'_> {
    /// Copies a directory recursively. To break cycles, a symlink to a directory isn't followed
    /// from within another symlinked directory.
    fn copy_directory(&self, from: &Path, to: &Path, follows_links: bool) -> io::Result<()> {
        fs::create_dir(to)?;
        let names = fs::read_dir(from)?.map(|entry| Ok(entry?.file_name()));
        let mut names = names.collect::<io::Result<Vec<_>>>()?;
        names.retain(|name| !self.is_left_out(name));
        for name in names {
            let entry = from.join(&name);
            let to = to.join(&name);
            let is_link = entry.is_symlink();
            let real = if is_link {
                self.follow(&entry)
            } else {
                Some(entry)
            };
            match real {
                Some(real) if real.is_file() => copy_file(&real, &to)?,
                Some(real) if real.is_dir() && (follows_links || !is_link) => {
                    self.copy_directory(&real, &to, follows_links && !is_link)?;
                }
                // Leave an empty directory for an entry we can't copy, so that it shows up as
                // unreadable instead of missing.
                _ => fs::create_dir(to)?,
            }
        }
        Ok(())
    }

    /// Resolves a symlink, provided that its target is inside the package and isn't excluded from
    /// the copy.
    fn follow(&self, link: &Path) -> Option<PathBuf> {
        let target = canonical_path(link).ok()?;
        let below = target.strip_prefix(self.package).ok()?;
        let is_copied = below.iter().all(|name| !self.is_left_out(name));
        is_copied.then_some(target)
    }

    fn is_left_out(&self, name: &OsStr) -> bool {
        let starts_with = |start: &str| name.as_encoded_bytes().starts_with(start.as_bytes());
        TOOL_DATA.into_iter().any(starts_with) || self.is_local && starts_with(".")
    }
}

fn copy_file(from: &Path, to: &Path) -> io::Result<()> {
    let content = files::read(from)?;
    let mut file = File::create_new(to)?;
    file.write_all(&content)?;
    file.sync_all()
}
