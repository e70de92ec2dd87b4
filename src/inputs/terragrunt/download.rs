//! Finds the copy of a remote module that Terragrunt has already downloaded to `.terragrunt-cache`,
//! or to the unit's `download_dir`.
//!
//! This lets us analyze a unit with a remote `source` without network access. Copies are stored in
//! `UNIT_HASH/SOURCE_HASH` below the download directory. We reject a copy of the wrong version, and
//! filter out the files that Terragrunt added to it during its last run. If no copy is usable, a
//! [`UnitGap`](super::UnitGap) says why.

use std::path::{Path, is_separator};
use std::sync::Arc;
use std::time::SystemTime;

use base64::Engine as _;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use gantrycd_base::files::normalize;
use gantrycd_language::eval::Value;
use memchr::memmem;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};
use sha1::{Digest as _, Sha1};

use crate::packages::split_query;

use super::context::{UnitContext, list_on_disk};
use super::file::CACHE_DIRECTORY;
use super::file_cache::{PathEntry, TrackedFile};
use super::gap::UnitGap;
use super::generated::has_signature;
use super::root_module::is_module_input;

/// The marker file in a downloaded module. It contains a hash of the source's query string, such as
/// `ref=v1.0`, at the time of the download.
pub(crate) const VERSION_FILE: &str = ".terragrunt-source-version";
/// The file in which Terragrunt lists what it copied from the unit's directory.
const MANIFEST_FILE: &str = ".terragrunt-module-manifest";
/// The environment variable that overrides `download_dir`.
const DIRECTORY_VARIABLE: &str = "TG_DOWNLOAD_DIR";
/// The length of the string that [`hash_text`] returns.
const HASH_LENGTH: usize = 27;

/// The characters that Go escapes in a URL query.
const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC
    .remove(b'-')
    .remove(b'_')
    .remove(b'.')
    .remove(b'~');

/// Whether a path appears to be inside a module that Terragrunt downloaded, wherever the download
/// directory is. We look for two consecutive components that resemble the hashes of the unit's
/// directory and of the source.
pub(crate) fn is_in_download(path: &Path) -> bool {
    let is_hash = |name: &[u8]| {
        name.len() == HASH_LENGTH
            && name.iter().any(u8::is_ascii_uppercase)
            && BASE64_URL_SAFE_NO_PAD.decode(name).is_ok()
    };
    let bytes = path.as_os_str().as_encoded_bytes();
    let mut follows_hash = false;
    bytes.len() > 2 * HASH_LENGTH
        && bytes
            .split(|byte| is_separator(char::from(*byte)))
            .any(|name| std::mem::replace(&mut follows_hash, is_hash(name)) && follows_hash)
}

/// Returns the directories that may contain the unit's downloads. `configured` is the value of
/// `download_dir`, if set.
fn find_unit_directories(
    context: &UnitContext,
    configured: Option<&Value>,
) -> Result<Vec<Arc<PathEntry>>, UnitGap> {
    // Downloads are local to this machine, so fall back to our own process environment.
    let variable = context
        .environment()
        .get(DIRECTORY_VARIABLE)
        .map(|it| Value::text(it));
    let variable = variable.or_else(|| Some(Value::text(&std::env::var(DIRECTORY_VARIABLE).ok()?)));
    let mut chosen = variable.iter().chain(configured);
    if let Some(directory) = chosen.find(|it| it.as_text() != Some("")) {
        let unit = Value::path(context.directory);
        let entry = directory
            .as_text()
            .zip(unit.as_text())
            .and_then(|(directory, unit)| {
                context.real_entry(&normalize(
                    &context.directory.join(directory).join(hash_text(unit)),
                ))
            });
        return Ok(vec![entry.ok_or(UnitGap::UnknownDownloadDirectory)?]);
    }
    // The default cache belongs to this unit alone, so accept any hash. That keeps working after
    // the repository is moved.
    let cache = context.real_entry(&context.directory.join(CACHE_DIRECTORY));
    let paths = cache
        .filter(|it| it.exists())
        .map(|it| list_on_disk(&it.path));
    Ok(paths
        .iter()
        .flatten()
        .filter_map(|it| context.real_entry(it))
        .collect())
}

/// Returns the downloaded module's directory and its original files. Fails unless there is exactly
/// one copy and it is up to date.
///
/// `stored_at` is when `refresh --modules` downloaded the same source, if it has.
pub(super) fn find_download(
    context: &UnitContext,
    download_directory: Option<&Value>,
    subdirectory: &str,
    query: &str,
    stored_at: Option<SystemTime>,
) -> Result<(Arc<Path>, Vec<TrackedFile>), UnitGap> {
    let existing = |path: &Path| context.real_entry(path).filter(|it| it.exists());
    let directories = find_unit_directories(context, download_directory)?;
    let downloads = directories.iter().flat_map(|it| list_on_disk(&it.path));
    let mut candidates = downloads.filter_map(|download| {
        let module = existing(&normalize(&download.join(subdirectory)))?;
        Some((download, module))
    });
    let (Some((download, module)), None) = (candidates.next(), candidates.next()) else {
        return Err(UnitGap::NotDownloaded);
    };
    let read = |path: &Path| context.bytes(&*context.real_entry(path)?);
    let version = read(&download.join(VERSION_FILE));
    if version.is_some_and(|it| it.trim_ascii() != hash_query(query).as_bytes()) {
        return Err(UnitGap::OutdatedDownload);
    }
    // The contents of a branch or moved tag change over time, so prefer our own copy if it is
    // newer.
    if let Some(stored_at) = stored_at
        && let Ok(metadata) = download.join(VERSION_FILE).metadata()
        && metadata.modified().is_ok_and(|time| time < stored_at)
    {
        return Err(UnitGap::OutdatedDownload);
    }
    let manifest = read(&module.path.join(MANIFEST_FILE)).unwrap_or_default();
    let mut files = context.list(&module, is_module_input);
    // Drop what the last run copied or generated, since the unit's current files and `generate`
    // blocks supersede it.
    files.retain(|file| {
        let below = file
            .path
            .strip_prefix(context.directory)
            .unwrap_or(&file.path);
        let is_copy = lists(&manifest, below.as_os_str().as_encoded_bytes());
        !is_copy && !file.content.as_deref().is_some_and(has_signature)
    });
    Ok((module.path.clone(), files))
}

/// Whether any path in the manifest ends with `suffix`. In Go's binary encoding, each entry is
/// terminated by a zero byte.
fn lists(manifest: &[u8], suffix: &[u8]) -> bool {
    memmem::find(manifest, &[suffix, b"\0"].concat()).is_some()
}

/// Computes the expected contents of [`VERSION_FILE`] for a query string.
fn hash_query(query: &str) -> String {
    let mut parameters: Vec<_> = split_query(query).collect();
    parameters.sort_by_key(|(name, _)| *name);
    let encoded = parameters.iter().map(|(name, value)| {
        let value = percent_decode_str(value).decode_utf8_lossy();
        format!("{name}={}", utf8_percent_encode(&value, ESCAPED))
    });
    hash_text(&encoded.into_iter().collect::<Vec<_>>().join("&"))
}

pub fn hash_text(text: &str) -> String {
    BASE64_URL_SAFE_NO_PAD.encode(Sha1::digest(text))
}
