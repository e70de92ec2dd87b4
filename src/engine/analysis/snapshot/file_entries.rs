//! Caches results that depend on files read during evaluation. For example, a plan that uses
//! `yamldecode(file("teams.yaml"))` is only valid while `teams.yaml` is unchanged.
//!
//! We only learn which files are read by evaluating the stack, so they can't be part of the initial
//! cache key. Instead, the entry under that key lists the files, and hashing their contents yields
//! the next key in a chain that ends at the result.
//!
//! Entries are never replaced. If one of the files is edited, the chain reaches a new key, which
//! gets its own list of files.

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

/// Reads and writes the file-dependent cache entries for one stack.
#[derive(Clone, Copy)]
pub(crate) struct FileEntries<'a> {
    pub(crate) cache: &'a Cache,
    pub(crate) stack: &'a StackInput,
}

pub(crate) enum Lookup<T> {
    /// The result was cached. `key` is the final key, which covers the contents of `files`.
    Found {
        result: T,
        key: Digest,
        files: ReadLog,
    },
    /// The result isn't cached. Holds the key to pass to [`FileEntries::insert`].
    Missing(Digest),
    /// A file was modified too recently for its timestamp to be trusted, or is shadowed by an
    /// in-memory version such as an unsaved edit.
    Uncacheable,
}

impl FileEntries<'_> {
    /// Follows the chain of entries from `key` until it reaches a result or a missing entry.
    pub(crate) fn look_up<T: DeserializeOwned>(self, mut key: Digest) -> Lookup<T> {
        let mut files = ReadLog::default();
        loop {
            let paths = match self.cache.get(key) {
                None => return Lookup::Missing(key),
                Some(Entry::Result(result)) => return Lookup::Found { result, key, files },
                Some(Entry::Files(paths)) => paths,
            };
            // Start over, because an earlier list was recorded for different contents and may name
            // files that are no longer read.
            files = ReadLog::default();
            paths.iter().for_each(|path| files.record(path));
            match self.add_contents(key, &files) {
                Some(next) => key = next,
                None => return Lookup::Uncacheable,
            }
        }
    }

    /// Stores a result that depends on every file the stack has read so far. Returns its final key,
    /// or `None` if it can't be cached.
    pub(crate) fn insert<T: Serialize>(self, key: Digest, result: &T) -> Option<Digest> {
        // Take a copy, because a concurrent query on the same stack may read more files.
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

    /// Derives the next key from `key` and the contents of `files`. Returns `key` itself if there
    /// are no files, and `None` if one of them can't be cached.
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
            // Don't let the cache store the hash of a file that Terraform functions aren't allowed
            // to read.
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
