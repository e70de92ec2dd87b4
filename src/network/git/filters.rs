//! The files that git stores through a filter, such as git-crypt or LFS. No filter runs here, so their
//! older texts are unknown.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use gantrycd_base::files::{FileVersion, normalize};
use gantrycd_base::text::Source;
use gantrycd_inputs::config::ConfigFile;

use super::{Git, GitFailure};

/// The entry of such a file in the index.
pub(super) struct FilteredFile {
    blob: String,
    modified: Option<SystemTime>,
}

impl FilteredFile {
    pub(super) fn list(git: &Git) -> Result<BTreeMap<PathBuf, Self>, GitFailure> {
        let with_filter = ":(exclude,attr:!filter)";
        let listing = git.read_text(&["ls-files", "-z", "--stage", "--debug", ".", with_filter])?;
        // An entry is `MODE BLOB STAGE`, a tab, the name and a zero byte. Lines with its dates follow.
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

    /// Whether the file on disk is still that of a blob. Git compares whole seconds, so it doubts each
    /// file of a fresh checkout.
    pub(super) fn is_checkout_of(&self, path: &Path, blob: &str) -> bool {
        let modified = path.metadata().and_then(|metadata| metadata.modified());
        self.blob == blob && modified.is_ok_and(|time| Some(time) == self.modified)
    }
}

/// Reads the line `mtime: SECONDS:NANOSECONDS`.
fn parse_modified(details: &str) -> Option<SystemTime> {
    let (_, rest) = details.split_once("mtime: ")?;
    let (seconds, nanoseconds) = rest.lines().next()?.split_once(':')?;
    SystemTime::UNIX_EPOCH.checked_add(Duration::new(
        seconds.parse().ok()?,
        nanoseconds.parse().ok()?,
    ))
}

/// Whether a stored version is valid HCL, as after a filter that only formats.
pub(super) fn is_readable(path: &Path, version: &FileVersion) -> bool {
    let FileVersion::Content(bytes) = version else {
        // A link passes no filter, and a large file is never read.
        return true;
    };
    str::from_utf8(bytes).is_ok_and(|text| {
        let file = ConfigFile::parse(path.into(), Source::new(text));
        file.syntax().is_some() && file.syntax_errors().is_empty()
    })
}
