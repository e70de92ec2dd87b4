//! Cache entries for results that depend on the files which expressions read.
//!
//! With `yamldecode(file("teams.yaml"))`, a cached plan is valid only while `teams.yaml` keeps its
//! content.
//!
//! Only the evaluation shows which files it reads. So the entry at the key of the other inputs
//! lists them, and their contents lead to the next key. No entry is ever replaced: after an edit of
//! such a file, that next key gets a list of its own.

use std::path::PathBuf;

use gantrycd_base::cache::{Cache, Digest, DigestBuilder};
use gantrycd_base::files::ReadLog;
use gantrycd_inputs::project::StackInput;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

#[derive(Serialize, Deserialize)]
enum Entry<T> {
    Result(T),
    Files(Vec<PathBuf>),
}

/// The entries of one stack.
#[derive(Clone, Copy)]
pub(crate) struct FileEntries<'a> {
    pub(crate) cache: &'a Cache,
    pub(crate) stack: &'a StackInput,
}

pub(crate) enum Lookup<T> {
    /// The key covers the contents of the files.
    Found {
        result: T,
        key: Digest,
        files: ReadLog,
    },
    /// Holds the key for [`FileEntries::insert`].
    Missing(Digest),
    /// A file is too new to be trusted, or has an unsaved version.
    Uncacheable,
}

impl FileEntries<'_> {
    pub(crate) fn look_up<T: DeserializeOwned>(self, mut key: Digest) -> Lookup<T> {
        let mut files = ReadLog::default();
        loop {
            let paths = match self.cache.get(key) {
                None => return Lookup::Missing(key),
                Some(Entry::Result(result)) => return Lookup::Found { result, key, files },
                Some(Entry::Files(paths)) => paths,
            };
            // An earlier list is from other contents, so it can have files that are no longer read.
            files = ReadLog::default();
            paths.iter().for_each(|path| files.record(path));
            match self.add_contents(key, &files) {
                Some(next) => key = next,
                None => return Lookup::Uncacheable,
            }
        }
    }

    /// Stores a result that depends on all files that the stack has read so far. Returns its key.
    pub(crate) fn insert<T: Serialize>(self, key: Digest, result: &T) -> Option<Digest> {
        // Another query of the stack may read further files meanwhile.
        let files = ReadLog::default();
        files.extend(&self.stack.read_log);
        let last = self.add_contents(key, &files)?;
        if last != key {
            let paths = files.stamps().into_keys().map(|it| it.to_path_buf());
            self.cache.insert(key, &Entry::<()>::Files(paths.collect()));
        }
        self.cache.insert(last, &Entry::Result(result));
        Some(last)
    }

    /// Extends a key with the contents of some files. Without files, the key stays as it is.
    /// Returns `None` if a file cannot be cached.
    pub(crate) fn add_contents(self, key: Digest, files: &ReadLog) -> Option<Digest> {
        let stamps = files.stamps();
        if stamps.is_empty() {
            return Some(key);
        }
        let boundary = self.stack.file_boundary();
        let overlay = &self.stack.overlay;
        let mut builder = DigestBuilder::default();
        builder.add(key);
        for (path, stamp) in stamps {
            if overlay.affects(&path) {
                return None;
            }
            // The cache must not get the hash of a file that no function may read.
            let is_readable = boundary.contains(&path, overlay);
            let content = match stamp {
                Some(stamp) if is_readable => Some(self.cache.content_digest(&path, stamp)?),
                _ => None,
            };
            builder.add((&path, is_readable, content));
        }
        Some(builder.build())
    }
}
