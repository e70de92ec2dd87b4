//! Caches results between runs in the user's cache directory, so that unchanged stacks don't have
//! to be analyzed again.
//!
//! Each entry is keyed by a [`Digest`] of everything that its result depends on, so entries never
//! go stale and merely stop being used. A damaged or unwritable cache is treated as missing.
//!
//! Each workspace has two cache files, called *packs*. Entries from recent edits and fetches go
//! into the small one, so that most runs don't have to rewrite the large one.

mod digest;
mod pack;
mod stored_bytes;
#[cfg(test)]
mod tests;

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;
use std::time::{Duration, SystemTime};

use dashmap::DashMap;
use etcetera::BaseStrategy as _;
use parking_lot::Mutex;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::files;
use crate::files::FileStamp;
use crate::limits::{LOWERED, Limit};

pub use digest::{Digest, DigestBuilder};
use pack::{Pack, PackWriter};
pub use stored_bytes::StoredBytes;

/// Setting this environment variable to a non-empty value disables the cache.
const DISABLE_VARIABLE: &str = "GANTRYCD_LS_NO_CACHE";

/// How long a cache file can go unmodified before it is deleted, whichever workspace it belongs to.
const MAX_AGE: Duration = DAY.saturating_mul(30);

const DAY: Duration = Duration::from_hours(24);

static SOURCE_ID: OnceLock<&str> = OnceLock::new();

/// Sets the ID of the source code that this binary was built from. Call this before opening a
/// cache. The ID changes whenever any crate is edited, so making it a constant in this crate would
/// force Cargo to rebuild every layer.
pub fn set_source_id(id: &'static str) {
    SOURCE_ID.get_or_init(|| id);
}

/// Returns a digest that identifies this build. The version number isn't enough, because two builds
/// of one version can produce different results.
pub fn program_digest() -> Digest {
    Digest::new((
        SOURCE_ID.get(),
        std::env::consts::OS,
        std::env::consts::ARCH,
        &*LOWERED,
    ))
}

/// The cached results of one workspace.
pub struct Cache {
    directory: PathBuf,
    /// The paths of `large` and of `small`.
    paths: [PathBuf; 2],
    owner: Digest,
    large: Option<Pack>,
    small: Option<Pack>,
    new_entries: Mutex<NewEntries>,
    opened_at: SystemTime,
    /// Memoizes [`Self::content_digest`], because many stacks may read the same file.
    contents: DashMap<(PathBuf, FileStamp), Option<Digest>>,
}

enum NewEntries {
    None,
    Written(PackWriter),
    /// No more entries are accepted, because the cache has been saved or can't be written.
    Refused,
}

impl Cache {
    /// Opens a workspace's cache in the default location. Returns `None` if caching is disabled or
    /// unavailable.
    pub fn open_default(root: &Path) -> Option<Self> {
        if std::env::var_os(DISABLE_VARIABLE).is_some_and(|it| !it.is_empty()) {
            return None;
        }
        // Tests and benchmarks don't set a source ID, so they would mistake other builds' results
        // for their own.
        SOURCE_ID.get()?;
        let directory = etcetera::choose_base_strategy().ok()?.cache_dir();
        let directory = directory.join("gantrycd-ls/states");
        directory
            .is_absolute()
            .then(|| Self::open(&directory, root))
    }

    pub fn open(directory: &Path, root: &Path) -> Self {
        let owner = Digest::new((program_digest(), root));
        let large = directory.join(Digest::new(root).to_hex());
        let small = large.with_extension("recent");
        Self {
            directory: directory.to_owned(),
            owner,
            large: Pack::open(&large, owner),
            small: Pack::open(&small, owner),
            paths: [large, small],
            new_entries: Mutex::new(NewEntries::None),
            opened_at: SystemTime::now(),
            contents: DashMap::new(),
        }
    }

    /// Whether a stamp (a file's metadata) reliably identifies the file's contents. A recently
    /// modified file could change again without its stamp changing.
    pub fn trusts(&self, stamp: &FileStamp) -> bool {
        !stamp.is_too_new(self.opened_at)
    }

    /// Returns the digest of a file's contents, or of the names in a directory, as of when `stamp`
    /// was taken. Unlike the stamp, the digest is the same in a fresh checkout. Returns `None` if
    /// the contents may have changed since.
    pub fn content_digest(&self, path: &Path, stamp: FileStamp) -> Option<Digest> {
        let find = || {
            let digest = self
                .trusts(&stamp)
                .then(|| digest_content(path, stamp).ok())??;
            (FileStamp::from_file_or_directory(path) == Some(stamp)).then_some(digest)
        };
        *self
            .contents
            .entry((path.to_owned(), stamp))
            .or_insert_with(find)
    }

    pub fn get_bytes(&self, key: Digest) -> Option<Vec<u8>> {
        self.small
            .iter()
            .chain(&self.large)
            .find_map(|pack| pack.get(key))
    }

    /// Like [`Self::get_bytes`], but also returns a handle for rereading the bytes later in this
    /// run.
    pub fn get_stored(&self, key: Digest) -> Option<(Vec<u8>, StoredBytes)> {
        self.small
            .iter()
            .chain(&self.large)
            .find_map(|pack| pack.get(key).zip(pack.locate(key)))
    }

