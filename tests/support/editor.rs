//! An editor that checks everything that the server sends.
//!
//! It keeps the diagnostics of each file, and fails if they are about another text: if a version is
//! older than the last one, or if a range does not fit the text of its version.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use serde_json::{Value, json};

use super::client::{Client, range, uri};

/// An editor and its server.
pub struct Editor {
    pub client: Client,
    root: PathBuf,
    watches_files: bool,
    documents: BTreeMap<String, Document>,
    /// The last diagnostics of each file, by path relative to the root.
    diagnostics: BTreeMap<String, FileState>,
    /// Whether the editor requests diagnostics.
    requests_diagnostics: bool,
    /// The result ids of the last reports.
    result_ids: BTreeMap<String, Value>,
    /// The report that it has requested, and those that it must still request. `None` stands for
    /// the report of the workspace.
    requested: Option<Option<String>>,
    outdated: BTreeSet<Option<String>>,
    unanswered: BTreeMap<i64, String>,
    /// Answers that the test has not read yet.
    answers: BTreeMap<i64, Value>,
    cancelled: BTreeSet<i64>,
    /// The time of the last edit.
    pub edited: Instant,
    /// The time of the last message of the server.
    pub received: Instant,
}

/// An open document.
struct Document {
    /// The text with which it was opened, and each later text of its file.
    saved_texts: Vec<String>,
    version: i64,
    text: String,
    /// The texts of older versions that the server may still send diagnostics for.
    earlier: BTreeMap<i64, String>,
}

impl Document {
    /// Whether all diagnostics fit one of its texts. If that text has no unsaved edit, a newer file
    /// counts in its place.
    fn fits(&self, list: &[Value], text: &str) -> bool {
        let fits_all = |text: &str| list.iter().all(|it| fits(it, text));
        let saved = self.saved_texts.iter();
        let mut since_saved = saved.skip_while(|saved| saved.lines().ne(text.lines()));
        fits_all(text) || since_saved.any(|saved| fits_all(saved))
    }
}

/// The last diagnostics of a file.
#[derive(Default)]
pub struct FileState {
    /// The version of the text, or `None` for the saved text.
    pub version: Option<i64>,
    pub list: Vec<Value>,
    /// The number of times that the file got diagnostics.
    pub times: usize,
}

impl Editor {
    /// Starts and initializes a server with these folders of `root`.
    pub fn start(root: &Path, folders: &[&str], cache: &Path, options: EditorOptions) -> Self {
        Self::connect(
            Client::spawn_caching_in(root, cache),
            root,
            folders,
            options,
        )
    }

    /// Initializes a server that is running.
    pub fn connect(
        mut client: Client,
        root: &Path,
        folders: &[&str],
        options: EditorOptions,
    ) -> Self {
        client.initialize_with(folders, capabilities(options), json!(null));
        client.notify("initialized", json!({}));
        let mut editor = Self {
            client,
            root: root.to_owned(),
            watches_files: options.watches_files,
            documents: BTreeMap::new(),
            diagnostics: BTreeMap::new(),
            requests_diagnostics: options.requests_diagnostics,
            result_ids: BTreeMap::new(),
            requested: None,
            outdated: BTreeSet::new(),
            unanswered: BTreeMap::new(),
            answers: BTreeMap::new(),
            cancelled: BTreeSet::new(),
            edited: Instant::now(),
            received: Instant::now(),
        };
        editor.pull(None);
        editor
    }

    /// Opens a file with this text.
    pub fn open(&mut self, file: &str, version: i64, text: &str) {
        let item = json!({
            "uri": self.uri(file), "languageId": "terraform", "version": version, "text": text,
        });
        let document = Document {
            version,
            text: text.to_owned(),
            earlier: BTreeMap::new(),
            saved_texts: vec![text.to_owned()],
        };
        self.documents.insert(file.to_owned(), document);
        self.diagnostics.entry(file.to_owned()).or_default().version = None;
        let params = json!({ "textDocument": item });
        self.client.notify("textDocument/didOpen", params);
        self.pull(Some(file));
    }

