//! Finds the copy of a remote module in `.terragrunt-cache`.

use std::path::Path;
use std::sync::Arc;

use base64::Engine as _;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use memchr::memmem;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};
use sha1::{Digest as _, Sha1};

use crate::base::files::normalize;

use super::context::{UnitContext, list_on_disk};
use super::file::CACHE_DIRECTORY;
use super::file_cache::{PathEntry, TrackedFile};
use super::gap::UnitGap;
use super::generated::has_signature;
use super::root_module::is_module_input;

/// Has the hash of the query with which Terragrunt downloaded the module.
const VERSION_FILE: &str = ".terragrunt-source-version";
/// Lists the files that Terragrunt copied from the unit's directory.
const MANIFEST_FILE: &str = ".terragrunt-module-manifest";

/// The characters that Go escapes in a query.
const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC
    .remove(b'-')
    .remove(b'_')
    .remove(b'.')
    .remove(b'~');

/// The directory of the downloaded module, and the files that came with it.
pub(super) fn find_download(
    context: &UnitContext,
    subfolder: &str,
    query: &str,
) -> Result<(Arc<Path>, Vec<TrackedFile>), UnitGap> {
    let existing = |path: &Path| context.real_entry(path).filter(|it| it.exists());
    let children = |directory: Arc<PathEntry>| list_on_disk(&directory.path);
    let cache = existing(&context.directory.join(CACHE_DIRECTORY));
    let first_level = cache.into_iter().flat_map(children);
    let downloads = first_level
        .filter_map(|it| existing(&it))
        .flat_map(children);
    let mut candidates = downloads.filter_map(|download| {
        let module = existing(&normalize(&download.join(subfolder.trim_matches('/'))))?;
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
    let manifest = read(&module.path.join(MANIFEST_FILE)).unwrap_or_default();
    let mut files = context.list(&module, is_module_input);
    // The unit's current files and `generate` blocks replace those of the last run.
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

/// Whether a path of the manifest ends in `suffix`. In Go's encoding, a zero byte ends the entry.
fn lists(manifest: &[u8], suffix: &[u8]) -> bool {
    memmem::find(manifest, &[suffix, b"\0"].concat()).is_some()
}

/// The content of the version file for a query.
fn hash_query(query: &str) -> String {
    let parameters = query.split('&').filter(|it| !it.is_empty());
    let mut parameters: Vec<_> = parameters
        .map(|it| it.split_once('=').unwrap_or((it, "")))
        .collect();
    parameters.sort_by_key(|(name, _)| *name);
    let encoded = parameters.iter().map(|(name, value)| {
        let value = percent_decode_str(value).decode_utf8_lossy();
        format!("{name}={}", utf8_percent_encode(&value, ESCAPED))
    });
    BASE64_URL_SAFE_NO_PAD.encode(Sha1::digest(Vec::from_iter(encoded).join("&")))
}
