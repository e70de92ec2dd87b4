//! Packs the states of a workspace. The cache keeps them, so that their rows need no memory, and a
//! later start reads only changed state files.

use std::path::Path;

use gantrycd_base::cache::{Cache, Digest, StoredBytes};
use gantrycd_base::files;
use gantrycd_base::files::FileStamp;
use gantrycd_identity::UserFile;

use crate::state;
use crate::state::{Freshness, InventoryHeader, ReadError, State, StateReader, binary};

use super::load::read_state;

/// The state in a file with this stamp. The stamp must be older than the call. `previous` is the last
/// state of that file.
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
                // A fetch of an unchanged state writes only a new date.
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

/// The freshness and the key of an inventory. The key omits the stamp and the freshness: a pipeline that
/// restores the file changes its stamp, and each `refresh` changes its date.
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

/// Replaces the rows of a state by their packed form. A state without a binary form stays as it is.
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
