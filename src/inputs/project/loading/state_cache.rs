//! Reads state files through the on-disk cache of results from earlier runs.
//!
//! Parsing state JSON is slow, and the parsed [rows](gantrycd_identity::StateRow) take a lot of
//! memory. Each state is therefore *packed* into a compact binary form and stored in the cache. Its
//! rows then don't need to stay in memory, and the next run only parses the state files that have
//! changed.

use std::path::Path;

use gantrycd_base::cache::{Cache, Digest, StoredBytes};
use gantrycd_base::files;
use gantrycd_base::files::FileStamp;
use gantrycd_identity::UserFile;

use crate::state;
use crate::state::{Freshness, InventoryHeader, ReadError, State, StateReader, binary};

use super::load::read_state;

/// Reads the state at `path` in packed form, from the cache if possible. `stamp` must have been
/// taken before this call, and `previous` is the state last read from the same file.
pub(super) fn read_packed_state(
    path: &Path,
    stamp: Option<FileStamp>,
    previous: Option<&State>,
    cache: Option<&Cache>,
) -> Result<State, ReadError> {
    if path.iter().any(|step| step == ".gantrycd") {
        let bytes = files::read(path)?;
        if let Some((freshness, key)) = identify_inventory(path, &bytes) {
            let state = match previous {
                // Fetching an unchanged state only updates the file's timestamps, so reuse the
                // previous contents.
                Some(previous) if previous.digest == Some(key) => previous.clone(),
                _ => find_or_read(cache, key, path, || state::read(&bytes))?,
            };
            return Ok(State {
                cached_at: Some(freshness.cached_at),
                first_cached_at: freshness.first_cached_at,
                is_outdated: freshness.is_outdated,
                ..state
            });
        }
    }
    match cache.zip(stamp) {
        Some((cache, stamp)) if cache.trusts(&stamp) => {
            let key = Digest::new(("state", path, stamp, UserFile::digest_all()));
            find_or_read(Some(cache), key, path, || read_state(path))
        }
        _ => Ok(pack(read_state(path)?, path, StoredBytes::from)),
    }
}

/// Returns the freshness (when it was fetched) and cache key of an inventory, a state file saved by
/// `refresh`.
///
/// The key leaves out both the file's stamp and its freshness, because neither reflects the
/// contents. A pipeline that restores the file changes its stamp, and every `refresh` changes its
/// fetch time.
fn identify_inventory(path: &Path, json: &[u8]) -> Option<(Freshness, Digest)> {
    let (freshness, header) = InventoryHeader::identify(json)?;
    Some((
        freshness,
        Digest::new((
            "inventory",
            path,
            header,
            json.len(),
            UserFile::digest_all(),
        )),
    ))
}

fn find_or_read(
    cache: Option<&Cache>,
    key: Digest,
    path: &Path,
    read: impl FnOnce() -> Result<State, ReadError>,
) -> Result<State, ReadError> {
    let cached = cache.and_then(|cache| cache.get_stored(key));
    let cached = cached.and_then(|(bytes, stored)| State::packed(bytes, |_| stored, reader(path)));
    let state = match (cached, cache) {
        (Some(state), _) => state,
        (None, Some(cache)) => pack(read()?, path, |bytes| cache.store(key, bytes)),
        (None, None) => pack(read()?, path, StoredBytes::from),
    };
    Ok(State {
        digest: Some(key),
        ..state
    })
}

/// Replaces a state's rows with their packed form. A state that can't be encoded is returned
/// unchanged.
fn pack(state: State, path: &Path, store: impl FnOnce(Vec<u8>) -> StoredBytes) -> State {
    let packed = binary::encode(&state).and_then(|it| State::packed(it, store, reader(path)));
    match packed {
        Some(State { rows, .. }) => State { rows, ..state },
        None => state,
    }
}

fn reader(path: &Path) -> StateReader {
    let path = path.to_owned();
    Box::new(move || read_state(&path).ok())
}