    /// Opens a file with its saved text, as version 1.
    pub fn open_from_disk(&mut self, file: &str) {
        let text = std::fs::read_to_string(self.root.join(file)).unwrap();
        self.open(file, 1, &text);
    }

    pub fn close(&mut self, file: &str) {
        self.documents.remove(file);
        self.client.close(file);
        self.outdated.remove(&Some(file.to_owned()));
        // the server does not ask for a refresh after the editor's own changes
        self.pull(None);
    }

    /// The open documents.
    pub fn documents(&self) -> impl Iterator<Item = (&str, i64, &str)> {
        let documents = self.documents.iter();
        documents.map(|(file, it)| (&**file, it.version, &*it.text))
    }

    /// The text of an open document.
    pub fn text(&self, file: &str) -> &str {
        &self.documents[file].text
    }

    /// Replaces a range of bytes of an open document, and returns its new version.
    pub fn replace(&mut self, file: &str, bytes: Range<usize>, text: &str) -> i64 {
        let document = self.documents.get_mut(file).expect("the file is open");
        let (start, end) = (
            position(&document.text, bytes.start),
            position(&document.text, bytes.end),
        );
        let mut new = document.text.clone();
        new.replace_range(bytes, text);
        let old = std::mem::replace(&mut document.text, new);
        document.earlier.insert(document.version, old);
        document.version += 1;
        let version = document.version;
        let at = [start.0, start.1, end.0, end.1];
        self.edited = Instant::now();
        self.client.edit(file, version, &[(at, text)]);
        self.pull(Some(file));
        version
    }

