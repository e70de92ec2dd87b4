//! Handles files that Git stores through a filter, such as git-crypt or LFS.
//!
//! The blob of an encrypted `secrets.tfvars` is useless for comparing revisions, and we don't run
//! filters to decode it. This module finds the filtered files, checks whether a blob is readable
//! anyway, and uses Git's index to tell whether the file on disk may have changed.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use gantrycd_base::files::{FileVersion, normalize};
use gantrycd_base::text::Source;

use crate::config::ConfigFile;

use super::{Git, GitFailure};

/// The entry in Git's index for a file that has a `filter` attribute.
pub(super) struct FilteredFile {
    blob: String,
    modified: Option<SystemTime>,
}

impl FilteredFile {
    pub(super) fn list(git: &Git) -> Result<BTreeMap<PathBuf, Self>, GitFailure> {
        let with_filter = ":(exclude,attr:!filter)";
        let listing = git.read_text(&["ls-files", "-z", "--stage", "--debug", ".", with_filter])?;
        // Each entry is `MODE BLOB STAGE`, a tab, the file name and a NUL byte, followed by lines
        // with its timestamps.
        let fields = listing.split('\0');
        let entries = fields
            .clone()
            .zip(fields.skip(1))
            .filter_map(|(entry, details)| {
                let (start, name) = entry.lines().last()?.split_once('\t')?;
                let file = Self {
                    blob: start.split(' ').nth(1)?.to_owned(),
                    modified: parse_modified(details),
                };
                Some((normalize(&git.directory().join(name)), file))
            });
        Ok(entries.collect())
    }

    /// Whether the file at `path` is an unmodified checkout of `blob`. This compares exact
    /// modification times, because Git compares whole seconds and so can't tell for the files of a
    /// fresh checkout.
    pub(super) fn is_checkout_of(&self, path: &Path, blob: &str) -> bool {
        let modified = path.metadata().and_then(|metadata| metadata.modified());
        self.blob == blob && modified.is_ok_and(|time| Some(time) == self.modified)
    }
}

/// Parses the `mtime: SECONDS:NANOSECONDS` line that `git ls-files --debug` prints.
fn parse_modified(details: &str) -> Option<SystemTime> {
    let (_, rest) = details.split_once("mtime: ")?;
    let (seconds, nanoseconds) = rest.lines().next()?.split_once(':')?;
    SystemTime::UNIX_EPOCH.checked_add(Duration::new(
        seconds.parse().ok()?,
        nanoseconds.parse().ok()?,
    ))
}

/// Whether a version stored in Git is usable without running its filter, which means that it parses
/// as valid HCL. That is the case if the filter only reformats the file.
pub(super) fn is_readable(path: &Path, version: &FileVersion) -> bool {
    let FileVersion::Content(bytes) = version else {
        // Symlinks aren't filtered, and oversized files aren't read anyway.
        return true;
    };
    str::from_utf8(bytes).is_ok_and(|text| {
        let file = ConfigFile::parse(path.into(), Source::new(text));
        file.syntax().is_some() && file.syntax_errors().is_empty()
    })
}
