//! Reads and writes a *pack*: a single file containing many entries of the cache that keeps results
//! between runs.
//!
//! A pack consists of the entries, an index, the index's offset and the index's checksum, in that
//! order. Only the index is held in memory. Each entry has its own checksum, so it can be verified
//! without reading the others. Packs are never modified in place: a new one is written to a
//! temporary file and renamed.

use std::fs::{self, File};
use std::io::{self, BufWriter, Read as _, Seek as _, SeekFrom, Write as _};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

use parking_lot::Mutex;
use rustc_hash::FxHashMap;
use serde::{Deserialize, Serialize};
use tempfile::NamedTempFile;

use super::{Digest, StoredBytes};
use crate::files;

/// The size of the trailer, which holds the index's offset and checksum.
const TRAILER_LENGTH: u64 = 8 + 4;

const BUFFER_BYTES: usize = 256 << 10;

#[derive(Serialize, Deserialize)]
struct PackIndex {
    /// A digest of the build and workspace that wrote the pack. Any other build or workspace
    /// ignores it.
    owner: Digest,
    entries: FxHashMap<Digest, PackEntry>,
}

#[derive(Serialize, Deserialize)]
struct PackEntry {
    position: u64,
    length: u32,
    checksum: u32,
    #[serde(skip)]
    is_used: AtomicBool,
}

impl PackEntry {
    fn locate(&self, file: &SharedFile) -> StoredBytes {
        StoredBytes::InFile {
            file: file.clone(),
            start: self.position,
        }
    }
}

/// A shared handle to a pack file. It is kept open because another process may replace the file.
#[derive(Clone)]
pub struct SharedFile(Arc<Mutex<File>>);

impl SharedFile {
    fn new(file: File) -> Self {
        Self(Arc::new(file.into()))
    }

    pub(super) fn read_at(&self, position: u64, length: u64) -> Option<Vec<u8>> {
        let mut bytes = vec![0; length.try_into().ok()?];
        if length > 0 {
            let mut file = self.0.lock();
            file.seek(SeekFrom::Start(position)).ok()?;
            file.read_exact(&mut bytes).ok()?;
        }
        Some(bytes)
    }
}

pub(super) struct Pack {
    file: SharedFile,
    entries: FxHashMap<Digest, PackEntry>,
}

impl Pack {
    /// Opens a pack and reads its index. Returns `None` if the file is missing, its index is
    /// damaged, or it has a different owner.
    pub(super) fn open(path: &Path, owner: Digest) -> Option<Self> {
        let file = files::open(path).ok()?;
        let index_end = file.metadata().ok()?.len().checked_sub(TRAILER_LENGTH)?;
        let file = SharedFile::new(file);
        let trailer = file.read_at(index_end, TRAILER_LENGTH)?;
        let (position, checksum) = trailer.split_first_chunk()?;
        let position = u64::from_le_bytes(*position);
        let index = file.read_at(position, index_end.checked_sub(position)?)?;
        if crc32fast::hash(&index).to_le_bytes() != checksum {
            return None;
        }
        let index: PackIndex = postcard::from_bytes(&index).ok()?;
        (index.owner == owner).then(|| Self {
            file,
            entries: index.entries,
        })
    }

    /// Reads an entry and marks it as used. Returns `None` if it is missing or damaged.
    pub(super) fn get(&self, key: Digest) -> Option<Vec<u8>> {
        let entry = self.entries.get(&key)?;
        let bytes = self.file.read_at(entry.position, entry.length.into())?;
        let is_intact = crc32fast::hash(&bytes) == entry.checksum;
        entry.is_used.store(is_intact, Relaxed);
        is_intact.then_some(bytes)
    }

    pub(super) fn mark_all_used(&self) {
        for entry in self.entries.values() {
            entry.is_used.store(true, Relaxed);
        }
    }

    pub(super) fn locate(&self, key: Digest) -> Option<StoredBytes> {
        Some(self.entries.get(&key)?.locate(&self.file))
    }

    /// Returns the size in bytes of the used entries and of all entries, including index overhead.
    pub(super) fn sizes(&self) -> (u64, u64) {
        self.entries.values().fold((0, 0), |(used, all), entry| {
            let size = u64::from(entry.length) + size_of::<(Digest, PackEntry)>() as u64;
            let used_size = if entry.is_used.load(Relaxed) { size } else { 0 };
            (used + used_size, all + size)
        })
    }

    pub(super) fn is_mostly_unused(&self) -> bool {
        let (used, all) = self.sizes();
        used < all / 2
    }

    pub(super) fn copy_used_entries(&self, target: &mut PackWriter) -> io::Result<()> {
        let used = self
            .entries
            .iter()
            .filter(|(_, it)| it.is_used.load(Relaxed));
        used.filter_map(|(key, _)| Some((*key, self.get(*key)?)))
            .try_for_each(|(key, bytes)| target.add(key, &bytes))
    }
}

/// A pack that is being written to a temporary file, which only the current user can read. Dropping
/// the writer deletes the file.
pub(super) struct PackWriter {
    file: BufWriter<NamedTempFile>,
    /// A second handle to the same file, with its own seek position.
    reader: SharedFile,
    index: PackIndex,
    end: u64,
}

impl PackWriter {
    pub(super) fn create(directory: &Path, owner: Digest) -> io::Result<Self> {
        let file = NamedTempFile::with_prefix_in(".unfinished-", directory)?;
        Ok(Self {
            reader: SharedFile::new(file.reopen()?),
            file: BufWriter::with_capacity(BUFFER_BYTES, file),
            index: PackIndex {
                owner,
                entries: FxHashMap::default(),
            },
            end: 0,
        })
    }

    /// Returns the size in bytes of the entries so far, including index overhead.
    pub(super) fn size(&self) -> u64 {
        self.end + (self.index.entries.len() * size_of::<(Digest, PackEntry)>()) as u64
    }

    /// Appends an entry, unless the pack already contains `key`.
    pub(super) fn add(&mut self, key: Digest, bytes: &[u8]) -> io::Result<()> {
        if self.index.entries.contains_key(&key) {
            return Ok(());
        }
        let entry = PackEntry {
            position: self.end,
            length: bytes.len().try_into().map_err(io::Error::other)?,
            checksum: crc32fast::hash(bytes),
            is_used: AtomicBool::new(false),
        };
        self.file.write_all(bytes)?;
        self.end += bytes.len() as u64;
        self.index.entries.insert(key, entry);
        Ok(())
    }

    /// Like [`Self::add`], but flushes the entry and returns a handle for rereading it in this run.
    pub(super) fn add_readable(&mut self, key: Digest, bytes: &[u8]) -> io::Result<StoredBytes> {
        self.add(key, bytes)?;
        self.file.flush()?;
        Ok(self.index.entries[&key].locate(&self.reader))
    }

    /// Writes the index and renames the file into place. The file isn't synced to disk, because the
    /// checksums detect anything lost in a crash.
    pub(super) fn finish(mut self, path: &Path) -> io::Result<()> {
        let index = postcard::to_vec(&self.index).map_err(io::Error::other)?;
        self.file.write_all(&index)?;
        self.file.write_all(&self.end.to_le_bytes())?;
        self.file
            .write_all(&crc32fast::hash(&index).to_le_bytes())?;
        let new = self.file.into_inner()?;
        // The old pack is still open. Some Windows file systems can't replace an open file, but all
        // of them can rename one.
        if cfg!(windows) {
            let old = new.path().with_extension("old");
            _ = fs::rename(path, &old).and_then(|()| fs::remove_file(&old));
        }
        files::move_into_place(new, path)
    }
}
