//! A language client that starts the real server.
//!
//! Every wait has a timeout. A message of the server that no test has received is an error at the
//! end.

use std::collections::{BTreeMap, VecDeque};
use std::fmt;
use std::io::{BufRead, BufReader, Read, Write};
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdin, ChildStdout, Command, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::thread;
use std::time::{Duration, Instant};

use serde_json::{Value, json};

use super::paths;

/// Longer than any answer takes, on the slowest machine.
const TIMEOUT: Duration = Duration::from_secs(180);

/// Environment variables that turn off the short timeouts of the binary. On a busy machine, it would
/// otherwise answer before it has read all states, report its progress, or give up on PostgreSQL.
pub const PATIENCE: [(&str, &str); 5] = [
    ("GANTRYCD_LS_TEST_LOADING_MS", "3600000"),
    ("GANTRYCD_LS_TEST_PROGRESS_MS", "3600000"),
    ("GANTRYCD_LS_TEST_CONNECT_MS", "3600000"),
    ("GANTRYCD_LS_TEST_ANSWER_MS", "3600000"),
    ("GANTRYCD_LS_TEST_INDEX_REQUEST_MS", "3600000"),
];

/// A client and its server.
pub struct Client {
    server: Child,
    stdin: Option<ChildStdin>,
    messages: Receiver<Value>,
    /// Whether the client has stopped reading.
    is_paused: Arc<AtomicBool>,
    pending: VecDeque<Value>,
    /// See [`is_advice_to_fetch`].
    advice: Receiver<Value>,
    requests: i64,
    /// The process id that the client tells the server.
    pub process: u32,
    root: PathBuf,
}

/// The diagnostics of one file, as the server published them.
#[derive(Debug)]
pub struct FileDiagnostics {
    /// Relative to the root, with `/`.
    pub file: String,
    pub version: Option<i64>,
    pub diagnostics: Vec<Value>,
    root: String,
}

/// Severity, code and range of each diagnostic, and its related locations on the next lines.
impl fmt::Display for FileDiagnostics {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for it in &self.diagnostics {
            let severity = match it["severity"].as_u64() {
                Some(1) => "error",
                Some(2) => "warning",
                Some(3) => "information",
                Some(4) => "hint",
                other => panic!("severity {other:?}"),
            };
            let code = it["code"].as_str().unwrap();
            writeln!(f, "  {severity} {code} {}", format_range(&it["range"]))?;
            for related in it["relatedInformation"].as_array().into_iter().flatten() {
                let location = &related["location"];
                let file = relative_path(&self.root, &location["uri"]);
                writeln!(f, "    {file} {}", format_range(&location["range"]))?;
            }
        }
        Ok(())
    }
}

/// A range as `line:character-line:character`.
pub fn format_range(range: &Value) -> String {
    let at = |it: &Value| format!("{}:{}", it["line"], it["character"]);
    format!("{}-{}", at(&range["start"]), at(&range["end"]))
}

/// The path of a URI, relative to a root.
fn relative_path(root: &str, uri: &Value) -> String {
    let uri = uri.as_str().unwrap();
    let path = uri.strip_prefix(root);
    let path = path.unwrap_or_else(|| panic!("{uri} is not below the root"));
    path.trim_start_matches('/').to_owned()
}

/// A timer sends this advice, so it can come between any two messages.
fn is_advice_to_fetch(message: &Value) -> bool {
    let text = message["params"]["message"].as_str().unwrap_or_default();
    text.starts_with("gantrycd: to find duplicates")
}

impl Client {
    /// Starts the server, without a message to it.
    pub fn spawn(root: &Path) -> Self {
        Self::run(&mut server(), root)
    }

    /// Starts the server with its own cache directory.
    pub fn spawn_caching_in(root: &Path, cache: &Path) -> Self {
        Self::run(server().env("XDG_CACHE_HOME", cache), root)
    }

