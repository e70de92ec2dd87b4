//! Configures a test editor, then starts and initializes its language server.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::{Value, json};

use super::{Connection, DiskScan, FileEvents, Hold, TestEditor};
use crate::paths;

/// The variable that stops the clock of the server, and lets it say when it is done.
pub const TEST_SWITCH: &str = "GANTRYCD_LS_TEST_CLOCK";

/// The command of the binary, which leaves the user's cache and answers alone.
pub fn server() -> Command {
    let mut server = Command::new(paths::binary());
    server.env("XDG_STATE_HOME", paths::scratch().join("state"));
    server.env("XDG_CACHE_HOME", paths::scratch().join("cache"));
    server
}

#[must_use]
pub struct EditorBuilder {
    root: PathBuf,
    command: Command,
    held: Vec<Hold>,
    options: Options,
}

pub(super) struct Options {
    folders: Vec<String>,
    capabilities: Value,
    settings: Value,
    pub file_events: FileEvents,
    /// The methods of the requests that only the test answers.
    pub questions: Vec<&'static str>,
    pub pulls_diagnostics: bool,
    pub checks_ranges: bool,
    pub has_real_clock: bool,
}

impl EditorBuilder {
    pub(super) fn new(root: &Path) -> Self {
        Self {
            root: root.to_owned(),
            command: server(),
            held: Vec::new(),
            options: Options {
                folders: vec![String::new()],
                capabilities: json!({}),
                settings: Value::Null,
                file_events: FileEvents::Automatic,
                questions: vec!["window/showMessageRequest"],
                pulls_diagnostics: false,
                checks_ranges: false,
                has_real_clock: false,
            },
        }
    }

    /// Replaces the command of [`server`], with its environment.
    pub fn command(mut self, command: Command) -> Self {
        self.command = command;
        self
    }

    pub fn env(mut self, name: &str, value: impl AsRef<OsStr>) -> Self {
        self.command.env(name, value);
        self
    }

    /// Opens these folders below the root, in place of the root.
    pub fn folders(mut self, folders: &[&str]) -> Self {
        self.options.folders = folders.iter().map(ToString::to_string).collect();
        self
    }

    pub fn capabilities(mut self, capabilities: Value) -> Self {
        self.options.capabilities = capabilities;
        self
    }

    /// Sets the `initializationOptions`.
    pub fn settings(mut self, settings: Value) -> Self {
        self.options.settings = settings;
        self
    }

    pub fn file_events(mut self, file_events: FileEvents) -> Self {
        self.options.file_events = file_events;
        self
    }

    pub fn hold(mut self, step: Hold) -> Self {
        self.held.push(step);
        self
    }

    /// Leaves the server's requests with this method to [`TestEditor::answer_question`], as it does
    /// with a message that has buttons. All others get null.
    pub fn leave_open(mut self, method: &'static str) -> Self {
        self.options.questions.push(method);
        self
    }

    /// Requests diagnostics after each edit and when the server says so. The capabilities must lack
    /// `publishDiagnostics`, or the server pushes them.
    pub fn pull_diagnostics(mut self) -> Self {
        self.options.pulls_diagnostics = true;
        self
    }

    /// Fails if a list of diagnostics is older than the previous one, or does not fit its text.
    pub fn check_ranges(mut self) -> Self {
        self.options.checks_ranges = true;
        self
    }

    /// For benchmarks: the server has its shipped timers, and a read returns what has arrived.
    pub fn real_clock(mut self) -> Self {
        self.options.has_real_clock = true;
        self
    }

    /// Starts the server, and waits until it has analysed the folders.
    pub fn start(self) -> TestEditor {
        let mut editor = self.spawn();
        editor.initialize(editor.initialize_params());
        editor.settle();
        editor
    }

    /// Starts the server, but leaves `initialize` to the test.
    pub fn spawn(mut self) -> TestEditor {
        if !self.options.has_real_clock {
            self.command.env(TEST_SWITCH, "1");
        }
        let disk = match self.options.file_events {
            FileEvents::Automatic => DiskScan::new(&self.root),
            FileEvents::Manual | FileEvents::RealWatcher => DiskScan::default(),
        };
        TestEditor {
            connection: Connection::start(self.command.current_dir(&self.root)),
            root: self.root,
            options: self.options,
            server_capabilities: Value::Null,
            disk,
            documents: Default::default(),
            diagnostics: Default::default(),
            pulled: Default::default(),
            status: Value::Null,
            messages: Vec::new(),
            questions: Vec::new(),
            unanswered: Default::default(),
            answers: Default::default(),
            held: self.held.into_iter().collect(),
            open_release: None,
        }
    }
}

impl TestEditor {
    pub fn initialize_params(&self) -> Value {
        let mut capabilities = self.options.capabilities.clone();
        if self.options.file_events != FileEvents::RealWatcher {
            capabilities["workspace"]["didChangeWatchedFiles"]["dynamicRegistration"] = json!(true);
        }
        if self.options.pulls_diagnostics {
            capabilities["textDocument"]["diagnostic"]["relatedInformation"] = json!(true);
            capabilities["workspace"]["diagnostics"]["refreshSupport"] = json!(true);
        }
        let folders = self.describe_folders(&self.options.folders);
        json!({
            "initializationOptions": self.options.settings,
            "processId": std::process::id(),
            "rootUri": folders[0]["uri"],
            "capabilities": capabilities,
            "workspaceFolders": folders,
        })
    }

    /// Sends `initialize` and `initialized`.
    pub fn initialize(&mut self, params: Value) {
        self.server_capabilities = self.request("initialize", params)["capabilities"].take();
        self.notify("initialized", json!({}));
        self.pull(None);
    }

    pub fn change_folders(&mut self, added: &[&str], removed: &[&str]) {
        let event = json!({
            "added": self.describe_folders(added),
            "removed": self.describe_folders(removed),
        });
        self.notify(
            "workspace/didChangeWorkspaceFolders",
            json!({ "event": event }),
        );
    }

    /// Sends changed settings.
    pub fn configure(&mut self, settings: Value) {
        self.notify(
            "workspace/didChangeConfiguration",
            json!({ "settings": settings }),
        );
    }

    fn describe_folders(&self, names: &[impl AsRef<str>]) -> Value {
        let names = names.iter().map(AsRef::as_ref);
        names
            .map(|name| json!({ "uri": self.uri(name).trim_end_matches('/'), "name": name }))
            .collect()
    }
}
