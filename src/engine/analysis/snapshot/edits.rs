//! Tracks what the user has changed in an editor, so that a finding can be shown at the edit that
//! caused it.
//!
//! For example, if the user deletes `output "vpc_id"` and another stack reads it, the finding
//! appears where the block was.
//!
//! Each file is compared with its saved contents and with the base revision. The order of
//! keystrokes plays no part, so restarting the language server gives the same result.

use std::path::Path;
use std::sync::Arc;

use gantrycd_base::files::Overlay;
use gantrycd_claims::RowRef;
use gantrycd_inputs::config::{BlockHeader, ConfigFile};
use gantrycd_inputs::project::{NodeId, TrackedConfigFile, Workspace, is_same_arc};
use gantrycd_language::eval::Location;

use super::edited_texts::{EditedText, EditedTexts};
use crate::snapshot::Snapshot;

/// The unsaved edits in an editor, and the edits since its base revision. Empty on the command
/// line. Cheap to clone.
#[derive(Clone, Default)]
pub(crate) struct Edits {
    pub(super) unsaved: EditedTexts,
    /// The edits since the base revision, or `None` if there is no base.
    since_base: Option<EditedTexts>,
}

impl Edits {
    /// Stops tracking files that no longer have unsaved edits. Saving doesn't change the text, but
    /// it can move a finding that was shown at a deleted or edited block, so such files are marked
    /// as changed.
    pub(crate) fn drop_saved_files(&mut self, workspace: &mut Workspace) {
        for (path, edited) in self.unsaved.0.clone() {
            if workspace.has_unsaved_edit(&path) {
                continue;
            }
            self.unsaved.0.remove(&path);
            if edited.has_deleted_blocks() || self.since_base.is_none() {
                workspace.pending_changes.files.insert(path);
            }
        }
    }

    /// Replaces the current version of a tracked file, so that line positions stay correct in a
    /// copy of the snapshot where the file has different contents.
    pub(crate) fn follow_file(&mut self, file: &Arc<ConfigFile>) {
        for texts in [&mut self.unsaved].into_iter().chain(&mut self.since_base) {
            if let Some(old) = texts.0.get(&file.path).map(|it| it.old.clone()) {
                texts.insert(&file.path, old, Some(file.clone()));
            }
        }
    }

    fn all(&self) -> impl Iterator<Item = &EditedTexts> {
        [&self.unsaved].into_iter().chain(&self.since_base)
    }
}

impl Snapshot {
    /// Sets the file contents of the base revision, and marks each file whose base version differs
    /// from before as changed.
    pub(crate) fn set_base(&mut self, workspace: &mut Workspace, base: Option<&Overlay>) {
        let mut previous = self.edits.since_base.take().unwrap_or_default();
        let mut changed = Vec::new();
        if let Some(base) = base {
            let mut texts = EditedTexts::default();
            for (path, old) in workspace.parse_versions(base) {
                match previous.0.remove(&path) {
                    Some(known) if has_old_text(&known, old.as_deref()) => {
                        texts.0.insert(path, known);
                    }
                    _ => {
                        texts.insert(&path, old, self.file(&path).cloned());
                        changed.push(path);
                    }
                }
            }
            self.edits.since_base = Some(texts);
        }
        for path in changed.into_iter().chain(previous.0.keys().cloned()) {
            // Mark the stacks explicitly. Otherwise a stack whose variables keep their values would
            // keep its old findings too.
            let stacks = self.stacks_affected_by(&path);
            workspace.pending_changes.stacks.extend(stacks);
            workspace.pending_changes.files.insert(path);
        }
    }

    /// Records a new version of a file. Must be called while the snapshot still contains the
    /// previous version.
    pub(crate) fn track_edit(&mut self, path: &Arc<Path>, file: Option<&TrackedConfigFile>) {
        let previous = self.files.get(path);
        let new = file.and_then(|it| it.file());
        match file {
            Some(file) if file.unsaved().is_some() => {
                (self.edits.unsaved).insert(path, file.on_disk.clone(), new.cloned());
            }
            _ => _ = self.edits.unsaved.0.remove(path),
        }
        if let Some(texts) = &mut self.edits.since_base
            && !is_same_arc(previous, new)
        {
            // A file that isn't tracked yet has matched the base revision until this edit.
            let old = texts.0.get(path).map_or(previous, |it| it.old.as_ref());
            texts.insert(path, old.cloned(), new.cloned());
        }
    }

    /// Whether edits are being tracked against an editor's base revision.
    pub fn has_base(&self) -> bool {
        self.edits.since_base.is_some()
    }

    /// Locates the line where a block was deleted in the editor from a file in `directory`.
    /// `header` is the block's keyword followed by its labels.
    pub fn deleted_block_location(&self, directory: &Path, header: &[&str]) -> Option<Location> {
        let files = self.edits.all().flat_map(|it| it.in_directory(directory));
        files
            .filter(|(path, _)| self.file(path).is_some())
            .find_map(|(path, edited)| Some(Location::new(path, edited.locate_deletion(header)?)))
    }

    /// Returns the location at which to report a resource instance's breaking change. In order of
    /// preference, that is the argument that forces replacement, the block, the line where the
    /// block was deleted, or the stack's backend.
    pub fn change_location(&self, row: RowRef) -> Option<Location> {
        self.replacing_argument_location(row)
            .or_else(|| self.location(row))
            .or_else(|| self.deletion_location(row))
            .or_else(|| self.stack(row).backend_location())
    }

