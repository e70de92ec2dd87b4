//! A simulated editor that drives the real language server in tests.
//!
//! ```ignore
//! let mut editor = TestEditor::start(workspace.root());
//! editor.replace("a/main.tf", "orders", "sales");
//! assert_eq!(editor.problems("b/main.tf"), ["4 error duplicate-identity"]); // On line 4.
//! ```
//!
//! Before it returns anything to the test, the editor *settles*: it reports the files that changed
//! on disk and waits until the server is idle. The server's clock is frozen except during
//! [`TestEditor::advance`], so a test can also assert that nothing happens. Both rely on
//! `gantrycd/settle`, a test-only request to which the server responds once it is idle.

mod builder;
mod connection;
mod diagnostics;
mod disk;
mod documents;
pub mod error_code;
mod markers;
mod positions;
mod pull;
mod requests;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use serde::Serialize;
use serde_json::{Value, json};

use crate::tools;
pub use builder::{EditorBuilder, TEST_SWITCH, server};
pub use connection::Connection;
use connection::TIMEOUT;
pub use diagnostics::FileDiagnostics;
use disk::DiskScan;
pub use disk::FileEvents;
use documents::Document;
pub use markers::{FILE_START, WHOLE_FILE};
pub use positions::{format_range, range, uri};
use pull::PulledReports;

/// A step in the server that a test can pause, in order to control the order of events.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize)]
pub enum Hold {
    /// Predicting the stacks' next applies, both in the first analysis and after an edit to a
    /// widely shared module.
    Plans,
    /// The background job that compares stacks with each other and with the base revision.
    Job,
    /// The delivery of a base revision that was read from Git.
    Git,
    /// The debounce delays after a keystroke or a file event. They are normally skipped, but while
    /// held they only end when the test advances the clock.
    Pauses,
    /// State fetches and queries to the organization index. Holding this doesn't pause them, but
    /// only stops the editor from waiting for them. Use it when a mock deliberately never responds.
    Network,
}

/// An LSP client with its own server process. Its methods take paths relative to the root.
pub struct TestEditor {
    pub connection: Connection,
    root: PathBuf,
    options: builder::Options,
    /// The capabilities from the server's response to `initialize`.
    pub server_capabilities: Value,
    /// The files as they were when changes were last reported to the server.
    disk: DiskScan,
    documents: BTreeMap<String, Document>,
    diagnostics: BTreeMap<String, FileDiagnostics>,
    /// The bookkeeping for LSP pull diagnostics.
    pulled: PulledReports,
    /// The parameters of the last `gantrycd/status` notification.
    status: Value,
    /// Notifications and requests from the server that the test hasn't taken yet.
    messages: Vec<Value>,
    /// The server's requests that the test must answer.
    server_requests: Vec<Value>,
    /// The method of each request that the server hasn't answered yet, by request ID.
    unanswered: BTreeMap<i64, String>,
    /// The responses that the test hasn't taken yet, by request ID.
    responses: BTreeMap<i64, Value>,
    /// The steps that are currently paused.
    held: BTreeSet<Hold>,
    /// The ID of the pending request sent by [`Self::release_in_background`], if any.
    pending_release: Option<i64>,
}

impl TestEditor {
    /// Starts an editor with one folder, and without optional capabilities.
    pub fn start(root: &Path) -> Self {
        Self::builder(root).start()
    }

    pub fn builder(root: &Path) -> EditorBuilder {
        EditorBuilder::new(root)
    }

    /// Reports changed files and waits until the server is idle. Most methods do this themselves,
    /// so a test only needs it before inspecting something other than the editor, or to keep the
    /// server from handling two changes together.
    pub fn settle(&mut self) {
        self.report_disk_changes();
        self.run_until_idle(Duration::ZERO);
    }

    /// Advances the server's clock, firing the timers that expire and waiting for their work.
    pub fn advance(&mut self, time: Duration) {
        self.settle();
        self.run_until_idle(time);
    }

    /// Pauses a step until [`Self::release`] is called.
    pub fn hold(&mut self, step: Hold) {
        self.settle();
        self.held.insert(step);
        self.settle();
    }

    /// Resumes a step, once the server has done everything it can without it.
    pub fn release(&mut self, step: Hold) {
        self.release_in_background(step);
        self.settle();
    }

