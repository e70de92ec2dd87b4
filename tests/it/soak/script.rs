//! Generates and runs the steps of a soak test: a long random editing session, after which the
//! language server must agree with a freshly started one. The steps depend only on the seed.
//!
//! `Script::step` picks each step. Those that edit documents are in `edits`, and those that change
//! files on disk are in `changes`. The session uses two generated workspaces, `one` and `two`.

use std::collections::BTreeSet;
use std::fs;
use std::time::Duration;

use gantrycd_support::git;
use gantrycd_support::test_editor::{EditorBuilder, FileEvents, Hold, TestEditor};
use gantrycd_support::tools::wait_until_cacheable;
use serde_json::{Value, json};

use crate::soak::cached_check::check;
use crate::soak::disk::{Disk, FOLDERS};
use crate::soak::generate::Random;

/// The maximum number of open documents.
const MAX_OPEN: usize = 6;

/// The longest pause between steps. It exceeds both the server's delay before an analysis and its
/// interval for polling Git, so that some pauses trigger them.
const MAX_PAUSE_MILLISECONDS: usize = 1500;

// LSP error codes, and the `MessageType` of an error.
const CANCELLED: i64 = -32800;
const CONTENT_MODIFIED: i64 = -32801;
const ERROR_MESSAGE: i64 = 1;

/// A simulated editing session with one language server.
pub struct Script {
    pub(super) random: Random,
    pub(super) disk: Disk,
    /// The workspace folders that are currently open.
    folders: BTreeSet<&'static str>,
    /// Whether the server watches files itself, or the client reports changes to it.
    pub file_events: FileEvents,
    /// Whether the server's background job, which compares stacks, is paused.
    is_job_held: bool,
    /// The IDs of the canceled requests.
    cancelled: BTreeSet<i64>,
    /// The version of the document opened last. Versions are never reused, so that diagnostics for
    /// an earlier document can be recognized.
    version: i64,
    pub editor: TestEditor,
}

impl Script {
    /// Generates the workspaces and starts the server. With `has_base`, the server has a Git
    /// revision to compare edits with. The seed also decides who watches files, and whether the
    /// client pulls diagnostics.
    pub fn begin(seed: u64, has_base: bool) -> Self {
        let disk = Disk::new(seed);
        let folders = BTreeSet::from(["one", "two"]);
        if has_base {
            // Only `one` gets a base revision, so that the session covers both cases.
            git::run(&disk.path("one"), "init --initial-branch=main");
            git::commit_all(&disk.path("one"));
        }
        fill_cache(&disk);
        let file_events = if seed.is_multiple_of(2) {
            FileEvents::RealWatcher
        } else {
            FileEvents::Manual
        };
        let mut builder = build_editor(&disk, &folders, "cache").file_events(file_events);
        if seed.is_multiple_of(3) {
            // Drop the `publishDiagnostics` capability, because the server prefers pushing if a
            // client supports both.
            let capabilities = json!({ "workspace": { "workspaceFolders": true } });
            builder = builder.capabilities(capabilities).pull_diagnostics();
        }
        Self {
            random: Random::new(seed),
            editor: start_without_waiting(builder),
            disk,
            folders,
            file_events,
            is_job_held: false,
            cancelled: BTreeSet::new(),
            version: 0,
        }
    }

    /// Starts a new server for the same files, folders and documents.
    pub fn fresh(&self) -> TestEditor {
        // Don't reuse the cache of an earlier server.
        let cache = "empty-cache";
        _ = fs::remove_dir_all(self.disk.cache(cache));
        let builder = build_editor(&self.disk, &self.folders, cache);
        let mut fresh = start_without_waiting(builder.file_events(FileEvents::Manual));
        for (file, version, text) in self.editor.documents() {
            if self.disk.path(file).exists() {
                fresh.open_version(file, version, text);
            } else {
                // The server ignores a document that has no file until it is edited.
                fresh.open_version(file, version - 1, "");
                fresh.replace_bytes(file, 0..0, text);
            }
        }
        fresh
    }

