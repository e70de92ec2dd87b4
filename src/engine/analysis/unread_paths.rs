//! Keeps the lists of the files and directories that could not be read.

use std::path::Path;
use std::sync::Arc;

use crate::inputs::project::Workspace;

use super::{Snapshot, SnapshotDiff};

impl Snapshot {
    /// The configuration files that are unreadable or encrypted.
    pub(crate) fn unread_files(&self) -> impl Iterator<Item = &Arc<Path>> {
        let unread = self.unread_paths.iter().filter(|(_, it)| !it.is_directory);
        unread
            .map(|(path, _)| path)
            .chain(&self.missing_content.encrypted_files)
    }

    /// Adds a path to the diff if its problem may have changed.
    pub(super) fn update_unread_paths(
        &mut self,
        workspace: &Workspace,
        has_new_listing: bool,
        diff: &mut SnapshotDiff,
    ) {
        let was_encrypted = !self.missing_content.encrypted_files.is_empty();
        let mut files = diff.files.iter();
        if has_new_listing || files.any(|it| was_encrypted || workspace.is_encrypted_file(it)) {
            self.missing_content = workspace.missing_content().into();
        }
        let mut files = diff.files.iter();
        let is_outdated = has_new_listing
            || files.any(|it| {
                self.unread_paths.contains_key(it) || workspace.is_unread_module_file(it)
            });
        if !is_outdated {
            return;
        }
        let unread = workspace.unread_paths();
        if unread != *self.unread_paths {
            let paths = unread.keys().chain(self.unread_paths.keys());
            diff.files.extend(paths.cloned());
            self.unread_paths = unread.into();
        }
    }
}
