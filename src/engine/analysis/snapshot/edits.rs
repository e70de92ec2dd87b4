//! Knows the user's edits in an editor, so that a finding can appear at its edit.
//!
//! If the user deletes `output "vpc_id"` and another stack reads it, the finding appears where the
//! block was.
//!
//! Each file is compared with its saved text and with its text in the base. The order of the key
//! presses never counts, so a new server shows the same.

use std::path::Path;
use std::sync::Arc;

use gantrycd_base::files::Overlay;
use gantrycd_claims::RowRef;
use gantrycd_inputs::config::{BlockHeader, ConfigFile};
use gantrycd_inputs::project::{NodeId, TrackedConfigFile, Workspace, is_same_arc};
use gantrycd_language::eval::Location;

use super::edited_texts::{EditedText, EditedTexts};
use crate::snapshot::Snapshot;

/// The edits in an editor. A command has none. Cheap to clone.
#[derive(Clone, Default)]
pub(crate) struct Edits {
    unsaved: EditedTexts,
    /// `None` without a base.
    since_base: Option<EditedTexts>,
}

impl Edits {
    /// Forgets the files that were saved. Their text is the same, but a finding at a deleted or
    /// typed block may move, so such a file counts as changed.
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

    /// Keeps the lines right in a copy of the snapshot that has another text of a file.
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
    /// Sets the texts of the base. A file with another base text than before counts as changed.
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
            // A stack whose variables keep their values would keep its findings too.
            let stacks = self.stacks_affected_by(&path);
            workspace.pending_changes.stacks.extend(stacks);
            workspace.pending_changes.files.insert(path);
        }
    }

    /// Records the new version of a file. The snapshot must still have the previous one.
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
            // A file without an entry has had the text of the base until now.
            let old = texts.0.get(path).map_or(previous, |it| it.old.as_ref());
            texts.insert(path, old.cloned(), new.cloned());
        }
    }

    /// Whether an editor knows the edits since its base.
    pub fn has_base(&self) -> bool {
        self.edits.since_base.is_some()
    }

    /// The line of a file in `directory` at which the user of an editor deleted a block. `header`
    /// has the keyword and the labels.
    pub fn deleted_block_location(&self, directory: &Path, header: &[&str]) -> Option<Location> {
        let files = self.edits.all().flat_map(|it| it.in_directory(directory));
        files
            .filter(|(path, _)| self.file(path).is_some())
            .find_map(|(path, edited)| Some(Location::new(path, edited.locate_deletion(header)?)))
    }

    /// The location for the harm of a row's change: its block, or the line at which the user
    /// deleted it, or the backend of its stack.
    pub fn change_location(&self, row: RowRef) -> Option<Location> {
        self.replacing_argument_location(row)
            .or_else(|| self.location(row))
            .or_else(|| self.deletion_location(row))
            .or_else(|| self.stack(row).backend_location())
    }

    /// The line at which the user deleted the block of a row, the call of its module, or the block
    /// that has kept its object.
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

    /// Whether a block has the body of a deleted one in its file, so that only its header is new.
    pub fn is_relabelled(
        &self,
        file: &ConfigFile,
        block: &BlockHeader,
        old_header: [&str; 2],
    ) -> bool {
        let body = file.source().slice(block.header.end..block.span.end);
        let mut versions = self.edits.all().filter_map(|it| it.0.get(&file.path));
        versions.any(|edited| edited.deleted_body(&old_header) == Some(body))
    }

    /// Whether the user of an editor has written the text or the argument at a location.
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

    /// The files that the user of an editor has edited: since the base, or else since they were
    /// saved.
    pub fn typed_files(&self) -> impl Iterator<Item = &Arc<ConfigFile>> {
        let edited = self
            .edits
            .since_base
            .as_ref()
            .unwrap_or(&self.edits.unsaved);
        edited.0.keys().filter_map(|path| self.file(path))
    }

    /// The first line of code that the user of an editor has edited in a file.
    pub fn first_typed_line(&self, path: &Arc<Path>) -> Option<Location> {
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

    /// Whether the user of an editor has deleted a block in a directory.
    pub fn has_deleted_blocks_in(&self, directory: &Path) -> bool {
        let mut files = self.edits.all().flat_map(|it| it.in_directory(directory));
        files.any(|(_, edited)| edited.has_deleted_blocks())
    }

    /// Whether the location of a finding can depend on the edits in an editor.
    pub fn has_deleted_blocks(&self) -> bool {
        let mut files = self.edits.all().flat_map(|it| it.0.values());
        files.any(|edited| edited.has_deleted_blocks())
    }

    /// The change since the base of an editor, or since the revision of a command.
    fn changed_texts(&self) -> Option<&EditedTexts> {
        let since_revision = self.revision.as_ref().map(|it| &it.edited_files);
        self.edits.since_base.as_ref().or(since_revision)
    }
}

fn has_old_text(edited: &EditedText, file: Option<&ConfigFile>) -> bool {
    edited.old.as_ref().map(|it| it.source().text()) == file.map(|it| it.source().text())
}

/// The edited text at a location. `None` unless the change since a revision has edited it.
pub fn locate_edit(snapshot: &Snapshot, location: &Location) -> Option<Location> {
    let edited = snapshot.changed_texts()?.0.get(&location.path)?;
    edited.locate_edit(location)
}

/// The start of the line at which the change since a revision has deleted a block from a file in
/// `directory`. `header` has the keyword and the labels.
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

/// The first line of each edit since a revision, in the wanted files.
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
