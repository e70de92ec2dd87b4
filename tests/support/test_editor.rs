//! A simulated editor that drives the real language server in tests.
//!
//! ```ignore
//! let mut editor = TestEditor::start(workspace.root());
//! editor.replace("a/main.tf", "orders", "sales");
//! assert_eq!(editor.problems("b/main.tf"), ["4 error duplicate-identity"]);
//! ```
//!
//! Before each read, the editor reports changed files and waits until the server is idle. The
//! server's clock is frozen except during [`TestEditor::advance`], so a test can also assert that
//! nothing happens.

mod builder;
mod connection;
mod diagnostics;
mod disk;
mod documents;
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
pub use positions::{format_range, range, uri};
use pull::PulledReports;

/// A step of the server that waits until the test releases it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize)]
pub enum Hold {
    /// The plans of the first analysis, and those of a widely shared module.
    Plans,
    /// The comparison of stacks and the review.
    Job,
    /// The answer of git about a base.
    Git,
    /// The end of the short pauses after a key or a file event, unless the test adds their time.
    Pauses,
    /// The test holds its own mock or tool, so reads do not wait for fetches or the index.
    Network,
}

pub struct TestEditor {
    pub connection: Connection,
    root: PathBuf,
    options: builder::Options,
    /// The answer to `initialize`.
    pub server_capabilities: Value,
    disk: DiskScan,
    documents: BTreeMap<String, Document>,
    diagnostics: BTreeMap<String, FileDiagnostics>,
    pulled: PulledReports,
    status: Value,
    /// The server's notifications and requests that the test has not taken.
    messages: Vec<Value>,
    /// The server's requests that the test must answer.
    questions: Vec<Value>,
    /// The methods of our open requests, by id.
    unanswered: BTreeMap<i64, String>,
    answers: BTreeMap<i64, Value>,
    held: BTreeSet<Hold>,
    /// The id of the request of [`Self::release_in_background`], until the next read.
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

    /// Waits until the server is done. A test needs this only before it reads something else than the
    /// editor, or to keep two changes apart.
    pub fn settle(&mut self) {
        self.report_disk_changes();
        self.run_server(Duration::ZERO);
    }

    /// Lets time pass in the server. Each timer on the way ends, and its work is done.
    pub fn advance(&mut self, time: Duration) {
        self.settle();
        self.run_server(time);
    }

    /// Holds a step for all later changes.
    pub fn hold(&mut self, step: Hold) {
        self.settle();
        self.held.insert(step);
        self.settle();
    }

    /// Lets a step continue, after the server has done all that it can without it.
    pub fn release(&mut self, step: Hold) {
        self.release_in_background(step);
        self.settle();
    }

    /// Like [`Self::release`], but returns at once, so that the step runs beside the next changes.
    pub fn release_in_background(&mut self, step: Hold) {
        self.settle();
        assert!(self.held.remove(&step), "{step:?} is not held");
        self.open_release = Some(self.send_settle(Duration::ZERO));
    }

    /// Waits for an event that the server cannot know of: one of the real watcher, or one while
    /// [`Hold::Network`] is held. The condition must be the whole expected state.
    #[track_caller]
    pub fn wait_until(&mut self, condition: &str, mut is_met: impl FnMut(&mut Self) -> bool) {
        tools::wait_until(condition, || {
            self.settle();
            is_met(self)
        });
    }

    fn run_server(&mut self, mut time: Duration) {
        // A benchmark has no signal, and reads the messages itself.
        if self.options.has_real_clock {
            return;
        }
        // One request could answer while another one starts the work of a timer.
        if let Some(id) = self.open_release.take() {
            self.wait_for_answer(id);
        }
        loop {
            let id = self.send_settle(std::mem::take(&mut time));
            let sent_count = self.connection.sent_count();
            let answer = self.wait_for_answer(id);
            assert!(answer["error"].is_null(), "{answer}");
            // Our answers to the server can give it further work.
            if self.connection.sent_count() == sent_count {
                return;
            }
        }
    }

    /// A count of `check --stats`, such as `plans`, since the start of the server.
    pub fn count_work(&mut self, name: &str) -> u64 {
        self.settle();
        let id = self.send_settle(Duration::ZERO);
        self.wait_for_answer(id)["result"][name].as_u64().unwrap()
    }

    fn send_settle(&mut self, time: Duration) -> i64 {
        let params = json!({ "milliseconds": time.as_millis() as u64, "held": self.held });
        self.send_request("gantrycd/settle", params)
    }

    /// The last `gantrycd/status`, or null.
    pub fn status(&mut self) -> Value {
        self.settle();
        self.status.clone()
    }

    /// Takes the parameters of the server's messages with this method, oldest first.
    pub fn take(&mut self, method: &str) -> Vec<Value> {
        self.settle();
        self.messages
            .extract_if(.., |message| message["method"] == method)
            .map(|mut message| message["params"].take())
            .collect()
    }

    /// Takes all notifications and requests of the server, oldest first.
    pub fn take_all(&mut self) -> Vec<Value> {
        self.settle();
        std::mem::take(&mut self.messages)
    }

    /// Checks that the test has taken each message of the server.
    #[track_caller]
    pub fn assert_silent(&mut self) {
        let messages = self.take_all();
        assert!(messages.is_empty(), "{messages:#?}");
    }

    /// Takes the messages that the user sees, as `warning: TEXT`. They have no buttons.
    pub fn take_notices(&mut self) -> Vec<String> {
        let notices = self.take("window/showMessage");
        notices.iter().map(describe_message).collect()
    }

    /// Takes the lines of the log, as `warning: TEXT`.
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

    /// The parameters of the server's requests with this method that wait for the test.
    pub fn open_questions(&mut self, method: &str) -> Vec<Value> {
        self.settle();
        let open = self.questions.iter().filter(|it| it["method"] == method);
        open.map(|question| question["params"].clone()).collect()
    }

    /// Answers the oldest of them, and returns its parameters.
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

    /// Checks that the server has reported no error that the test has not taken, and ends it.
    pub fn finish(mut self) {
        let mut errors = [self.take_notices(), self.take_log()].concat();
        errors.retain(|message| message.starts_with("error: "));
        assert!(errors.is_empty(), "{errors:#?}");
        assert!(self.request("shutdown", Value::Null).is_null());
        self.notify("exit", Value::Null);
        assert_eq!(self.connection.wait_for_exit(), Some(0));
    }

    /// For benchmarks: handles messages until a condition is met. `false` if the time is over first.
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

    /// For benchmarks: handles the next message. `false` if there is none in this time.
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

    /// Waits for a whole answer. Unlike [`Self::answer`], it sends nothing, so it works after `exit`.
    pub fn wait_for_answer(&mut self, id: i64) -> Value {
        self.read_until(TIMEOUT, |editor| editor.answers.contains_key(&id));
        let answer = self.answers.remove(&id);
        answer.unwrap_or_else(|| panic!("the server hangs: {:?}", self.unanswered))
    }

    /// The URI of a path below the root.
    pub fn uri(&self, file: &str) -> String {
        uri(&self.root.join(file))
    }
}

fn describe_message(params: &Value) -> String {
    let kinds = ["error", "warning", "information", "log"];
    let kind = kinds[params["type"].as_u64().unwrap() as usize - 1];
    format!("{kind}: {}", params["message"].as_str().unwrap())
}