    /// Like [`Self::release`], but doesn't wait, so the step runs concurrently with whatever the
    /// test does next.
    pub fn release_in_background(&mut self, step: Hold) {
        self.settle();
        assert!(self.held.remove(&step), "{step:?} is not held");
        self.pending_release = Some(self.send_settle(Duration::ZERO));
    }

    /// Polls until a condition is met. This is for events that settling can't wait for: those from
    /// the real file watcher, and those that arrive while [`Hold::Network`] is held. Check the
    /// whole expected state in the condition, since polling also sees intermediate states.
    #[track_caller]
    pub fn wait_until(&mut self, condition: &str, mut is_met: impl FnMut(&mut Self) -> bool) {
        tools::wait_until(condition, || {
            self.settle();
            is_met(self)
        });
    }

    /// Advances the server's clock by `time`, and handles its messages until it has no work left.
    fn run_until_idle(&mut self, mut time: Duration) {
        // With a real clock, the server doesn't support `gantrycd/settle`. Benchmarks read the
        // messages themselves.
        if self.options.has_real_clock {
            return;
        }
        // Finish the pending settle request first. With two in flight, one could report that the
        // server is idle while the other is firing a timer.
        if let Some(id) = self.pending_release.take() {
            self.wait_for_answer(id);
        }
        loop {
            let id = self.send_settle(std::mem::take(&mut time));
            let sent_count = self.connection.sent_count();
            let response = self.wait_for_answer(id);
            assert!(response["error"].is_null(), "{response}");
            // If we responded to the server in the meantime, it may have more work to do.
            if self.connection.sent_count() == sent_count {
                return;
            }
        }
    }

    /// Returns how much work of one kind the server has done since it started. `name` is a counter
    /// from `check --stats`, such as `plans`.
    pub fn count_work(&mut self, name: &str) -> u64 {
        self.settle();
        let id = self.send_settle(Duration::ZERO);
        self.wait_for_answer(id)["result"][name].as_u64().unwrap()
    }

    /// Asks the server to advance its clock by `time`, and to respond once it is idle apart from
    /// the held steps. Returns the request ID.
    fn send_settle(&mut self, time: Duration) -> i64 {
        let params = json!({ "milliseconds": time.as_millis() as u64, "held": self.held });
        self.send_request("gantrycd/settle", params)
    }

    /// Returns the parameters of the last `gantrycd/status` notification, or null if there was
    /// none.
    pub fn status(&mut self) -> Value {
        self.settle();
        self.status.clone()
    }

    /// Removes the received messages with this method, and returns their parameters, oldest first.
    pub fn take(&mut self, method: &str) -> Vec<Value> {
        self.settle();
        self.messages
            .extract_if(.., |message| message["method"] == method)
            .map(|mut message| message["params"].take())
            .collect()
    }

    /// Removes and returns all notifications and requests received so far, oldest first.
    pub fn take_all(&mut self) -> Vec<Value> {
        self.settle();
        std::mem::take(&mut self.messages)
    }

    /// Asserts that the server has sent nothing besides the messages that the test already took.
    #[track_caller]
    pub fn assert_silent(&mut self) {
        let messages = self.take_all();
        assert!(messages.is_empty(), "{messages:#?}");
    }

    /// Takes the `window/showMessage` notifications, formatted like `warning: TEXT`.
    pub fn take_notices(&mut self) -> Vec<String> {
        let notices = self.take("window/showMessage");
        notices.iter().map(describe_message).collect()
    }

    /// Takes the `window/logMessage` notifications, formatted like `warning: TEXT`.
    pub fn take_log(&mut self) -> Vec<String> {
        let lines = self.take("window/logMessage");
        lines.iter().map(describe_message).collect()
    }

    /// Takes the log, which must have exactly one line.
    #[track_caller]
    pub fn take_log_line(&mut self) -> String {
        let mut lines = self.take_log();
        assert_eq!(lines.len(), 1, "{lines:#?}");
        lines.remove(0)
    }

