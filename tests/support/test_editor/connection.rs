//! Spawns the language server and exchanges LSP messages with it over standard input and output.

use std::io::{BufRead, BufReader, Read, Write};
use std::process::{Child, ChildStdin, ChildStdout, Command, Stdio};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::thread;
use std::time::{Duration, Instant};

use serde_json::{Value, json};

use crate::states::SECRET;
use crate::tools::wait_or_kill;

/// How long to wait for the server. This is generous, because it only exists to end a hung test.
pub(super) const TIMEOUT: Duration = Duration::from_secs(300);

/// A running server and the pipes to it.
///
/// Output is only consumed while a test is waiting for a message, so the tests also exercise a
/// server that is blocked on a full pipe.
pub struct Connection {
    server: Child,
    stdin: Option<ChildStdin>,
    messages: Receiver<Vec<u8>>,
    /// The number of messages sent so far, from which request IDs are derived.
    sent_count: i64,
    /// When the last message was sent and received, so that benchmarks can exclude the time spent
    /// in the test editor.
    pub sent_at: Instant,
    pub received_at: Instant,
}

impl Connection {
    pub fn start(command: &mut Command) -> Self {
        command.stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut server = command.spawn().unwrap();
        let mut stdout = BufReader::new(server.stdout.take().unwrap());
        let (sender, messages) = mpsc::sync_channel(0);
        // Read on a separate thread, because a channel supports timeouts and a pipe doesn't.
        thread::spawn(move || {
            while let Some(body) = read_body(&mut stdout)
                && sender.send(body).is_ok()
            {}
        });
        Self {
            stdin: server.stdin.take(),
            server,
            messages,
            sent_count: 0,
            sent_at: Instant::now(),
            received_at: Instant::now(),
        }
    }

    pub fn process_id(&self) -> u32 {
        self.server.id()
    }

    pub(super) fn sent_count(&self) -> i64 {
        self.sent_count
    }

    /// Sends a request and returns its ID.
    pub fn send_request(&mut self, method: &str, params: Value) -> i64 {
        let id = self.sent_count + 1;
        self.send_call(
            json!({ "jsonrpc": "2.0", "id": id, "method": method }),
            params,
        );
        id
    }

    pub fn notify(&mut self, method: &str, params: Value) {
        self.send_call(json!({ "jsonrpc": "2.0", "method": method }), params);
    }

    pub fn respond(&mut self, id: &Value, result: Value) {
        let response = json!({ "jsonrpc": "2.0", "id": id, "result": result });
        self.send(response.to_string().as_bytes());
    }

    /// Sends a request or notification, leaving out `params` if it is null.
    fn send_call(&mut self, mut call: Value, params: Value) {
        if !params.is_null() {
            call["params"] = params;
        }
        self.send(call.to_string().as_bytes());
    }

    /// Sends arbitrary bytes as a message body, preceded by a correct `Content-Length` header.
    pub fn send(&mut self, body: &[u8]) {
        self.sent_count += 1;
        self.sent_at = Instant::now();
        let header = format!("Content-Length: {}\r\n\r\n", body.len());
        self.write(&[header.as_bytes(), body].concat());
    }

    /// Writes raw bytes to the server, without a header.
    pub fn write(&mut self, bytes: &[u8]) {
        let stdin = self.stdin.as_mut().expect("standard input should be open");
        stdin.write_all(bytes).unwrap();
    }

    pub fn close_input(&mut self) {
        self.stdin = None;
    }

    /// Returns the next message, or `None` if none arrives in time.
    pub fn receive(&mut self, time: Duration) -> Option<Value> {
        match self.messages.recv_timeout(time) {
            Ok(body) => {
                let message = parse_body(&body);
                self.received_at = Instant::now();
                Some(message)
            }
            Err(RecvTimeoutError::Timeout) => None,
            Err(RecvTimeoutError::Disconnected) => panic!("the server exited unexpectedly"),
        }
    }

    /// Returns the exit code, or `None` if the server had to be killed.
    pub fn wait_for_exit(&mut self) -> Option<i32> {
        let deadline = Instant::now() + TIMEOUT;
        // Drain the remaining messages, and check them for secrets too.
        while let Ok(body) = self.messages.recv_timeout(TIMEOUT) {
            parse_body(&body);
        }
        wait_or_kill(&mut self.server, deadline).code()
    }
}

impl Drop for Connection {
    fn drop(&mut self) {
        _ = self.server.kill();
        _ = self.server.wait();
    }
}

/// Parses a message, and asserts that it doesn't leak the secret planted in test state files.
fn parse_body(body: &[u8]) -> Value {
    let text = str::from_utf8(body).expect("messages should be UTF-8");
    assert!(
        !text.contains(SECRET),
        "the server leaked a secret from a state file: {text}"
    );
    serde_json::from_str(text).expect("messages should be JSON")
}

/// Reads the body of the next message, or returns `None` at the end of the stream.
fn read_body(from: &mut BufReader<ChildStdout>) -> Option<Vec<u8>> {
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
    let mut body = vec![0; length.expect("messages should have a Content-Length")];
    from.read_exact(&mut body).ok()?;
    Some(body)
}
