//! Makes sure that all files changed by a quick fix or rename get saved together, by asking the
//! client to save them or by warning the user.
//!
//! Editors such as Neovim apply a multi-file edit to hidden buffers. If a fix moves a resource
//! between stacks and the user only saves the visible file, the findings disappear even though half
//! of the move isn't on disk, and an apply could destroy the object.
//!
//! LSP doesn't report that a client has applied an edit, so we remember the edits we offered and
//! recognize the text they produce.

use std::collections::{BTreeMap, VecDeque};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use gantrycd_base::files;
use gantrycd_base::text::{Source, join_briefly};
use gantrycd_checks::Edit;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tower_lsp::ls_types::notification::Notification;
use tower_lsp::ls_types::{MessageType, TextDocumentIdentifier, Uri};

use super::OpenFile;
use super::Server;
use crate::runtime::{clock, tasks};
use crate::session::notice::show_notice;

pub(crate) const METHOD: &str = "gantrycd/filesToSave";

/// How many offered edits are remembered. They pile up with clients that can't resolve code
/// actions, which receive the edits of every action at each cursor position.
const MAX_OFFERS: usize = 16;

/// How long to wait before warning, so that the editor can save the remaining files on its own, as
/// VS Code does after a fix.
const SAVE_PAUSE: Duration = Duration::from_secs(1);

/// Sent to clients with the capability `experimental: {gantrycd: {saveFiles: true}}`.
enum SaveFilesNotification {}

impl Notification for SaveFilesNotification {
    type Params = SaveFilesParams;
    const METHOD: &'static str = "gantrycd/saveFiles";
}

#[derive(Serialize, Deserialize)]
struct SaveFilesParams {
    uris: Vec<Uri>,
}

/// The files that the client should write before and after the one that the user is saving. Those
/// in `before` prevent an object from being destroyed, typically with a `removed` block.
#[derive(Default, Serialize)]
pub(crate) struct FilesToSave {
    before: Vec<TextDocumentIdentifier>,
    after: Vec<TextDocumentIdentifier>,
}

/// Tracks the fixes and renames that change files other than the one they were requested in.
#[derive(Default)]
pub(crate) struct UnsavedEdits {
    /// The edits sent to the client that it hasn't applied yet, newest first.
    offered: Mutex<VecDeque<MultiFileEdit>>,
    /// The edits that the client has applied, kept while their files still need saving.
    applied: Mutex<Vec<MultiFileEdit>>,
}

/// A fix or rename that changes at least one file other than the one it was requested in.
struct MultiFileEdit {
    /// The file in which the user requested the edit.
    origin: Arc<Path>,
    files: BTreeMap<Arc<Path>, EditedFile>,
    /// Whether the client has saved one of the files, or has asked which ones to save.
    is_save_started: bool,
    /// Whether a delayed warning about unsaved files is already scheduled.
    awaits_warning: bool,
}

struct EditedFile {
    /// The path relative to the workspace root, for use in messages.
    name: Box<str>,
    /// The text before the edit, which is empty for a new file.
    before: Source,
    after: Source,
    prevents_destruction: bool,
    /// Whether the document's text has matched `after` at some point.
    is_applied: bool,
    /// Whether the document has gone back to `before`, and the edit hasn't been redone since.
    is_undone: bool,
    /// Whether the client has saved the file since the edit. Saving any later changes is up to the
    /// user.
    was_saved: bool,
}

impl EditedFile {
    fn is_unsaved(&self, server: &Server, path: &Path) -> bool {
        let saved = files::read_text(path).unwrap_or_default();
        match server.session.documents.get(path) {
            Some(document) => !document.is_outdated && !document.source.is_saved_as(&saved),
            // A client may edit a file without opening it, so check whether the disk still has the
            // old text.
            None => self.before.is_saved_as(&saved),
        }
    }
}

impl MultiFileEdit {
    fn new(file: &OpenFile, edits: &[Edit]) -> Option<Self> {
        let mut by_file: BTreeMap<_, Vec<&Edit>> = BTreeMap::new();
        for edit in edits {
            by_file.entry(&edit.location.path).or_default().push(edit);
        }
        let files = by_file.into_iter().map(|(path, edits)| {
            let before = file.snapshot.source(path).cloned();
            let before = before.unwrap_or_else(|| Source::new(""));
            let prevents_destruction = edits.iter().any(|it| it.prevents_destruction());
            let after = Edit::apply_all(before.text().as_bytes(), edits)?;
            let edited = EditedFile {
                name: file.snapshot.relative(path),
                before,
                after: Source::new(str::from_utf8(&after).ok()?),
                prevents_destruction,
                is_applied: false,
                is_undone: false,
                was_saved: false,
            };
            Some((path.clone(), edited))
        });
        Some(Self {
            origin: file.path.as_path().into(),
            files: files.collect::<Option<_>>()?,
            is_save_started: false,
            awaits_warning: false,
        })
    }

    fn concerns(&self, path: &Path) -> bool {
        *self.origin == *path || self.files.contains_key(path)
    }

    fn is_undone(&self) -> bool {
        self.files.values().any(|file| file.is_undone)
    }

    /// Adds the edit's other unsaved files, which the client should save together with `path`.
    fn add_files_to_save(&self, server: &Server, path: &Path, to_save: &mut FilesToSave) {
        // Saving must not complete an edit that the user has undone.
        if self.is_undone() {
            return;
        }
        for (other, file) in &self.files {
            if **other == *path || file.was_saved {
                continue;
            }
            let uri = server.session.uri_of(other);
            let document = uri.map(|uri| TextDocumentIdentifier { uri });
            if file.prevents_destruction {
                to_save.before.extend(document);
            } else {
                to_save.after.extend(document);
            }
        }
    }
}