    /// Saves an open document.
    pub fn save(&mut self, file: &str) {
        let path = self.root.join(file);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, self.text(file)).unwrap();
        let document = json!({ "uri": self.uri(file) });
        let params = json!({ "textDocument": document });
        self.client.notify("textDocument/didSave", params);
        self.disk_changed(&[(file, CHANGED)]);
    }

    /// Reports changed files, if the editor watches files.
    pub fn disk_changed(&mut self, files: &[(&str, u32)]) {
        for (name, document) in &mut self.documents {
            if files.iter().any(|(path, _)| name.starts_with(path)) {
                let saved = std::fs::read(self.root.join(name)).unwrap_or_default();
                let saved = String::from_utf8_lossy(&saved).into_owned();
                document.saved_texts.push(saved);
            }
        }
        if !self.watches_files {
            return;
        }
        let change = |(file, what): &(&str, u32)| json!({ "uri": self.uri(file), "type": what });
        let changes: Vec<_> = files.iter().map(change).collect();
        let params = json!({ "changes": changes });
        self.client
            .notify("workspace/didChangeWatchedFiles", params);
    }

    /// Sends a request, and returns its id.
    pub fn send_request(&mut self, method: &str, params: Value) -> i64 {
        let id = self.client.send_request(method, params);
        self.unanswered.insert(id, method.to_owned());
        id
    }

    /// Cancels a request, which still gets an answer.
    pub fn cancel(&mut self, id: i64) {
        self.cancelled.insert(id);
        self.client.notify("$/cancelRequest", json!({ "id": id }));
    }

    /// Sends a request about a position, given as a byte offset in an open document.
    pub fn send_request_at(&mut self, method: &str, file: &str, byte: usize) -> i64 {
        let (line, character) = position(self.text(file), byte);
        let mut params = json!({ "textDocument": { "uri": self.uri(file) } });
        if method == "textDocument/codeAction" {
            params["range"] = range([line, character, line, character]);
            params["context"] = json!({ "diagnostics": [] });
        } else {
            params["position"] = json!({ "line": line, "character": character });
        }
        if method == "textDocument/references" {
            params["context"] = json!({ "includeDeclaration": true });
        }
        self.send_request(method, params)
    }

    /// Waits for the answer to a request, and returns its result.
    pub fn answer(&mut self, id: i64, timeout: Duration) -> Value {
        let has_answer = self.read_until(timeout, |it| it.answers.contains_key(&id));
        assert!(has_answer, "no answer to {:?}", self.unanswered.get(&id));
        self.answers.remove(&id).unwrap_or_default()
    }

    /// The requests without an answer.
    pub fn unanswered(&self) -> &BTreeMap<i64, String> {
        &self.unanswered
    }

    /// Drops the answers that the test has not read.
    pub fn forget_answers(&mut self) {
        self.answers.clear();
        self.cancelled.clear();
    }

    /// The last diagnostics of a file.
    pub fn diagnostics(&self, file: &str) -> Option<&FileState> {
        self.diagnostics.get(file)
    }

    /// The number of times that a file got diagnostics.
    pub fn times(&self, file: &str) -> usize {
        self.diagnostics(file).map_or(0, |it| it.times)
    }

    /// All current diagnostics by file.
    pub fn all_diagnostics(&self) -> BTreeMap<&str, &[Value]> {
        let diagnostics = self.diagnostics.iter();
        diagnostics
            .filter(|(_, it)| !it.list.is_empty())
            .map(|(file, it)| (&**file, &*it.list))
            .collect()
    }

    /// The time since the last message of the server.
    pub fn silence(&self) -> Duration {
        self.received.elapsed()
    }

    /// Reads messages until a condition is met. Returns `false` if it is not met in this time.
    pub fn read_until(
        &mut self,
        timeout: Duration,
        mut condition: impl FnMut(&Self) -> bool,
    ) -> bool {
        let end = Instant::now() + timeout;
        loop {
            if condition(self) {
                return true;
            }
            let left = end.saturating_duration_since(Instant::now());
            if left.is_zero() {
                return false;
            }
            self.read_message(left);
        }
    }

    /// Reads messages until the server has been silent for some time.
    pub fn read_until_silent(&mut self, silence: Duration) {
        while self.read_message(silence) {}
    }

    /// Reads the next message. Returns `false` if there is none in this time.
    pub fn read_message(&mut self, wait: Duration) -> bool {
        let Some(message) = self.client.next(wait) else {
            return false;
        };
        self.received = Instant::now();
        match (message["method"].as_str(), &message["id"]) {
            (None, id) => self.answered(id.as_i64(), &message),
            (Some("textDocument/publishDiagnostics"), _) => self.publish(&message["params"]),
            (Some(method), id) if !id.is_null() => {
                let items = message["params"]["items"].as_array().map_or(0, Vec::len);
                let result = match method {
                    "workspace/configuration" => json!(vec![Value::Null; items]),
                    _ => Value::Null,
                };
                let answer = json!({ "jsonrpc": "2.0", "id": id, "result": result });
                self.client.send(answer.to_string().as_bytes());
                if method == "workspace/diagnostic/refresh" {
                    self.pull(None);
                }
            }
            (Some("window/logMessage" | "window/showMessage"), _) => {
                let fails = message["params"]["type"] == 1;
                assert!(!fails, "the server reports an error: {message}");
            }
            _ => {}
        }
        true
    }

    fn answered(&mut self, id: Option<i64>, message: &Value) {
        let id = id.unwrap_or_else(|| panic!("an answer without a request: {message}"));
        let method = self.unanswered.remove(&id);
        let method = method.unwrap_or_else(|| panic!("a second answer: {message}"));
        let code = message["error"]["code"].as_i64();
        let is_cancelled = code == Some(-32800) && self.cancelled.contains(&id);
        assert!(
            code.is_none() || is_cancelled || code == Some(-32801),
            "{method}: {message}"
        );
        match &*method {
            PULL | PULL_ALL => self.pulled(&message["result"]),
            _ => _ = self.answers.insert(id, message["result"].clone()),
        }
    }

    /// Requests the diagnostics of a file or of the workspace, after the answer to the last such
    /// request.
    fn pull(&mut self, file: Option<&str>) {
        if self.requests_diagnostics {
            self.outdated.insert(file.map(str::to_owned));
            self.pull_next();
        }
    }

    fn pull_next(&mut self) {
        if self.requested.is_none()
            && let Some(file) = self.outdated.pop_first()
        {
            let (method, params) = match &file {
                Some(file) => {
                    let document = json!({ "uri": self.uri(file) });
                    let previous = self.result_ids.get(file);
                    let params = json!({ "textDocument": document, "previousResultId": previous });
                    (PULL, params)
                }
                None => {
                    let result_ids = self.result_ids.iter();
                    let ids =
                        result_ids.map(|(file, id)| json!({ "uri": self.uri(file), "value": id }));
                    let params = json!({ "previousResultIds": ids.collect::<Vec<_>>() });
                    (PULL_ALL, params)
                }
            };
            self.send_request(method, params);
            self.requested = Some(file);
        }
    }

    fn pulled(&mut self, result: &Value) {
        let asked = self.requested.take().expect("there is a request");
        match asked {
            // the file was edited or closed since the request, so this answer is outdated
            Some(file) if self.outdated.contains(&Some(file.clone())) => {}
            Some(file) if !self.documents.contains_key(&file) => {}
            Some(file) => self.store_report(&file, result),
            None => {
                let items = result["items"].as_array();
                for report in items.expect("a report has items") {
                    self.store_report(&self.file(&report["uri"]), report);
                }
            }
        }
        self.pull_next();
    }

    /// Stores the report of a file.
    fn store_report(&mut self, file: &str, report: &Value) {
        let document = self.documents.get(file);
        let version = report["version"].as_i64();
        // a report about an older text is outdated
        let is_current = document.is_none_or(|it| version.is_none_or(|of| of == it.version))
            && !self.outdated.contains(&Some(file.to_owned()));
        if report["kind"] == "full" && is_current {
            let list = report["items"].as_array().cloned();
            let list = list.expect("diagnostics are a list");
            if let Some(document) = document {
                assert!(
                    document.fits(&list, &document.text),
                    "{file}: {list:?} does not fit"
                );
            }
            self.result_ids
                .insert(file.to_owned(), report["resultId"].clone());
            let diagnostics = self.diagnostics.entry(file.to_owned()).or_default();
            diagnostics.times += 1;
            diagnostics.list = list;
        }
    }

    /// The path of a URI, relative to the root.
    fn file(&self, of: &Value) -> String {
        let root = format!("{}/", uri(&self.root));
        let of = of.as_str().unwrap_or_default();
        let file = of.strip_prefix(&root);
        file.unwrap_or_else(|| panic!("{of} is not below {root}"))
            .to_owned()
    }

    fn publish(&mut self, params: &Value) {
        assert!(
            !self.requests_diagnostics,
            "the editor requests diagnostics, but got others: {params}"
        );
        let file = &*self.file(&params["uri"]);
        let version = params["version"].as_i64();
        let list = params["diagnostics"].as_array().cloned();
        let list = list.expect("diagnostics are a list");
        let diagnostics = self.diagnostics.entry(file.to_owned()).or_default();
        if let Some(document) = self.documents.get_mut(file) {
            assert!(
                version >= diagnostics.version && version <= Some(document.version),
                "{file}: version {version:?} after {:?}, at {}",
                diagnostics.version,
                document.version
            );
            if let Some(version) = version {
                document.earlier.retain(|it, _| *it >= version);
                let text = if version == document.version {
                    &document.text
                } else {
                    &document.earlier[&version]
                };
                assert!(
                    document.fits(&list, text),
                    "{file}@{version}: {list:?} does not fit"
                );
            }
            diagnostics.version = version;
        }
        diagnostics.times += 1;
        diagnostics.list = list;
    }

    fn uri(&self, file: &str) -> String {
        uri(&self.root.join(file))
    }

    /// Shuts the server down.
    pub fn finish(mut self) {
        let id = self.send_request("shutdown", json!(null));
        self.answer(id, Duration::from_secs(180));
        self.client.notify("exit", json!(null));
    }
}

