//! Tracks the files and directories that weren't analyzed, so that missing content isn't mistaken
//! for empty content.
//!
//! For example, a `secrets.tf` encrypted by git-crypt may declare resources, so its stack must not
//! appear to be clean or deleted.

use std::path::Path;
use std::sync::Arc;

use gantrycd_inputs::project::{LikelyRole, UnreadContent, Workspace};

use crate::snapshot::Snapshot;
use crate::snapshot::diff::SnapshotDiff;

impl Snapshot {
    /// Lists the configuration files that are unreadable or encrypted.
    pub fn unread_files(&self) -> impl Iterator<Item = &Arc<Path>> {
        let unread = self
            .unread_paths
            .iter()
            .filter(|(_, it)| it.content == UnreadContent::Resources);
        unread
            .map(|(path, _)| path)
            .chain(&self.missing_content.encrypted_files)
    }

    /// Whether a file or directory that couldn't be read might declare a stack in `directory`.
    pub(crate) fn may_hide_stack(&self, directory: &Path) -> bool {
        self.has_unread_stack_file_above(directory)
            || self
                .unread_paths
                .keys()
                .any(|path| directory.starts_with(path))
            || self
                .unread_files()
                .any(|path| path.parent() == Some(directory))
    }

    /// Lists the directories that no stack uses and whose likely role is `role`, relative to the
    /// workspace root.
    pub fn list_unused(&self, role: LikelyRole) -> Vec<Box<str>> {
        let unused = self
            .unused_directories
            .iter()
            .filter(|it| it.role() == role);
        unused
            .map(|it| self.relative(&it.module.directory))
            .collect()
    }

    /// Refreshes the lists of unreadable and missing content. If the unreadable paths changed, adds
    /// both the old and the new ones to `diff`, since their findings may differ.
    pub(crate) fn update_unread_paths(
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
                self.unread_paths.contains_key(it) || workspace.find_unread_content(it).is_some()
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
