//! Writes the two files used to debug an editor session. `--log` lists the messages and how long
//! each took to handle, while `--record` stores the client's messages so that they can be replayed.
//!
//! The log contains no file contents, values or paths. A recording does, unless it is redacted, but
//! the URL of the organization index (a PostgreSQL database) is removed either way, because it may
//! contain a password.

use std::fmt;
use std::fs::File;
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

use gantrycd_base::files::canonical_path;
use gantrycd_base::work::Work;
use gantrycd_organization_index::client::hide_server_urls;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use tower_lsp::jsonrpc::Response;

use crate::protocol::codec::InvalidMessage;
use crate::protocol::redact;
use crate::protocol::uri::path_of;

/// Which debugging files to write during a session.
#[derive(Default)]
pub struct LogOptions {
    /// Where to log the method name and duration of each message.
    pub log: Option<PathBuf>,
    /// Where to record the client's messages for replay.
    pub record: Option<PathBuf>,
    /// Whether to mask the user's text in the recorded messages.
    pub redact: bool,
}

/// One line of a recording.
#[derive(Serialize, Deserialize)]
pub(crate) struct RecordedMessage {
    /// Milliseconds since the start of the session.
    #[serde(rename = "at")]
    pub(crate) elapsed_ms: u64,
    #[serde(flatten)]
    pub(crate) content: RecordedContent,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum RecordedContent {
    Message(Value),
    Undecodable(String),
}

pub(crate) struct SessionLog {
    start: Instant,
    log: Option<Mutex<File>>,
    recording: Option<Mutex<File>>,
    /// The canonical paths of the log and the recording.
    paths: Vec<PathBuf>,
    logged_plans: AtomicU64,
    redact: bool,
}

impl SessionLog {
    /// Creates the log and the recording, if `options` asks for them.
    ///
    /// # Errors
    /// Fails if either file can't be created.
    pub(crate) fn new(options: &LogOptions) -> io::Result<Self> {
        let create = |path: &Option<PathBuf>| path.as_deref().map(create_file).transpose();
        let log = Self {
            start: Instant::now(),
            log: create(&options.log)?,
            recording: create(&options.record)?,
            paths: options
                .log
                .iter()
                .chain(&options.record)
                .filter_map(|path| canonical_path(path).ok())
                .collect(),
            logged_plans: AtomicU64::new(0),
            redact: options.redact,
        };
        let name = "gantrycd-ls";
        let version = env!("CARGO_PKG_VERSION");
        let process = std::process::id();
        log.write_log(format_args!("started {name} {version}, process {process}"));
        Ok(log)
    }

    /// Whether `message` only reports changes to the log or the recording itself. Logging it would
    /// change the file again and cause an endless loop.
    pub(crate) fn is_echo(&self, message: &Value) -> bool {
        let real_path =
            |change: &Value| canonical_path(path_of(&change["uri"].as_str()?.parse().ok()?)?).ok();
        let is_own = |change| real_path(change).is_some_and(|path| self.paths.contains(&path));
        let changes = message["params"]["changes"].as_array();
        !self.paths.is_empty()
            && message["method"] == "workspace/didChangeWatchedFiles"
            && changes.is_some_and(|changes| changes.iter().all(is_own))
    }

    fn write_log(&self, message: fmt::Arguments) {
        if let Some(log) = &self.log {
            let elapsed = self.start.elapsed().as_secs_f64();
            write_line(log, &format!("{elapsed:11.4} {message}"));
        }
    }

    pub(crate) fn record_received(&self, message: &Result<Value, InvalidMessage>) {
        match message {
            Ok(message) => {
                let id = message.get("id").map_or_default(Value::to_string);
                match message.get("method") {
                    Some(Value::String(method)) => {
                        self.write_log(format_args!("received {method} {id}"));
                    }
                    _ => self.write_log(format_args!("received the answer to {id}")),
                }
            }
            Err(invalid) => {
                let length = invalid.body.len();
                self.write_log(format_args!(
                    "received {length} bytes that are not a valid message"
                ));
            }
        }
        if let Some(recording) = &self.recording {
            let message = RecordedMessage {
                elapsed_ms: u64::try_from(self.start.elapsed().as_millis()).unwrap_or(u64::MAX),
                content: self.recorded_content(message),
            };
            write_line(
                recording,
                &serde_json::to_string(&message).unwrap_or_default(),
            );
        }
    }

    fn recorded_content(&self, message: &Result<Value, InvalidMessage>) -> RecordedContent {
        match message {
            Ok(message) => {
                let text = message.to_string();
                let mut message =
                    serde_json::from_str(&hide_server_urls(&text)).unwrap_or_default();
                if self.redact {
                    redact::redact_message(&mut message);
                }
                RecordedContent::Message(message)
            }
            Err(invalid) => {
                let body = String::from_utf8_lossy(&invalid.body);
                let body = hide_server_urls(&body);
                RecordedContent::Undecodable(if self.redact {
                    redact::redact_text(&body)
                } else {
                    body.into_owned()
                })
            }
        }
    }

    /// Logs the outcome of a client's request or notification, and how long it took to handle.
    pub(crate) fn record_handled(
        &self,
        method: &str,
        response: Option<&Response>,
        started: Instant,
    ) {
        let plans = Work::Plans.count();
        if self.logged_plans.swap(plans, Ordering::Relaxed) != plans {
            self.write_log(format_args!("made {plans} plans so far"));
        }
        let took = started.elapsed().as_secs_f64() * 1e3;
        let id = response.map(Response::id);
        match (id, response.and_then(Response::error)) {
            (None, _) => self.write_log(format_args!("handled {method} in {took:.3} ms")),
            (Some(id), None) => {
                self.write_log(format_args!("answered {method} {id} in {took:.3} ms"));
            }
            (Some(id), Some(error)) => {
                let code = error.code.code();
                self.write_log(format_args!(
                    "refused {method} {id} in {took:.3} ms: {code}"
                ));
            }
        }
    }

    /// Logs a request or notification sent to the client.
    pub(crate) fn record_sent(&self, method: &str) {
        self.write_log(format_args!("sent {method}"));
    }
}

/// Creates or truncates a file. On Unix, a new file is only readable by the user, because a
/// recording contains the text of open documents.
fn create_file(path: &Path) -> io::Result<Mutex<File>> {
    let mut options = File::options();
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    let file = options.write(true).create(true).truncate(true).open(path);
    file.map(Mutex::new)
        .map_err(|error| io::Error::other(format!("{}: {error}", path.display())))
}

/// Appends a line to `file`. Errors are ignored, because a full disk must not end the session.
fn write_line(file: &Mutex<File>, line: &str) {
    let mut file = file.lock();
    _ = file.write_all(format!("{line}\n").as_bytes());
}