    /// Starts the server with a command.
    pub fn run(command: &mut Command, root: &Path) -> Self {
        let mut server = command
            .current_dir(root)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let stdout = server.stdout.take().unwrap();
        let (sender, messages) = mpsc::channel();
        let (advice_sender, advice) = mpsc::channel();
        let is_paused = Arc::new(AtomicBool::new(false));
        let reader_is_paused = is_paused.clone();
        thread::spawn(move || {
            let mut stdout = BufReader::new(stdout);
            while let Some(message) = read_message(&mut stdout) {
                if is_advice_to_fetch(&message) {
                    _ = advice_sender.send(message);
                    continue;
                }
                if sender.send(message).is_err() {
                    break;
                }
                let until = Instant::now() + TIMEOUT;
                while reader_is_paused.load(Ordering::SeqCst) {
                    thread::sleep(Duration::from_millis(1));
                    // the test has forgotten to continue
                    if Instant::now() > until {
                        reader_is_paused.store(false, Ordering::SeqCst);
                    }
                }
            }
        });
        Self {
            stdin: server.stdin.take(),
            server,
            messages,
            is_paused,
            pending: VecDeque::new(),
            advice,
            requests: 0,
            process: std::process::id(),
            root: root.to_owned(),
        }
    }

    /// Starts and initializes the server.
    pub fn start(root: &Path, capabilities: Value) -> Self {
        Self::start_in(root, &[""], capabilities)
    }

    /// Starts and initializes the server with editor settings.
    pub fn start_with(root: &Path, capabilities: Value, options: Value) -> Self {
        let mut client = Self::spawn(root);
        client.initialize_with(&[""], capabilities, options);
        client.notify("initialized", json!({}));
        client
    }

    /// Starts and initializes the server with these folders of `root`.
    pub fn start_in(root: &Path, folders: &[&str], capabilities: Value) -> Self {
        let mut client = Self::spawn(root);
        client.initialize_in(folders, capabilities);
        client.notify("initialized", json!({}));
        client
    }

    /// Initializes the server, and returns its capabilities.
    pub fn initialize(&mut self, capabilities: Value) -> Value {
        self.initialize_in(&[""], capabilities)
    }

    fn initialize_in(&mut self, folders: &[&str], capabilities: Value) -> Value {
        self.initialize_with(folders, capabilities, json!(null))
    }

    /// Initializes the server with these folders and editor settings, and returns its capabilities.
    pub fn initialize_with(
        &mut self,
        folders: &[&str],
        capabilities: Value,
        options: Value,
    ) -> Value {
        let folders = self.folders(folders);
        let params = json!({
            "initializationOptions": options,
            "processId": self.process,
            "rootUri": folders.first().map(|it| it["uri"].clone()),
            "capabilities": capabilities,
            "workspaceFolders": folders,
        });
        self.request("initialize", params)["capabilities"].take()
    }

    pub fn change_folders(&mut self, added: &[&str], removed: &[&str]) {
        let event = json!({ "added": self.folders(added), "removed": self.folders(removed) });
        let params = json!({ "event": event });
        self.notify("workspace/didChangeWorkspaceFolders", params);
    }

    fn folders(&self, names: &[&str]) -> Vec<Value> {
        let folder = |name: &&str| {
            let uri = uri(&self.root.join(name));
            json!({ "uri": uri.trim_end_matches('/'), "name": name })
        };
        names.iter().map(folder).collect()
    }

    /// Sends a request and returns its result.
    pub fn request(&mut self, method: &str, params: Value) -> Value {
        let mut answer = self.request_answer(method, params);
        assert!(answer.get("error").is_none(), "{method}: {answer}");
        answer["result"].take()
    }

    /// Sends a request that must fail, and returns the code of the error.
    pub fn request_error(&mut self, method: &str, params: Value) -> i64 {
        let answer = self.request_answer(method, params);
        let code = answer["error"]["code"].as_i64();
        code.unwrap_or_else(|| panic!("{method} was not refused: {answer}"))
    }

    /// Sends a request and returns the whole answer.
    pub fn request_answer(&mut self, method: &str, params: Value) -> Value {
        let id = self.send_request(method, params);
        let is_answer = |it: &Value| it.get("method").is_none() && it["id"] == id;
        self.receive(&format!("the answer to {method}"), is_answer)
    }

    /// Sends a request, and returns its id.
    pub fn send_request(&mut self, method: &str, params: Value) -> i64 {
        self.requests += 1;
        let id = self.requests;
        let mut request = json!({ "jsonrpc": "2.0", "id": id, "method": method });
        if !params.is_null() {
            request["params"] = params;
        }
        self.send(request.to_string().as_bytes());
        id
    }

