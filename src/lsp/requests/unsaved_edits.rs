//! Has the client save the files that a fix or a rename has changed out of sight, or warns of them.
//!
//! Editors such as Neovim apply an edit to hidden buffers. The findings then disappear, although one
//! half of a move is not on disk. The protocol does not say that a client has applied an edit, so the
//! server recognises the resulting text.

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

/// A client that cannot resolve actions gets the edits of all actions at each cursor position.
const MAX_OFFERS: usize = 16;

/// The time in which an editor saves further files by itself, as VS Code does after a fix.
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

/// The files that the client writes before and after the one that the user saves.
#[derive(Default, Serialize)]
pub(crate) struct FilesToSave {
    before: Vec<TextDocumentIdentifier>,
    after: Vec<TextDocumentIdentifier>,
}

/// The edits that reach beyond the file in which the user has asked for them.
#[derive(Default)]
pub(crate) struct UnsavedEdits {
    /// The newest comes first.
    offered: Mutex<VecDeque<SpreadEdit>>,
    /// Each stays until all of its files are saved.
    applied: Mutex<Vec<SpreadEdit>>,
}

struct SpreadEdit {
    /// The file that the user sees.
    origin: Arc<Path>,
    files: BTreeMap<Arc<Path>, EditedFile>,
    /// Whether the client has saved one of the files, or has asked which ones to save.
    is_save_started: bool,
    /// Whether the pause before its warning has started, and not yet ended.
    awaits_warning: bool,
}

struct EditedFile {
    /// The path from the root of the workspace.
    name: Box<str>,
    /// Empty for a new file.
    before: Source,
    after: Source,
    prevents_destruction: bool,
    /// Whether its document has had the text `after`.
    is_applied: bool,
    /// Whether its document has returned to the text `before`, with no redo since.
    is_undone: bool,
    /// Whether the client has saved it since the edit. Later changes are the user's to save.
    was_saved: bool,
}

impl EditedFile {
    fn is_unsaved(&self, server: &Server, path: &Path) -> bool {
        let saved = files::read_text(path).unwrap_or_default();
        match server.session.documents.get(path) {
            Some(document) => !document.is_outdated && !document.source.is_saved_as(&saved),
            // A client need not open each file that it edits.
            None => self.before.is_saved_as(&saved),
        }
    }
}

impl SpreadEdit {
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

    /// Adds the files that the client must save together with `path`.
    fn add_files_to_save(&self, server: &Server, path: &Path, to_save: &mut FilesToSave) {
        // A save must not complete what the user took back.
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

/// Remembers edits that the client may apply.
pub(crate) fn note_offer(file: &OpenFile, edits: &[Edit]) {
    if edits.iter().all(|edit| *edit.location.path == *file.path) {
        return;
    }
    if let Some(edit) = SpreadEdit::new(file, edits) {
        let mut offered = file.server.unsaved_edits.offered.lock();
        offered.push_front(edit);
        offered.truncate(MAX_OFFERS);
    }
}

/// Compares the new text of a document with the results of the known edits.
pub(crate) fn note_text(server: &Arc<Server>, path: &Path) {
    let Some(source) = server
        .session
        .documents
        .get(path)
        .map(|it| it.source.clone())
    else {
        return;
    };
    // In Neovim, an empty file has one line, which stays below the inserted text.
    let lines = source.text().trim_end().lines();
    let has_text = |other: &Source| other.text().trim_end().lines().eq(lines.clone());
    let mut offered = server.unsaved_edits.offered.lock();
    let mut applied = server.unsaved_edits.applied.lock();
    let is_result = |edit: &SpreadEdit| edit.files.get(path).is_some_and(|it| has_text(&it.after));
    let position = offered.iter().position(is_result);
    if let Some(edit) = position.and_then(|it| offered.remove(it)) {
        // The others were made for the older text.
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
            // A slow client can report a further file after the pause, which then starts again.
            if is_newly_applied && !saves_files && !edit.awaits_warning {
                edit.awaits_warning = true;
                tasks::spawn(warn_of_unsaved_files(server.clone(), edit.origin.clone()));
            }
        }
    }
}

/// Lists the files to save with `path`. A further call lists them again, because a write can fail.
pub(crate) fn start_save(server: &Server, path: &Path) -> FilesToSave {
    let mut to_save = FilesToSave::default();
    let mut applied = server.unsaved_edits.applied.lock();
    for edit in applied.iter_mut().filter(|edit| edit.concerns(path)) {
        edit.is_save_started = true;
        edit.add_files_to_save(server, path, &mut to_save);
    }
    to_save
}

/// Handles the save of one file of an edit. The other files must follow, so it asks the client to
/// save them, and warns of those that stay unsaved.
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
    // a handler must not wait for the client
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

/// Names the unsaved files of the edits that concern `seen`, except that file.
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
                // The user may have discarded a file that is not open, so one save reminds of it.
                is_pending |= awaits_save || server.session.documents.contains_key(path);
                names.insert(path.clone(), file.name.clone());
            }
        }
        is_pending
    });
    names.remove(seen);
    names
}
