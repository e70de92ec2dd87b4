//! Keeps results between two runs, in the user's cache directory.
//!
//! The key of an entry is the [`Digest`] of everything that its result depends on. So an entry is
//! never outdated, only unused. A damaged or unwritable cache counts as missing.
//!
//! A workspace has two files. The small one takes the entries of the last edits and fetches, so that
//! most runs do not write the large one.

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

/// If this environment variable is set and not empty, there is no cache.
const DISABLE_VARIABLE: &str = "GANTRYCD_LS_NO_CACHE";

/// The files of other workspaces are deleted if they were not written for this long.
const MAX_AGE: Duration = DAY.saturating_mul(30);

const DAY: Duration = Duration::from_secs(24 * 60 * 60);

static SOURCE_ID: OnceLock<&str> = OnceLock::new();

/// Names the source of this build, before any cache is opened. The id changes with each edit of any
/// layer, so a constant here would make cargo compile all layers again.
pub fn set_source_id(id: &'static str) {
    SOURCE_ID.get_or_init(|| id);
}

/// Stands for this build. Two builds with the same version can give different results.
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
    /// The results of [`Self::content_digest`], because many stacks can read one file.
    contents: DashMap<(PathBuf, FileStamp), Option<Digest>>,
}

enum NewEntries {
    None,
    Written(PackWriter),
    /// The cache was saved, or cannot be written.
    Refused,
}

impl Cache {
    /// Opens the cache of a workspace. `None` if caching is off or impossible.
    pub fn open_default(root: &Path) -> Option<Self> {
        if std::env::var_os(DISABLE_VARIABLE).is_some_and(|it| !it.is_empty()) {
            return None;
        }
        // A test or a benchmark has no id, so it would take the results of other builds for its own.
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

    /// Whether a stamp can stand for the content of its file. A new file could change again without
    /// a new stamp.
    pub fn trusts(&self, stamp: &FileStamp) -> bool {
        !stamp.is_too_new(self.opened_at)
    }

    /// The digest of a file, or of the names in a directory, as they were when the stamp was taken. It is
    /// the same in a new checkout. `None` if they may have changed since.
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

    /// Like [`Self::get_bytes`], with the location from which this run can read the bytes again.
    pub fn get_stored(&self, key: Digest) -> Option<(Vec<u8>, StoredBytes)> {
        self.small
            .iter()
            .chain(&self.large)
            .find_map(|pack| pack.get(key).zip(pack.locate(key)))
    }

    pub fn get<T: DeserializeOwned>(&self, key: Digest) -> Option<T> {
        postcard::from_bytes(&self.get_bytes(key)?).ok()
    }

    /// Adds an entry for later runs. This run cannot read it.
    pub fn insert_bytes(&self, key: Digest, bytes: &[u8]) {
        self.write(|writer| writer.add(key, bytes));
    }

    /// Adds an entry for later runs, and keeps it for this one.
    pub fn store(&self, key: Digest, bytes: Vec<u8>) -> StoredBytes {
        let stored = self.write(|writer| writer.add_readable(key, &bytes));
        stored.unwrap_or_else(|| bytes.into())
    }

    /// Calls `write` with the writer for new entries. After an error, the cache takes no further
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
        if let Ok(bytes) = postcard::to_allocvec(value) {
            self.insert_bytes(key, &bytes);
        }
    }

    /// The cached value, or else the computed one.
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

    /// Lets [`Self::save`] drop nothing. An update of some stacks does not read the entries of the others.
    pub fn keep_all(&self) {
        self.small
            .iter()
            .chain(&self.large)
            .for_each(Pack::mark_all_used);
    }

    /// Stores the new entries, and drops unused ones if they are many. Old entries stay readable.
    pub fn save(&self) {
        let entries = std::mem::replace(&mut *self.new_entries.lock(), NewEntries::Refused);
        // Without a cache the next start is slower, but correct.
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
    // The analysis reads no larger file.
    if usize::try_from(stamp.length).is_ok_and(|length| Limit::FileSize.allows(length)) {
        files::read(path).map(Digest::new)
    } else {
        Ok(Digest::new(stamp))
    }
}