    pub fn notify(&mut self, method: &str, params: Value) {
        let mut message = json!({ "jsonrpc": "2.0", "method": method });
        if !params.is_null() {
            message["params"] = params;
        }
        self.send(message.to_string().as_bytes());
    }

    /// Sends a message, which may be invalid.
    pub fn send(&mut self, body: &[u8]) {
        let header = format!("Content-Length: {}\r\n\r\n", body.len());
        self.write(&[header.as_bytes(), body].concat());
    }

    /// Writes bytes to the server.
    pub fn write(&mut self, bytes: &[u8]) {
        let stdin = self.stdin.as_mut().expect("standard input is open");
        stdin.write_all(bytes).unwrap();
        stdin.flush().unwrap();
    }

    /// Stops reading, after at most one more message.
    pub fn stop_reading(&mut self) {
        self.is_paused.store(true, Ordering::SeqCst);
    }

    /// Continues reading. Fails if the server was blocked in the meantime.
    pub fn continue_reading(&mut self) {
        assert!(
            self.is_paused.swap(false, Ordering::SeqCst),
            "the server waited"
        );
    }

    /// Waits for a message that meets a condition. Keeps the others.
    pub fn receive(&mut self, description: &str, condition: impl Fn(&Value) -> bool) -> Value {
        if let Some(at) = self.pending.iter().position(&condition) {
            return self.pending.remove(at).unwrap();
        }
        let until = Instant::now() + TIMEOUT;
        loop {
            let left = until.saturating_duration_since(Instant::now());
            match self.messages.recv_timeout(left) {
                Ok(message) if condition(&message) => return message,
                Ok(message) => self.pending.push_back(message),
                Err(why) => panic!(
                    "waiting for {description}: {why}; unread: {:#?}",
                    self.pending
                ),
            }
        }
    }

    /// The next message, or `None` if there is none in this time.
    pub fn next(&mut self, wait: Duration) -> Option<Value> {
        if let Some(message) = self.pending.pop_front() {
            return Some(message);
        }
        match self.messages.recv_timeout(wait) {
            Ok(message) => Some(message),
            Err(RecvTimeoutError::Timeout) => None,
            Err(RecvTimeoutError::Disconnected) => panic!("the server has ended"),
        }
    }

    /// The process id of the server.
    pub fn process(&self) -> u32 {
        self.server.id()
    }

    /// Waits for a request of the server, answers it with null, and returns its parameters.
    pub fn answer_request(&mut self, method: &str) -> Value {
        self.answer_request_with(method, json!(null))
    }

    /// Waits for a request of the server, answers it, and returns its parameters.
    pub fn answer_request_with(&mut self, method: &str, result: Value) -> Value {
        let mut request = self.receive(method, |it| {
            it["method"] == method && it["id"] != json!(null)
        });
        let answer = json!({ "jsonrpc": "2.0", "id": request["id"], "result": result });
        self.send(answer.to_string().as_bytes());
        request["params"].take()
    }

    /// Waits for the next diagnostics of a file.
    pub fn receive_diagnostics(&mut self, file: &str) -> FileDiagnostics {
        let of_file = uri(&self.root.join(file));
        self.receive_published(&format!("diagnostics of {file}"), |it| {
            it["params"]["uri"] == *of_file
        })
    }

    /// Waits for the diagnostics of a version. Skips earlier versions, because the server may
    /// publish diagnostics once or twice for two quick edits.
    pub fn receive_diagnostics_of_version(&mut self, file: &str, version: i64) -> FileDiagnostics {
        loop {
            let pushed = self.receive_diagnostics(file);
            if pushed.version == Some(version) {
                return pushed;
            }
            assert!(pushed.version < Some(version), "{pushed:?}");
        }
    }

    /// Waits for the next diagnostics of this many files, in any order.
    pub fn receive_all_diagnostics(&mut self, files: usize) -> BTreeMap<String, FileDiagnostics> {
        let mut all = BTreeMap::new();
        while all.len() < files {
            let pushed = self.receive_published("diagnostics", |_| true);
            let before = all.insert(pushed.file.clone(), pushed);
            assert!(before.is_none(), "twice: {before:?}");
        }
        all
    }

