//! Keeps in-memory copies of the files that a stack read when its results were cached.
//!
//! A stack that is loaded from the cache isn't planned until a query needs it, and by then the
//! files on disk may have changed. To stay consistent with the cached results, `file("names.json")`
//! must still return the text they were computed from.

use std::cell::LazyCell;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use dashmap::DashMap;
use gantrycd_base::cache::{Cache, Digest};
use gantrycd_base::files::{self, FileStamp, FileVersion, ReadLog, normalize};
use gantrycd_base::limits::Limit;
use gantrycd_base::text::Source;
use gantrycd_inputs::project::StackInput;
use gantrycd_plan::PinnedFiles;

/// Loads the files that cached stacks depend on. Many stacks may read the same file, so identical
/// contents are only stored once.
pub(crate) struct FilePinner<'a> {
    cache: &'a Cache,
    contents: DashMap<Digest, Arc<[u8]>>,
    sources: DashMap<Arc<[u8]>, Source>,
}

impl<'a> FilePinner<'a> {
    pub(crate) fn new(cache: &'a Cache) -> Self {
        Self {
            cache,
            contents: DashMap::new(),
            sources: DashMap::new(),
        }
    }

    /// Copies the files that a stack has read into memory. Returns `None` if a file or directory
    /// can't be read or has already changed.
    pub(crate) fn pin(
        &self,
        stack: &StackInput,
        files: &ReadLog,
        data_paths: &[PathBuf],
    ) -> Option<PinnedFiles> {
        let mut pinned = PinnedFiles::default();
        let mut contents = BTreeMap::new();
        let boundary = LazyCell::new(|| stack.file_boundary());
        for (path, stamp) in files.stamps() {
            let version = match stamp {
                _ if !boundary.contains(&path, &stack.overlay) => continue,
                Some(stamp) if path.is_dir() => self.read_directory(&path, stamp)?,
                Some(stamp) => FileVersion::Content(self.read_content(&path, stamp)?),
                None => FileVersion::Missing,
            };
            contents.insert(normalize(&path), version);
        }
        for path in data_paths {
            let of_unit = stack
                .unit
                .as_ref()
                .and_then(|it| it.data_files.get(&**path));
            let source = match (of_unit, contents.get(path)) {
                (Some(source), _) => source.clone(),
                (None, Some(FileVersion::Content(bytes))) => self.decode(bytes)?,
                (None, _) => return None,
            };
            pinned.data_files.insert(path.as_path().into(), source);
        }
        if !contents.is_empty() {
            pinned.overlay = Some(stack.overlay.with_versions(contents));
        }
        Some(pinned)
    }

    /// Lists a directory's entries. Returns `None` if it has changed, or if it contains a broken
    /// symbolic link, in which case `fileset` has no result.
    fn read_directory(&self, path: &Path, stamp: FileStamp) -> Option<FileVersion> {
        let entries = files::read_directory(path).ok()?;
        let is_same = Digest::new(&entries) == self.cache.content_digest(path, stamp)?;
        (is_same && entries.iter().all(|(name, _)| path.join(name).exists()))
            .then(|| FileVersion::Directory(entries.into()))
    }

    /// Returns the contents that match the file's cached digest, or `None` if the file has changed,
    /// is too large or can't be read.
    fn read_content(&self, path: &Path, stamp: FileStamp) -> Option<Arc<[u8]>> {
        let digest = self.cache.content_digest(path, stamp)?;
        if let Some(known) = self.contents.get(&digest) {
            return Some(known.clone());
        }
        if !Limit::FileSize.allows(usize::try_from(stamp.length).ok()?) {
            return None;
        }
        let bytes = files::read(path)
            .ok()
            .filter(|it| Digest::new(it) == digest)?;
        Some(self.contents.entry(digest).or_insert(bytes.into()).clone())
    }

    fn decode(&self, bytes: &Arc<[u8]>) -> Option<Source> {
        let text = str::from_utf8(bytes).ok()?;
        let source = self
            .sources
            .entry(bytes.clone())
            .or_insert_with(|| Source::new(text));
        Some(source.clone())
    }
}