    /// Returns the parameters of the server's requests with this method that the test has yet to
    /// answer. See [`EditorBuilder::leave_open`].
    pub fn open_questions(&mut self, method: &str) -> Vec<Value> {
        self.settle();
        let open = self
            .server_requests
            .iter()
            .filter(|it| it["method"] == method);
        open.map(|request| request["params"].clone()).collect()
    }

    /// Answers the server's oldest open request with this method, and returns its parameters.
    #[track_caller]
    pub fn answer_question(&mut self, method: &str, result: Value) -> Value {
        self.settle();
        let Some(position) = self
            .server_requests
            .iter()
            .position(|it| it["method"] == method)
        else {
            panic!("no open {method}; messages: {:#?}", self.messages);
        };
        let mut request = self.server_requests.remove(position);
        self.connection.respond(&request["id"], result);
        self.settle();
        request["params"].take()
    }

    /// Asserts that the server reported no unexpected errors, then shuts it down cleanly.
    pub fn finish(mut self) {
        let mut errors = [self.take_notices(), self.take_log()].concat();
        errors.retain(|message| message.starts_with("error: "));
        assert!(errors.is_empty(), "{errors:#?}");
        assert!(self.request("shutdown", Value::Null).is_null());
        self.notify("exit", Value::Null);
        assert_eq!(self.connection.wait_for_exit(), Some(0));
    }

    /// Handles messages until a condition is met, without settling. Returns `false` on timeout.
    pub fn read_until(
        &mut self,
        time: Duration,
        mut is_met: impl FnMut(&mut Self) -> bool,
    ) -> bool {
        let deadline = Instant::now() + time;
        while !is_met(self) {
            let left = deadline.saturating_duration_since(Instant::now());
            if left.is_zero() || !self.read_message(left) {
                return false;
            }
        }
        true
    }

    /// Handles the next message, without settling. Returns `false` on timeout.
    pub fn read_message(&mut self, time: Duration) -> bool {
        let Some(message) = self.connection.receive(time) else {
            return false;
        };
        // Only responses have no method.
        let Some(method) = message["method"].as_str() else {
            self.handle_response(message);
            return true;
        };
        match method {
            "textDocument/publishDiagnostics" => self.handle_diagnostics(&message["params"]),
            "gantrycd/status" => self.status = message["params"].clone(),
            _ if !message["id"].is_null() => self.handle_request(method, &message),
            // Other notifications are only stored, for the test to take.
            _ => {}
        }
        self.messages.push(message);
        true
    }

    /// Responds to a request from the server with null, unless the test wants to answer it.
    fn handle_request(&mut self, method: &str, request: &Value) {
        if self.options.manual_methods.contains(&method) {
            self.server_requests.push(request.clone());
            return;
        }
        let result = match request["params"]["items"].as_array() {
            // `workspace/configuration` needs one answer for each section.
            Some(sections) => json!(vec![Value::Null; sections.len()]),
            None => Value::Null,
        };
        self.connection.respond(&request["id"], result);
        if method == "workspace/diagnostic/refresh" {
            self.pull_workspace();
        }
    }

    fn handle_response(&mut self, response: Value) {
        let id = response["id"].as_i64().unwrap_or_default();
        assert!(
            self.unanswered.remove(&id).is_some(),
            "a response to an unknown request: {response}"
        );
        if !self.handle_report(id, &response) {
            self.responses.insert(id, response);
        }
    }

    /// Waits for a request's raw JSON-RPC response. Unlike [`Self::answer`], this sends nothing to
    /// the server, so it also works after `exit`.
    pub fn wait_for_answer(&mut self, id: i64) -> Value {
        self.read_until(TIMEOUT, |editor| editor.responses.contains_key(&id));
        let response = self.responses.remove(&id);
        response
            .unwrap_or_else(|| panic!("timed out waiting for a response: {:?}", self.unanswered))
    }

    /// Returns the URI of a path relative to the root.
    pub fn uri(&self, file: &str) -> String {
        uri(&self.root.join(file))
    }
}

/// Formats the parameters of a message as `TYPE: TEXT`. LSP numbers the types from 1.
fn describe_message(params: &Value) -> String {
    let kinds = ["error", "warning", "information", "log"];
    let kind = kinds[params["type"].as_u64().unwrap() as usize - 1];
    format!("{kind}: {}", params["message"].as_str().unwrap())
}