    fn receive_published(
        &mut self,
        description: &str,
        condition: impl Fn(&Value) -> bool,
    ) -> FileDiagnostics {
        let message = self.receive(description, |it| {
            it["method"] == "textDocument/publishDiagnostics" && condition(it)
        });
        let params = &message["params"];
        let root = uri(&self.root);
        FileDiagnostics {
            file: relative_path(&root, &params["uri"]),
            version: params.get("version").and_then(Value::as_i64),
            diagnostics: params["diagnostics"].as_array().unwrap().clone(),
            root,
        }
    }

    /// Opens a file with its saved text, as version 1.
    pub fn open(&mut self, file: &str) {
        let text = std::fs::read_to_string(self.root.join(file)).unwrap();
        self.open_with(file, &text);
    }

    /// Opens a file with this text, as version 1.
    pub fn open_with(&mut self, file: &str, text: &str) {
        self.open_uri(&uri(&self.root.join(file)), text);
    }

    pub fn open_uri(&mut self, uri: &str, text: &str) {
        let item = json!({ "uri": uri, "languageId": "terraform", "version": 1, "text": text });
        self.notify("textDocument/didOpen", json!({ "textDocument": item }));
    }

    /// Edits an open file. A range is `[line, character, line, character]`.
    pub fn edit(&mut self, file: &str, version: i64, edits: &[([u32; 4], &str)]) {
        let edits = edits.iter();
        let edits: Vec<_> = edits
            .map(|(at, text)| json!({ "range": range(*at), "text": text }))
            .collect();
        let document = json!({ "uri": uri(&self.root.join(file)), "version": version });
        let params = json!({ "textDocument": document, "contentChanges": edits });
        self.notify("textDocument/didChange", params);
    }

    pub fn close(&mut self, file: &str) {
        let document = self.document(file);
        self.notify("textDocument/didClose", json!({ "textDocument": document }));
    }

    /// Tells the server that a file on disk has changed.
    pub fn disk_changed(&mut self, file: &str) {
        let change = json!({ "uri": uri(&self.root.join(file)), "type": 2 });
        self.notify(
            "workspace/didChangeWatchedFiles",
            json!({ "changes": [change] }),
        );
    }

    /// The Markdown of a hover, and its range.
    pub fn hover(&mut self, file: &str, line: u32, character: u32) -> Option<(String, Value)> {
        let document = self.document(file);
        let at = json!({ "line": line, "character": character });
        let params = json!({ "textDocument": document, "position": at });
        let hover = self.request("textDocument/hover", params);
        let text = hover["contents"]["value"].as_str()?.to_owned();
        assert_eq!(hover["contents"]["kind"], "markdown");
        Some((text, hover["range"].clone()))
    }

    /// The completions at a position.
    pub fn complete(&mut self, file: &str, line: u32, character: u32) -> Value {
        let document = self.document(file);
        let at = json!({ "line": line, "character": character });
        let params = json!({ "textDocument": document, "position": at });
        self.request("textDocument/completion", params)
    }

    /// The diagnostics of all files, once the comparison with the base is done. Each is
    /// `FILE:LINE SEVERITY CODE: MESSAGE`.
    pub fn all_diagnostics(&mut self) -> Vec<String> {
        let report = self.request("workspace/diagnostic", json!({ "previousResultIds": [] }));
        let mut all = Vec::new();
        for file in report["items"].as_array().unwrap() {
            let name = relative_path(&uri(&self.root), &file["uri"]);
            all.extend(file["items"].as_array().unwrap().iter().map(|it| {
                let line = it["range"]["start"]["line"].as_u64().unwrap() + 1;
                let severity = it["severity"].as_u64().unwrap() as usize;
                let severity = ["error", "warning", "information", "hint"][severity - 1];
                let [code, message] = ["code", "message"].map(|key| it[key].as_str().unwrap());
                format!("{name}:{line} {severity} {code}: {message}")
            }));
        }
        all
    }

    /// Saves a document with the text that the server has.
    pub fn save(&mut self, file: &str, text: &str) {
        std::fs::write(self.root.join(file), text).unwrap();
        let document = self.document(file);
        self.notify("textDocument/didSave", json!({ "textDocument": document }));
    }

    /// Sends changed editor settings.
    pub fn configure(&mut self, settings: Value) {
        let params = json!({ "settings": settings });
        self.notify("workspace/didChangeConfiguration", params);
    }

