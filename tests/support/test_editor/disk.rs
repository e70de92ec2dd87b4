//! Detects file changes on disk and reports them to the language server, as an editor's file
//! watcher would.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use serde_json::json;

use super::{TestEditor, uri};

/// Files up to this size are also compared by content, because two quick writes can have the same
/// modification time.
const MAX_COMPARED_BYTES: u64 = 1 << 20;

/// The values of LSP's `FileChangeType`.
const CREATED: u32 = 1;
const CHANGED: u32 = 2;
const DELETED: u32 = 3;

/// How the server learns of a change on disk.
#[derive(Clone, Copy, PartialEq, Debug)]
pub enum FileEvents {
    /// Each time it waits for the server to become idle, the editor first reports all changes under
    /// its root, except in `.git`.
    Automatic,
    /// The test reports changes itself, with [`TestEditor::report_files`].
    Manual,
    /// The server uses its own file watcher, so the test needs [`TestEditor::wait_until`].
    RealWatcher,
}

impl FileEvents {
    /// The modes for a test that must pass whether the client or the server watches files.
    pub const BOTH_WATCHERS: [Self; 2] = [Self::Manual, Self::RealWatcher];
}

/// The stamp of every file and directory under the root.
#[derive(Default)]
pub(super) struct DiskScan(BTreeMap<PathBuf, Stamp>);

/// What is compared to detect that a file has changed. A directory has neither field.
#[derive(PartialEq)]
struct Stamp {
    modified: Option<SystemTime>,
    checksum: Option<u32>,
}

impl DiskScan {
    pub(super) fn new(root: &Path) -> Self {
        let entries = ignore::WalkBuilder::new(root)
            .standard_filters(false)
            .filter_entry(|entry| entry.file_name() != ".git")
            .build();
        let mut stamps = BTreeMap::new();
        for entry in entries.flatten() {
            let mut modified = None;
            let mut checksum = None;
            if let Ok(metadata) = entry.metadata()
                && !metadata.is_dir()
            {
                modified = metadata.modified().ok();
                if metadata.is_file() && metadata.len() <= MAX_COMPARED_BYTES {
                    checksum = fs::read(entry.path()).ok().map(|it| crc32fast::hash(&it));
                }
            }
            stamps.insert(entry.into_path(), Stamp { modified, checksum });
        }
        Self(stamps)
    }

    /// Returns each path that differs from the `earlier` scan, with its `FileChangeType`.
    fn list_changes_since(&self, earlier: Self) -> Vec<(PathBuf, u32)> {
        let Self(mut earlier) = earlier;
        let mut changes = Vec::new();
        for (path, stamp) in &self.0 {
            match earlier.remove(path) {
                None => changes.push((path.clone(), CREATED)),
                Some(old) if old != *stamp => changes.push((path.clone(), CHANGED)),
                Some(_unchanged) => {}
            }
        }
        changes.extend(earlier.into_keys().map(|path| (path, DELETED)));
        changes
    }
}

impl TestEditor {
    /// Tells the server that these files or directories were changed or deleted. With
    /// [`FileEvents::RealWatcher`], nothing is sent.
    pub fn report_files(&mut self, files: &[&str]) {
        let mut changes = Vec::new();
        for file in files {
            let path = self.root.join(file);
            let kind = if path.exists() { CHANGED } else { DELETED };
            changes.push((path, kind));
        }
        self.report(&changes);
    }

    /// With [`FileEvents::Automatic`], reports everything that has changed since the last call.
    pub(super) fn report_disk_changes(&mut self) {
        if self.options.file_events == FileEvents::Automatic {
            let earlier = std::mem::replace(&mut self.disk, DiskScan::new(&self.root));
            self.report(&self.disk.list_changes_since(earlier));
        }
    }

    /// Sends `workspace/didChangeWatchedFiles`, unless the server watches the files itself.
    fn report(&mut self, changes: &[(PathBuf, u32)]) {
        // Remember the new contents of open files, since diagnostics may now refer to them.
        for (file, document) in &mut self.documents {
            let document_path = self.root.join(file);
            if document_path.is_file()
                && changes
                    .iter()
                    .any(|(path, _)| document_path.starts_with(path))
            {
                let saved = fs::read(document_path).unwrap_or_default();
                document
                    .saved_texts
                    .push(String::from_utf8_lossy(&saved).into_owned());
            }
        }
        if !changes.is_empty() && self.options.file_events != FileEvents::RealWatcher {
            let events: Vec<_> = changes
                .iter()
                .map(|(path, kind)| json!({ "uri": uri(path), "type": kind }))
                .collect();
            self.notify(
                "workspace/didChangeWatchedFiles",
                json!({ "changes": events }),
            );
        }
    }
}