    pub fn get<T: DeserializeOwned>(&self, key: Digest) -> Option<T> {
        postcard::from_bytes(&self.get_bytes(key)?).ok()
    }

    /// Adds an entry for later runs. The current run can't read it back.
    pub fn insert_bytes(&self, key: Digest, bytes: &[u8]) {
        self.write(|writer| writer.add(key, bytes));
    }

    /// Adds an entry for later runs, and returns a handle for rereading it in this one.
    pub fn store(&self, key: Digest, bytes: Vec<u8>) -> StoredBytes {
        let stored = self.write(|writer| writer.add_readable(key, &bytes));
        stored.unwrap_or_else(|| bytes.into())
    }

    /// Calls `write` with the writer for new entries. After an error, the cache stops accepting
    /// entries.
    fn write<T>(&self, write: impl FnOnce(&mut PackWriter) -> io::Result<T>) -> Option<T> {
        let mut entries = self.new_entries.lock();
        let mut writer = match std::mem::replace(&mut *entries, NewEntries::Refused) {
            NewEntries::None => self.create_writer().ok()?,
            NewEntries::Written(writer) => writer,
            NewEntries::Refused => return None,
        };
        let result = write(&mut writer).ok()?;
        *entries = NewEntries::Written(writer);
        Some(result)
    }

    pub fn insert(&self, key: Digest, value: &impl Serialize) {
        if let Ok(bytes) = postcard::to_vec(value) {
            self.insert_bytes(key, &bytes);
        }
    }

    /// Returns the cached value, or computes it and caches it for later runs.
    pub fn get_or_insert<T>(&self, key: Digest, compute: impl FnOnce() -> T) -> T
    where
        T: Serialize + DeserializeOwned,
    {
        self.get(key).unwrap_or_else(|| {
            let value = compute();
            self.insert(key, &value);
            value
        })
    }

    /// Marks all entries as used, so that [`Self::save`] keeps them. This is needed when only some
    /// stacks are updated, because the other stacks' entries aren't read.
    pub fn keep_all(&self) {
        self.small
            .iter()
            .chain(&self.large)
            .for_each(Pack::mark_all_used);
    }

    /// Writes the new entries to disk, and drops unused ones if enough have accumulated. Existing
    /// entries remain readable through this `Cache`.
    pub fn save(&self) {
        let entries = std::mem::replace(&mut *self.new_entries.lock(), NewEntries::Refused);
        // Errors are ignored, since a missing cache only makes the next run slower.
        _ = match entries {
            NewEntries::Written(writer) => self.replace_pack(writer),
            NewEntries::None if self.is_mostly_unused() => self
                .create_writer()
                .and_then(|writer| self.replace_pack(writer)),
            NewEntries::None | NewEntries::Refused => Ok(()),
        };
    }

    fn is_mostly_unused(&self) -> bool {
        self.large.as_ref().is_some_and(Pack::is_mostly_unused)
    }

    /// Saves the entries in `writer` along with the old ones that are still in use. Only the small
    /// pack is rewritten, unless it would reach a quarter of the large pack's used size or the
    /// large pack is mostly unused.
    fn replace_pack(&self, mut writer: PackWriter) -> io::Result<()> {
        let [large_path, small_path] = &self.paths;
        if let Some(small) = &self.small {
            small.copy_used_entries(&mut writer)?;
        }
        if let Some(large) = &self.large {
            if writer.size() < large.sizes().0 / 4 && !self.is_mostly_unused() {
                return writer.finish(small_path);
            }
            large.copy_used_entries(&mut writer)?;
        }
        writer.finish(large_path)?;
        _ = fs::remove_file(small_path);
        self.remove_old_files()
    }

    fn remove_old_files(&self) -> io::Result<()> {
        for entry in fs::read_dir(&self.directory)? {
            let entry = entry?;
            let age = entry.metadata()?.modified()?.elapsed();
            let is_unfinished = entry.file_name().as_encoded_bytes().starts_with(b".");
            let limit = if is_unfinished { DAY } else { MAX_AGE };
            if age.is_ok_and(|age| age > limit) {
                fs::remove_file(entry.path())?;
            }
        }
        Ok(())
    }

    fn create_writer(&self) -> io::Result<PackWriter> {
        fs::create_dir_all(&self.directory)?;
        #[cfg(unix)]
        fs::set_permissions(
            &self.directory,
            std::os::unix::fs::PermissionsExt::from_mode(0o700),
        )?;
        PackWriter::create(&self.directory, self.owner)
    }
}

fn digest_content(path: &Path, stamp: FileStamp) -> io::Result<Digest> {
    if path.is_dir() {
        return files::read_directory(path).map(Digest::new);
    }
    // The analysis doesn't read files over the size limit, so their stamp is enough.
    if usize::try_from(stamp.length).is_ok_and(|length| Limit::FileSize.allows(length)) {
        files::read(path).map(Digest::new)
    } else {
        Ok(Digest::new(stamp))
    }
}