    /// Waits for a warning that the client shows to the user.
    pub fn receive_warning(&mut self) -> String {
        let shown = self.receive("a warning", |it| it["method"] == "window/showMessage");
        assert_eq!(shown["params"]["type"], 2);
        shown["params"]["message"].as_str().unwrap().to_owned()
    }

    pub fn receive_advice_to_fetch(&mut self) -> Value {
        self.advice.recv_timeout(TIMEOUT).unwrap()
    }

    /// Waits for the next message in the log.
    pub fn receive_log_message(&mut self) -> String {
        let logged = self.receive("a line in the log", |it| {
            it["method"] == "window/logMessage"
        });
        logged["params"]["message"].as_str().unwrap().to_owned()
    }

    /// The code actions for a range.
    pub fn code_actions(&mut self, file: &str, at: [u32; 4], only: Option<&[&str]>) -> Vec<Value> {
        let mut context = json!({ "diagnostics": [] });
        if let Some(only) = only {
            context["only"] = json!(only);
        }
        self.code_actions_with(file, at, context)
    }

    pub fn code_actions_with(&mut self, file: &str, at: [u32; 4], context: Value) -> Vec<Value> {
        let document = self.document(file);
        let params = json!({ "textDocument": document, "range": range(at), "context": context });
        let actions = self.request("textDocument/codeAction", params);
        actions.as_array().cloned().unwrap_or_default()
    }

    fn document(&self, file: &str) -> Value {
        json!({ "uri": uri(&self.root.join(file)) })
    }

    /// Shuts the server down, and checks that it exits with 0.
    pub fn finish(mut self) {
        assert!(self.request("shutdown", json!(null)).is_null());
        self.notify("exit", json!(null));
        assert_eq!(self.wait_for_exit(), Some(0));
    }

    pub fn close_input(&mut self) {
        self.stdin = None;
    }

    /// Waits until the server exits, and returns its exit code. Fails if there are unexpected
    /// messages.
    pub fn wait_for_exit(&mut self) -> Option<i32> {
        let until = Instant::now() + TIMEOUT;
        loop {
            let left = until.saturating_duration_since(Instant::now());
            match self.messages.recv_timeout(left) {
                Ok(message) => self.pending.push_back(message),
                Err(RecvTimeoutError::Disconnected) => break,
                Err(RecvTimeoutError::Timeout) => panic!("the server has not ended"),
            }
        }
        while Instant::now() < until {
            if let Some(status) = self.server.try_wait().unwrap() {
                assert!(self.pending.is_empty(), "unread: {:#?}", self.pending);
                return status.code();
            }
            thread::sleep(Duration::from_millis(5));
        }
        panic!("the server has not ended");
    }
}

impl Drop for Client {
    fn drop(&mut self) {
        // the test may have failed
        _ = self.server.kill();
        _ = self.server.wait();
    }
}

/// The command of the server, with a cache directory for tests.
pub fn server() -> Command {
    let mut server = Command::new(paths::binary());
    let cache = paths::scratch().join("cache");
    server.env("XDG_STATE_HOME", cache.with_file_name("state"));
    server.env("XDG_CACHE_HOME", cache);
    server.envs(PATIENCE);
    server
}

/// The URI of a path, which must not contain characters that need escaping.
pub fn uri(path: &Path) -> String {
    format!("file://{}", path.to_str().unwrap())
}

/// A range of the protocol.
pub fn range([line, character, end_line, end_character]: [u32; 4]) -> Value {
    json!({
        "start": { "line": line, "character": character },
        "end": { "line": end_line, "character": end_character },
    })
}

fn read_message(from: &mut BufReader<ChildStdout>) -> Option<Value> {
    let mut length = None;
    loop {
        let mut line = String::new();
        if from.read_line(&mut line).ok()? == 0 {
            return None;
        }
        match line.trim_end() {
            "" => break,
            header => {
                if let Some(value) = header.strip_prefix("Content-Length:") {
                    length = value.trim().parse().ok();
                }
            }
        }
    }
    let mut body = vec![0; length.expect("a message has a length")];
    from.read_exact(&mut body).ok()?;
    let text = String::from_utf8_lossy(&body);
    assert!(!text.contains("not-a-real-secret"), "a secret of a state");
    Some(serde_json::from_slice(&body).expect("a message is JSON"))
}