/// Kinds of file changes in the protocol.
pub const CREATED: u32 = 1;
pub const CHANGED: u32 = 2;
pub const DELETED: u32 = 3;

/// What an editor can do.
#[derive(Clone, Copy)]
pub struct EditorOptions {
    /// The editor watches files, so that the server does not have to.
    pub watches_files: bool,
    /// The editor requests diagnostics.
    pub requests_diagnostics: bool,
}

const PULL: &str = "textDocument/diagnostic";
const PULL_ALL: &str = "workspace/diagnostic";

fn capabilities(options: EditorOptions) -> Value {
    let mut capabilities = json!({
        "textDocument": {
            "publishDiagnostics": { "relatedInformation": true, "versionSupport": true },
        },
        "workspace": {
            "workspaceFolders": true,
            "didChangeWatchedFiles": { "dynamicRegistration": options.watches_files },
        },
    });
    if options.requests_diagnostics {
        capabilities["textDocument"] = json!({ "diagnostic": { "relatedInformation": true } });
        capabilities["workspace"]["diagnostics"] = json!({ "refreshSupport": true });
    }
    capabilities
}

/// The line and UTF-16 character of a byte offset.
fn position(text: &str, byte: usize) -> (u32, u32) {
    let before = &text[..byte];
    let line = before.bytes().filter(|it| *it == b'\n').count();
    let start = before.rfind('\n').map_or(0, |it| it + 1);
    let character = before[start..].encode_utf16().count();
    (line as u32, character as u32)
}

