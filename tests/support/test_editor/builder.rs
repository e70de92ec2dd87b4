//! Configures a test editor, then starts and initializes its language server.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::{Value, json};

use super::{Connection, DiskScan, FileEvents, Hold, TestEditor};
use crate::paths;

/// The environment variable that freezes the server's clock and enables the `gantrycd/settle`
/// request, which responds once the server is idle.
pub const TEST_SWITCH: &str = "GANTRYCD_LS_TEST_CLOCK";

/// Returns a command that runs `gantrycd-ls` with scratch cache and state directories, so that
/// tests don't touch the developer's own.
pub fn server() -> Command {
    let mut server = Command::new(paths::binary());
    server.env("XDG_STATE_HOME", paths::scratch().join("state"));
    server.env("XDG_CACHE_HOME", paths::scratch().join("cache"));
    server
}

/// Collects the options for a [`TestEditor`]. Create one with [`TestEditor::builder`].
#[must_use]
pub struct EditorBuilder {
    root: PathBuf,
    command: Command,
    held: Vec<Hold>,
    options: Options,
}

pub(super) struct Options {
    /// The workspace folders, relative to the root. The empty string is the root itself.
    folders: Vec<String>,
    capabilities: Value,
    settings: Value,
    pub file_events: FileEvents,
    /// The methods of the server's requests that the test answers itself.
    pub manual_methods: Vec<&'static str>,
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
                manual_methods: vec!["window/showMessageRequest"],
                pulls_diagnostics: false,
                checks_ranges: false,
                has_real_clock: false,
            },
        }
    }

    /// Runs this command instead of [`server`], discarding any variables set with [`Self::env`].
    pub fn command(mut self, command: Command) -> Self {
        self.command = command;
        self
    }

    pub fn env(mut self, name: &str, value: impl AsRef<OsStr>) -> Self {
        self.command.env(name, value);
        self
    }

    /// Opens these directories, relative to the root, as workspace folders instead of the root.
    pub fn folders(mut self, folders: &[&str]) -> Self {
        self.options.folders = folders.iter().map(ToString::to_string).collect();
        self
    }

    /// Sets the client capabilities to send in `initialize`.
    pub fn capabilities(mut self, capabilities: Value) -> Self {
        self.options.capabilities = capabilities;
        self
    }

    /// Sets the `initializationOptions`.
    pub fn settings(mut self, settings: Value) -> Self {
        self.options.settings = settings;
        self
    }

    /// Chooses how the server learns of changes on disk.
    pub fn file_events(mut self, file_events: FileEvents) -> Self {
        self.options.file_events = file_events;
        self
    }

    /// Starts the server with a step already paused.
    pub fn hold(mut self, step: Hold) -> Self {
        self.held.push(step);
        self
    }

    /// Leaves the server's requests with this method open until the test calls
    /// [`TestEditor::answer_question`]. This is the default for `window/showMessageRequest`, while
    /// all other requests are answered with null.
    pub fn leave_open(mut self, method: &'static str) -> Self {
        self.options.manual_methods.push(method);
        self
    }

    /// Pulls diagnostics after each edit and whenever the server asks for a refresh. The
    /// capabilities must not include `publishDiagnostics`, or the server pushes them instead.
    pub fn pull_diagnostics(mut self) -> Self {
        self.options.pulls_diagnostics = true;
        self
    }

    /// Makes the editor panic if diagnostics arrive out of order, or if their ranges don't match
    /// the document version that they are for.
    pub fn check_ranges(mut self) -> Self {
        self.options.checks_ranges = true;
        self
    }

    /// Runs the server with its real timers, as benchmarks need. The editor then can't settle, and
    /// returns whatever it has received so far.
    pub fn real_clock(mut self) -> Self {
        self.options.has_real_clock = true;
        self
    }

    /// Starts the server and waits until it has analyzed the workspace folders.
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
            if self.options.file_events != FileEvents::RealWatcher {
                self.command.env("GANTRYCD_LS_NO_WATCHER", "1");
            }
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
            server_requests: Vec::new(),
            unanswered: Default::default(),
            responses: Default::default(),
            held: self.held.into_iter().collect(),
            pending_release: None,
        }
    }
}

impl TestEditor {
    /// Builds the parameters for `initialize` from the builder's options.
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
        self.pull_workspace();
    }

    /// Adds and removes workspace folders, given relative to the root.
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

    /// Sends new editor settings with `workspace/didChangeConfiguration`.
    pub fn configure(&mut self, settings: Value) {
        self.notify(
            "workspace/didChangeConfiguration",
            json!({ "settings": settings }),
        );
    }

    /// Converts directories under the root to a list of LSP `WorkspaceFolder`s.
    fn describe_folders(&self, names: &[impl AsRef<str>]) -> Value {
        let names = names.iter().map(AsRef::as_ref);
        names
            .map(|name| json!({ "uri": self.uri(name).trim_end_matches('/'), "name": name }))
            .collect()
    }
}