    /// Runs a step, and returns its description.
    pub fn step(&mut self) -> String {
        // The size of each range is that step's probability in percent.
        let description = match self.random.below(100) {
            0..=24 => self.type_characters(),
            25..=36 => self.insert_snippet(),
            37..=41 => self.paste_block(),
            42..=46 => self.delete_range(),
            47..=49 => self.revert_document(),
            50..=57 => self.open_document(),
            58..=61 => self.close_document(),
            62..=66 => self.save_document(),
            67..=73 => self.overwrite_state(),
            74..=77 => self.change_file(),
            78..=79 => self.change_directory(),
            80..=83 => self.restore_directory(),
            84..=85 => self.change_settings(),
            86..=87 => self.toggle_folder(),
            88 => self.report_unchanged_file(),
            _ => self.send_random_request(),
        };
        if self.random.below(4) == 0 {
            self.pause();
        } else {
            // An editor also answers the server while the user types.
            while self.editor.read_message(Duration::ZERO) {}
        }
        description.unwrap_or_else(|| "nothing to do".into())
    }

    /// Ends a burst of steps by letting time pass. Every other pause holds back the server's
    /// background job, so that it overlaps with the next burst.
    fn pause(&mut self) {
        let milliseconds = self.random.below(MAX_PAUSE_MILLISECONDS);
        self.editor
            .advance(Duration::from_millis(milliseconds as u64));
        if self.is_job_held {
            self.release_job();
        } else {
            self.editor.hold(Hold::Job);
            self.is_job_held = true;
        }
    }

    /// Lets the server's background job continue, if it is paused.
    pub fn release_job(&mut self) {
        if std::mem::take(&mut self.is_job_held) {
            self.editor.release_in_background(Hold::Job);
        }
    }

    /// Asserts that every request was answered, and that the server reported no errors.
    pub fn check_messages(&mut self) {
        for (id, answer) in self.editor.take_answers() {
            let is_cancelled = self.cancelled.remove(&id);
            if let Err(error) = answer {
                let code = &error["code"];
                assert!(
                    code == CONTENT_MODIFIED || is_cancelled && code == CANCELLED,
                    "request {id}: {error}"
                );
            }
        }
        // These are the remaining messages from the server, such as its log.
        for message in self.editor.take_all() {
            assert_ne!(message["params"]["type"], ERROR_MESSAGE, "{message}");
        }
    }

    /// Restores all damaged state files. Otherwise, the long-running server would know more than a
    /// new one, because it read them before they were damaged.
    pub fn repair_states(&mut self) {
        for file in self.disk.files(".tfstate") {
            let state = serde_json::from_str::<Value>(&self.disk.text(&file));
            if state.is_ok_and(|it| it["version"] == 4) {
                continue;
            }
            // A renamed file has no original, so any valid state will do.
            let mut states = self.disk.original.iter().filter(|(path, _)| is_state(path));
            let original = self.disk.original.get(&file);
            let state = original.or_else(|| states.next().map(|(_, content)| content));
            self.disk.replace(&file, state.expect("there are states"));
            self.editor.report_files(&[&file]);
        }
    }

    /// Makes an unsaved edit in each document that differs from its file, because a new server
    /// can't tell a document that is merely stale from one that was edited.
    pub fn edit_differing_documents(&mut self) {
        let documents = self.editor.documents();
        let differing = documents.filter(|(file, _, text)| {
            fs::read(self.disk.path(file)).ok().as_deref() != Some(text.as_bytes())
        });
        for (file, version) in Vec::from_iter(differing.map(|it| (it.0.to_owned(), it.1))) {
            let end = self.editor.text(&file).len();
            self.editor
                .replace_bytes(&file, end..end, &format!("\n# {version}\n"));
        }
    }

    /// Picks a random open document, opening one first if necessary.
    pub(super) fn pick_document(&mut self) -> Option<String> {
        if self.editor.documents().next().is_none() {
            self.open_document();
        }
        let all: Vec<_> = self.editor.documents().map(|it| it.0.to_owned()).collect();
        self.pick(&all)
    }

    /// Picks a random item, or returns `None` if there are none.
    pub(super) fn pick(&mut self, all: &[String]) -> Option<String> {
        match all.len() {
            0 => None,
            count => Some(all[self.random.below(count)].clone()),
        }
    }

    /// Picks a random character boundary in `text`.
    pub(super) fn random_offset(&mut self, text: &str) -> usize {
        let mut at = self.random.below(text.len() + 1);
        while !text.is_char_boundary(at) {
            at -= 1;
        }
        at
    }

