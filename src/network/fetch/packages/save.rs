//! Copies a download into the store, completely or not at all.
//!
//! The store gets only directories and regular files, so no later path can leave it.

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

use crate::fetch::store::{create_cache_directory, write_private};

use super::content_hash::{hash_directory, is_intact};

/// The starts of names that tools use for their own data, which can include a login.
const TOOL_DATA: [&str; 5] = [".git", ".hg", ".terraform", ".terragrunt", ".gantrycd"];

pub(super) struct FinishedDownload {
    pub(super) package: Package,
    /// The directory with the files. For a `file://` source, it can be a link.
    pub(super) files: PathBuf,
    /// The path in that directory at which sources start.
    pub(super) root: String,
    pub(super) is_pinned: bool,
    pub(super) started_at: SystemTime,
}

/// Returns the path of the new record. With `force`, it also replaces files that are stored already.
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
        // Usually nothing is there.
        _ = fs::rename(&target, unfinished.path().join("old"));
        // Another download can store the same files at the same time.
        fs::rename(&copy, &target).or_else(|error| is_stored().then_some(()).ok_or(error))?;
    }
    let record = PackageRecord::new(name, download.root, download.is_pinned, download.started_at);
    let path = PackageRecord::path(workspace, &download.package.key());
    write_private(workspace, &path, |file| {
        Ok(serde_json::to_writer(file, &record)?)
    })?;
    Ok(path)
}

/// Deletes the stored files of a package if they have changed, so that they do not count even if the
/// next download fails. Returns whether the package has undamaged files.
pub(super) fn discard_if_damaged(
    workspace: &Path,
    package: &Package,
    record: &PackageRecord,
) -> bool {
    let directory = workspace.join(PACKAGE_DIRECTORY).join(&record.directory);
    if is_intact(package, &directory) {
        return true;
    }
    // A link must not redirect the deletion. If the files stay, the download replaces them or fails.
    if create_cache_directory(workspace, &workspace.join(PACKAGE_DIRECTORY)).is_ok() {
        _ = fs::remove_dir_all(directory);
    }
    false
}

/// Deletes the earlier files of these packages, unless a record still refers to them.
pub(super) fn remove_replaced(
    workspace: &Path,
    before: &PackageStore,
    after: &PackageStore,
    packages: &BTreeSet<PackageKey>,
) {
    let records = packages.iter().filter(|key| after.record(key).is_some());
    for old in records.filter_map(|key| before.record(key)) {
        if !after.uses_directory(&old.directory) {
            // Files that stay only take up space.
            _ = fs::remove_dir_all(workspace.join(PACKAGE_DIRECTORY).join(&old.directory));
        }
    }
}

struct PackageCopier<'a> {
    /// The real path of the download.
    package: &'a Path,
    /// Whether that is a directory of the user, whose hidden files can be secrets.
    is_local: bool,
}

impl PackageCopier<'_> {
    /// Follows no link to a directory within another such link, so that cycles end.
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
                // In place of a file, an empty directory shows that the content is unknown.
                _ => fs::create_dir(to)?,
            }
        }
        Ok(())
    }

    /// The target of a link, if it is a part of the package that is copied too.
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