    /// Locates the line where the user deleted a resource instance's block, its module call, or a
    /// `removed` or `moved` block that was keeping its object alive.
    pub fn deletion_location(&self, row: RowRef) -> Option<Location> {
        let tree = self.stack(row).tree.as_ref()?;
        let address = self.planned_address(row);
        let find = |node: NodeId, header: &[&str], from: [&str; 2]| {
            let directory = &tree.nodes()[node].module.directory;
            let from = from.join(".");
            let headers = [&["removed", &from][..], &["moved", &from], header];
            (headers.iter()).find_map(|header| self.deleted_block_location(directory, header))
        };
        let mut node = NodeId::ROOT;
        for (call, _) in address.module.steps() {
            match tree.child(node, call) {
                Some(child) => node = child,
                None => return find(node, &["module", call], ["module", call]),
            }
        }
        let resource_type = address.resource_type.as_str();
        let name = address.name.as_str();
        find(
            node,
            &["resource", resource_type, name],
            [resource_type, name],
        )
    }

    /// Whether `block` was merely renamed from `old_header`, meaning that its body is identical to
    /// that of the deleted block in the same file.
    pub fn is_relabeled(
        &self,
        file: &ConfigFile,
        block: &BlockHeader,
        old_header: [&str; 2],
    ) -> bool {
        let body = file.source().slice(block.header.end..block.span.end);
        let mut versions = self.edits.all().filter_map(|it| it.0.get(&file.path));
        versions.any(|edited| edited.deleted_body(&old_header) == Some(body))
    }

    /// Whether the text or argument at `location` was edited in the editor, either since the base
    /// revision or, without one, since the last save.
    pub fn is_typed(&self, location: &Location) -> bool {
        let edited = self
            .edits
            .since_base
            .as_ref()
            .unwrap_or(&self.edits.unsaved)
            .0
            .get(&location.path);
        edited.is_some_and(|it| it.locate_edit(location).is_some())
    }

    /// Returns the files that were edited in the editor, either since the base revision or, without
    /// one, since they were last saved.
    pub fn files_edited_in_editor(&self) -> impl Iterator<Item = &Arc<ConfigFile>> {
        let edited = self
            .edits
            .since_base
            .as_ref()
            .unwrap_or(&self.edits.unsaved);
        edited.0.keys().filter_map(|path| self.file(path))
    }

    /// Locates the first line of code in a file that was edited in the editor.
    pub fn first_edited_line(&self, path: &Arc<Path>) -> Option<Location> {
        let edited = self
            .edits
            .since_base
            .as_ref()
            .unwrap_or(&self.edits.unsaved);
        Some(Location::new(
            path,
            *edited.0.get(path)?.list_edits().first()?,
        ))
    }

    /// Whether a block was deleted in the editor from a file in `directory`.
    pub fn has_deleted_blocks_in(&self, directory: &Path) -> bool {
        let mut files = self.edits.all().flat_map(|it| it.in_directory(directory));
        files.any(|(_, edited)| edited.has_deleted_blocks())
    }

    /// Whether any block was deleted in the editor, in which case a finding's location may depend
    /// on the tracked edits.
    pub fn has_deleted_blocks(&self) -> bool {
        let mut files = self.edits.all().flat_map(|it| it.0.values());
        files.any(|edited| edited.has_deleted_blocks())
    }

    /// Returns the files that changed since the base revision, whether that comes from the editor
    /// or from the command line.
    pub(super) fn changed_texts(&self) -> Option<&EditedTexts> {
        let since_revision = self.revision.as_ref().map(|it| &it.edited_files);
        self.edits.since_base.as_ref().or(since_revision)
    }
}

fn has_old_text(edited: &EditedText, file: Option<&ConfigFile>) -> bool {
    edited.old.as_ref().map(|it| it.source().text()) == file.map(|it| it.source().text())
}

/// Returns the edited text at `location`, or `None` if it hasn't changed since the base revision.
pub fn locate_edit(snapshot: &Snapshot, location: &Location) -> Option<Location> {
    let edited = snapshot.changed_texts()?.0.get(&location.path)?;
    edited.locate_edit(location)
}

/// Locates the start of the line where a block was deleted from a file in `directory` since the
/// base revision. `header` is the block's keyword followed by its labels.
pub fn locate_deletion(
    snapshot: &Snapshot,
    directory: &Path,
    header: &[Box<str>],
) -> Option<Location> {
    let header: Vec<_> = header.iter().map(|word| &**word).collect();
    snapshot
        .changed_texts()?
        .in_directory(directory)
        .find_map(|(path, edited)| Some(Location::new(path, edited.locate_deletion(&header)?)))
}

/// Locates the edit that removed or rewrote some text of the base revision.
pub fn locate_former_text(snapshot: &Snapshot, old: &Location) -> Option<Location> {
    let edited = snapshot.changed_texts()?.0.get(&old.path)?;
    Some(Location::new(
        &old.path,
        edited.locate_former_text(old.span)?,
    ))
}

/// Lists the first line of each edit since the base revision, in the files that satisfy
/// `is_wanted`.
pub fn list_edits(snapshot: &Snapshot, is_wanted: impl Fn(&Path) -> bool) -> Vec<Location> {
    let files = snapshot.changed_texts().into_iter().flat_map(|it| &it.0);
    let edits = files
        .filter(|(path, _)| is_wanted(path))
        .flat_map(|(path, edited)| {
            edited
                .list_edits()
                .into_iter()
                .map(|span| Location::new(path, span))
        });
    edits.collect()
}