    /// Picks the offset of a random line, often the first one inside `tags` or a `terraform` block.
    pub(super) fn random_line_start(&mut self, text: &str) -> usize {
        // Returns the start of each line whose preceding line contains one of these strings.
        let lines_after = |wanted: &[&str]| -> Vec<usize> {
            let ends = text.match_indices('\n').map(|(at, _)| at);
            let lines = ends.filter(|at| {
                let line = text[..*at].rsplit('\n').next().unwrap_or_default();
                wanted.iter().any(|it| line.contains(it))
            });
            lines.map(|it| it + 1).collect()
        };
        let mut lines = lines_after(&["tags ", "default_tags", "terraform {"]);
        if lines.is_empty() || self.random.below(2) == 0 {
            lines = lines_after(&[""]);
        }
        match lines.len() {
            0 => 0,
            count => lines[self.random.below(count)],
        }
    }

    fn open_document(&mut self) -> Option<String> {
        let open: Vec<_> = self.editor.documents().map(|it| it.0.to_owned()).collect();
        if open.len() >= MAX_OPEN {
            return self.close_document();
        }
        let mut files = self.disk.files(".tf");
        files.extend(self.disk.files("gantrycd.hcl"));
        files.retain(|it| !open.contains(it));
        let file = self.pick(&files)?;
        let text = self.disk.text(&file);
        // Leave room for the versions that this document's edits will use.
        self.version += 1000;
        self.editor.open_version(&file, self.version, &text);
        Some(format!("opened {file}"))
    }

    fn close_document(&mut self) -> Option<String> {
        let file = self.pick_document()?;
        self.editor.close(&file);
        Some(format!("closed {file}"))
    }

    fn save_document(&mut self) -> Option<String> {
        let file = self.pick_document()?;
        self.editor.save(&file);
        self.editor.report_files(&[&file]);
        Some(format!("saved {file}"))
    }

    /// Adds or removes a workspace folder.
    fn toggle_folder(&mut self) -> Option<String> {
        let folder = FOLDERS[self.random.below(FOLDERS.len())];
        if !self.disk.path(folder).exists() {
            return None;
        }
        if self.folders.insert(folder) {
            self.editor.change_folders(&[folder], &[]);
            return Some(format!("added the folder {folder}"));
        }
        if self.folders.len() == 1 {
            return None;
        }
        self.folders.remove(folder);
        self.editor.change_folders(&[], &[folder]);
        Some(format!("removed the folder {folder}"))
    }

    /// Tells the server that a file has changed, although it hasn't.
    fn report_unchanged_file(&mut self) -> Option<String> {
        let file = self.pick(&self.disk.all_files())?;
        self.editor.report_files(&[&file]);
        Some(format!("touched {file}"))
    }

    /// Sends a request at a random position, and cancels it half of the time.
    fn send_random_request(&mut self) -> Option<String> {
        const METHODS: [&str; 3] = [
            "textDocument/hover",
            "textDocument/codeAction",
            "textDocument/completion",
        ];
        let file = self.pick_document()?;
        let text = self.editor.text(&file).to_owned();
        let at = self.random_offset(&text);
        let method = METHODS[self.random.below(METHODS.len())];
        let id = self.editor.send_request_at(method, &file, at);
        if self.random.below(2) == 0 {
            self.editor.cancel(id);
            self.cancelled.insert(id);
        }
        Some(format!("asked for {method} at {at} of {file}"))
    }
}

pub fn is_state(file: &str) -> bool {
    file.ends_with(".tfstate")
}

/// Runs `check` to warm the cache, so that the server starts with stacks that it only analyzes on
/// demand.
fn fill_cache(disk: &Disk) {
    wait_until_cacheable();
    for folder in ["one", "two"] {
        check(&disk.path(folder), Some(&disk.cache("cache")), "json");
    }
}

/// Configures an editor with these folders, whose server uses the cache directory named `cache`.
fn build_editor(disk: &Disk, folders: &BTreeSet<&str>, cache: &str) -> EditorBuilder {
    let folders: Vec<_> = folders.iter().copied().collect();
    let capabilities = json!({
        "textDocument": {
            "publishDiagnostics": { "relatedInformation": true, "versionSupport": true },
        },
        "workspace": { "workspaceFolders": true },
    });
    TestEditor::builder(disk.root())
        .folders(&folders)
        .capabilities(capabilities)
        .env("XDG_CACHE_HOME", disk.cache(cache))
        .check_ranges()
}

/// Starts a server without waiting for its first analysis, so that the first steps race with it.
fn start_without_waiting(builder: EditorBuilder) -> TestEditor {
    let mut editor = builder.spawn();
    editor.initialize(editor.initialize_params());
    editor
}