/// The byte offset of a position, if it exists in the text.
fn byte(text: &str, position: &Value) -> Option<usize> {
    let line = position["line"].as_u64()? as usize;
    let start = match line {
        0 => 0,
        _ => text.match_indices('\n').nth(line - 1)?.0 + 1,
    };
    let end = text[start..].find('\n').map_or(text.len(), |it| start + it);
    let mut left = position["character"].as_u64()? as usize;
    for (at, letter) in text[start..end].char_indices() {
        if left == 0 {
            return Some(start + at);
        }
        left = left.checked_sub(letter.len_utf16())?;
    }
    (left == 0).then_some(end)
}

/// Whether a diagnostic is about this text: its range exists, and contains what the message says.
fn fits(diagnostic: &Value, text: &str) -> bool {
    let place = &diagnostic["range"];
    let ends = (byte(text, &place["start"]), byte(text, &place["end"]));
    let (Some(start), Some(end)) = ends else {
        return false;
    };
    let Some(there) = text.get(start..end) else {
        return false;
    };
    let message = diagnostic["message"].as_str().unwrap_or_default();
    match diagnostic["code"].as_str() {
        Some("malformed-realm") => {
            let is_literal =
                message.starts_with("The realm \"") && !there.contains(['\\', '$', '%']);
            // the range of an empty realm includes the quotes
            !is_literal || there == "\"\"" || message.contains(&format!("{there:?}"))
        }
        Some("duplicate-identity" | "duplicate-in-stack" | "declaration-does-not-reach") => {
            let blocks = ["resource", "module", "removed", "import"];
            // A harm or a new problem stands at its edit, which can be any text.
            let is_at_edit = diagnostic["data"]["headline"].is_string()
                || diagnostic
                    .to_string()
                    .contains("the edit causes the problem");
            // without a block: at the backend, in the first line, or where the block was
            let is_at_deletion = message.contains("is gone")
                && (place["start"]["character"] == 0 || there.starts_with("backend"));
            is_at_edit || is_at_deletion || blocks.iter().any(|it| there.starts_with(it))
        }
        _ => true,
    }
}