/// Remembers edits that are being sent to the client, so that we can tell when it applies them.
/// Edits confined to `file` are ignored.
pub(crate) fn note_offer(file: &OpenFile, edits: &[Edit]) {
    if edits.iter().all(|edit| *edit.location.path == *file.path) {
        return;
    }
    if let Some(edit) = MultiFileEdit::new(file, edits) {
        let mut offered = file.server.unsaved_edits.offered.lock();
        offered.push_front(edit);
        offered.truncate(MAX_OFFERS);
    }
}

/// Compares a document's new text with the tracked edits, to detect that one was applied, undone or
/// redone. Schedules a warning after a newly applied edit if the client can't save files on
/// request.
pub(crate) fn note_text(server: &Arc<Server>, path: &Path) {
    let Some(source) = server
        .session
        .documents
        .get(path)
        .map(|it| it.source.clone())
    else {
        return;
    };
    // Ignore trailing whitespace, because an empty Neovim buffer has one line, which remains below
    // the inserted text.
    let lines = source.text().trim_end().lines();
    let has_text = |other: &Source| other.text().trim_end().lines().eq(lines.clone());
    let mut offered = server.unsaved_edits.offered.lock();
    let mut applied = server.unsaved_edits.applied.lock();
    let is_result =
        |edit: &MultiFileEdit| edit.files.get(path).is_some_and(|it| has_text(&it.after));
    let position = offered.iter().position(is_result);
    if let Some(edit) = position.and_then(|it| offered.remove(it)) {
        // The other offers were computed for the previous text.
        offered.clear();
        applied.push(edit);
    }
    let saves_files = server.session.capabilities().saves_files;
    for edit in applied.iter_mut() {
        if let Some(file) = edit.files.get_mut(path) {
            file.is_undone |= file.is_applied && has_text(&file.before);
            file.is_undone &= !has_text(&file.after);
            let is_newly_applied = !file.is_applied && has_text(&file.after);
            file.is_applied |= is_newly_applied;
            // A slow client may report another file after the warning delay has passed, in which
            // case the delay starts again.
            if is_newly_applied && !saves_files && !edit.awaits_warning {
                edit.awaits_warning = true;
                tasks::spawn(warn_of_unsaved_files(server.clone(), edit.origin.clone()));
            }
        }
    }
}

/// Handles `gantrycd/filesToSave` by listing the files to save together with `path`. Files stay
/// listed until the client reports saving them, because a write can fail.
pub(crate) fn start_save(server: &Server, path: &Path) -> FilesToSave {
    let mut to_save = FilesToSave::default();
    let mut applied = server.unsaved_edits.applied.lock();
    for edit in applied.iter_mut().filter(|edit| edit.concerns(path)) {
        edit.is_save_started = true;
        edit.add_files_to_save(server, path, &mut to_save);
    }
    to_save
}

/// Records that `path` was saved. If it is part of an applied edit, asks a client that supports it
/// to save the remaining files, and later warns about any that are still unsaved.
pub(crate) fn note_save(server: &Arc<Server>, path: &Path) {
    let mut to_save = FilesToSave::default();
    let mut is_concerned = false;
    let mut applied = server.unsaved_edits.applied.lock();
    for edit in applied.iter_mut().filter(|edit| edit.concerns(path)) {
        is_concerned = true;
        if !edit.is_save_started && server.session.capabilities().saves_files {
            edit.add_files_to_save(server, path, &mut to_save);
        }
        edit.is_save_started = true;
        if let Some(file) = edit.files.get_mut(path) {
            file.was_saved = true;
        }
    }
    if !is_concerned {
        return;
    }
    let documents = to_save.before.into_iter().chain(to_save.after);
    let uris: Vec<_> = documents.map(|document| document.uri).collect();
    let server = server.clone();
    let path = Arc::from(path);
    // Use a separate task, because a handler must not wait for the client.
    tasks::spawn(async move {
        if !uris.is_empty() {
            let client = &server.session.client;
            let params = SaveFilesParams { uris };
            client
                .send_notification::<SaveFilesNotification>(params)
                .await;
        }
        warn_of_unsaved_files(server, path).await;
    });
}

/// Waits for [`SAVE_PAUSE`], and then warns about unsaved files in the edits that involve `seen`.
/// That file itself is left out, because the user is looking at it.
async fn warn_of_unsaved_files(server: Arc<Server>, seen: Arc<Path>) {
    clock::sleep(SAVE_PAUSE).await;
    let names = list_unsaved_files(&server, &seen);
    let (verb, them) = match names.len() {
        0 => return,
        1 => ("was", "it"),
        _ => ("were", "them"),
    };
    let message = format!(
        "gantrycd: {} {verb} also changed but not saved. Save {them} before you apply.",
        join_briefly(names.len(), names.values())
    );
    show_notice(&server.session.client, MessageType::WARNING, &message).await;
}

/// Returns the other unsaved files in the edits that involve `seen`, with their display names. Also
/// stops tracking those edits that need no further reminders.
fn list_unsaved_files(server: &Server, seen: &Path) -> BTreeMap<Arc<Path>, Box<str>> {
    let mut names = BTreeMap::new();
    server.unsaved_edits.applied.lock().retain_mut(|edit| {
        if !edit.concerns(seen) {
            return true;
        }
        edit.awaits_warning = false;
        let awaits_save = !edit.is_save_started && !edit.is_undone();
        let mut is_pending = false;
        for (path, file) in &edit.files {
            if file.is_unsaved(server, path) {
                // The user may have discarded the changes to a file that isn't open, so stop
                // reminding them after the first save.
                is_pending |= awaits_save || server.session.documents.contains_key(path);
                names.insert(path.clone(), file.name.clone());
            }
        }
        is_pending
    });
    names.remove(seen);
    names
}
