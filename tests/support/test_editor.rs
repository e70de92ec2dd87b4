//! A simulated editor that drives the real language server in tests.
//!
//! ```ignore
//! let mut editor = TestEditor::start(workspace.root());
//! editor.replace("a/main.tf", "orders", "sales");
//! assert_eq!(editor.problems("b/main.tf"), ["4 error duplicate-identity"]);
//! ```
//!
//! Before it returns anything to the test, the editor *settles*: it reports the files that changed
//! on disk and waits until the server is idle. The server's clock is frozen except during
//! [`TestEditor::advance`], so a test can also assert that nothing happens.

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
    /// Planning stacks, both in the first analysis and after an edit to a widely shared module.
    Plans,
    /// The background job that compares stacks with each other and with the base revision.
    Job,
    /// The delivery of a base revision that was read from Git.
    Git,
    /// The debounce delays after a keystroke or a file event. They are normally skipped, but while
    /// held they only end when the test advances the clock.
    Pauses,
    /// Keeps settling from waiting for state fetches or the organization index, for tests in which
    /// a mock or tool deliberately doesn't respond.
    Network,
}

pub struct TestEditor {
    pub connection: Connection,
    root: PathBuf,
    options: builder::Options,
    /// The capabilities from the server's response to `initialize`.
    pub server_capabilities: Value,
    disk: DiskScan,
    documents: BTreeMap<String, Document>,
    diagnostics: BTreeMap<String, FileDiagnostics>,
    pulled: PulledReports,
    status: Value,
    /// Notifications and requests from the server that the test hasn't taken yet.
    messages: Vec<Value>,
    /// The server's requests that the test must answer.
    questions: Vec<Value>,
    /// The method of each request that the server hasn't answered yet, by request ID.
    unanswered: BTreeMap<i64, String>,
    answers: BTreeMap<i64, Value>,
    held: BTreeSet<Hold>,
    /// The ID of the pending request sent by [`Self::release_in_background`], if any.
    open_release: Option<i64>,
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
        self.run_server(Duration::ZERO);
    }

    /// Advances the server's clock, firing the timers that expire and waiting for their work.
    pub fn advance(&mut self, time: Duration) {
        self.settle();
        self.run_server(time);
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
        self.open_release = Some(self.send_settle(Duration::ZERO));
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

    fn run_server(&mut self, mut time: Duration) {
        // With a real clock, the server doesn't support `gantrycd/settle`. Benchmarks read the
        // messages themselves.
        if self.options.has_real_clock {
            return;
        }
        // Finish the pending settle request first. With two in flight, one could report that the
        // server is idle while the other is firing a timer.
        if let Some(id) = self.open_release.take() {
            self.wait_for_answer(id);
        }
        loop {
            let id = self.send_settle(std::mem::take(&mut time));
            let sent_count = self.connection.sent_count();
            let answer = self.wait_for_answer(id);
            assert!(answer["error"].is_null(), "{answer}");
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
        let open = self.questions.iter().filter(|it| it["method"] == method);
        open.map(|question| question["params"].clone()).collect()
    }

    /// Answers the server's oldest open request with this method, and returns its parameters.
    #[track_caller]
    pub fn answer_question(&mut self, method: &str, result: Value) -> Value {
        self.settle();
        let Some(position) = self.questions.iter().position(|it| it["method"] == method) else {
            panic!("no open {method}; messages: {:#?}", self.messages);
        };
        let mut question = self.questions.remove(position);
        self.connection.respond(&question["id"], result);
        self.settle();
        question["params"].take()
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
        let Some(method) = message["method"].as_str() else {
            self.handle_answer(message);
            return true;
        };
        match method {
            "textDocument/publishDiagnostics" => self.handle_diagnostics(&message["params"]),
            "gantrycd/status" => self.status = message["params"].clone(),
            _ if !message["id"].is_null() => self.handle_request(method, &message),
            _ => {}
        }
        self.messages.push(message);
        true
    }

    fn handle_request(&mut self, method: &str, request: &Value) {
        if self.options.questions.contains(&method) {
            self.questions.push(request.clone());
            return;
        }
        let result = match request["params"]["items"].as_array() {
            // `workspace/configuration` needs one answer for each section.
            Some(sections) => json!(vec![Value::Null; sections.len()]),
            None => Value::Null,
        };
        self.connection.respond(&request["id"], result);
        if method == "workspace/diagnostic/refresh" {
            self.pull(None);
        }
    }

    fn handle_answer(&mut self, answer: Value) {
        let id = answer["id"].as_i64().unwrap_or_default();
        assert!(
            self.unanswered.remove(&id).is_some(),
            "an answer without an open request: {answer}"
        );
        if !self.handle_report(id, &answer) {
            self.answers.insert(id, answer);
        }
    }

    /// Waits for a request's raw JSON-RPC response. Unlike [`Self::answer`], this sends nothing to
    /// the server, so it also works after `exit`.
    pub fn wait_for_answer(&mut self, id: i64) -> Value {
        self.read_until(TIMEOUT, |editor| editor.answers.contains_key(&id));
        let answer = self.answers.remove(&id);
        answer.unwrap_or_else(|| panic!("the server hangs: {:?}", self.unanswered))
    }

    /// Returns the URI of a path relative to the root.
    pub fn uri(&self, file: &str) -> String {
        uri(&self.root.join(file))
    }
}

fn describe_message(params: &Value) -> String {
    let kinds = ["error", "warning", "information", "log"];
    let kind = kinds[params["type"].as_u64().unwrap() as usize - 1];
    format!("{kind}: {}", params["message"].as_str().unwrap())
}
