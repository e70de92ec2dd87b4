//! Sends LSP requests from the test editor and collects the responses.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::{TestEditor, range};

impl TestEditor {
    /// Waits until the server is idle, sends a request that must succeed, and returns its result.
    #[track_caller]
    pub fn request(&mut self, method: &str, params: Value) -> Value {
        match self.try_request(method, params) {
            Ok(result) => result,
            Err(error) => panic!("{method}: {error}"),
        }
    }

    /// Like [`Self::request`], but for a request that may fail. The error is a JSON-RPC error
    /// object with `code` and `message`.
    #[track_caller]
    pub fn try_request(&mut self, method: &str, params: Value) -> Result<Value, Value> {
        self.settle();
        self.request_at_once(method, params)
    }

    /// Like [`Self::request`], but for a request that must fail. Returns the error code.
    #[track_caller]
    pub fn request_error(&mut self, method: &str, params: Value) -> i64 {
        let error = self.try_request(method, params).expect_err(method);
        error["code"].as_i64().unwrap()
    }

    /// Like [`Self::try_request`], but doesn't wait for the server first. This tests that the
    /// server itself delays its response until it has analyzed the last change.
    #[track_caller]
    pub fn request_at_once(&mut self, method: &str, params: Value) -> Result<Value, Value> {
        let id = self.send_request(method, params);
        self.answer(id)
    }

    /// Sends a request without waiting for anything, and returns its ID.
    pub fn send_request(&mut self, method: &str, params: Value) -> i64 {
        let id = self.connection.send_request(method, params);
        self.unanswered.insert(id, method.to_owned());
        id
    }

    /// Takes the result or error of a request, which must be answered by the time the server is
    /// idle.
    #[track_caller]
    pub fn answer(&mut self, id: i64) -> Result<Value, Value> {
        assert!(
            self.is_answered(id) || self.options.has_real_clock,
            "the server is idle, but hasn't responded to {}",
            self.unanswered[&id]
        );
        into_result(self.wait_for_answer(id))
    }

    /// Waits until the server is idle, and returns whether it has responded to the request.
    pub fn is_answered(&mut self, id: i64) -> bool {
        self.settle();
        !self.unanswered.contains_key(&id)
    }

    /// Takes all responses by request ID, and asserts that no request is left unanswered.
    pub fn take_answers(&mut self) -> BTreeMap<i64, Result<Value, Value>> {
        self.settle();
        assert!(
            self.unanswered.is_empty(),
            "requests without a response: {:?}",
            self.unanswered
        );
        let responses = std::mem::take(&mut self.responses).into_iter();
        responses
            .map(|(id, response)| (id, into_result(response)))
            .collect()
    }

    pub fn cancel(&mut self, id: i64) {
        self.notify("$/cancelRequest", json!({ "id": id }));
    }

    pub fn notify(&mut self, method: &str, params: Value) {
        self.connection.notify(method, params);
    }

    /// Builds `TextDocumentPositionParams` from a zero-based line and character.
    pub fn position_params(&self, file: &str, line: u32, character: u32) -> Value {
        let mut params = self.document_params(file);
        params["position"] = json!({ "line": line, "character": character });
        params
    }

    /// Like [`Self::send_request`], for a cursor at a byte offset in an open document.
    pub fn send_request_at(&mut self, method: &str, file: &str, byte: usize) -> i64 {
        let (line, character) = self.find_position(file, byte);
        let mut params = self.position_params(file, line, character);
        // These two methods require more than a position.
        if method == "textDocument/codeAction" {
            params["range"] = range([line, character, line, character]);
            params["context"] = json!({ "diagnostics": [] });
        } else if method == "textDocument/references" {
            params["context"] = json!({ "includeDeclaration": true });
        }
        self.send_request(method, params)
    }

    /// Requests a hover, and returns its Markdown and its range.
    pub fn hover(&mut self, file: &str, line: u32, character: u32) -> Option<(String, Value)> {
        let params = self.position_params(file, line, character);
        let hover = self.request("textDocument/hover", params);
        let text = hover["contents"]["value"].as_str()?.to_owned();
        assert_eq!(hover["contents"]["kind"], "markdown");
        Some((text, hover["range"].clone()))
    }

    pub fn complete(&mut self, file: &str, line: u32, character: u32) -> Value {
        let params = self.position_params(file, line, character);
        self.request("textDocument/completion", params)
    }

    /// Requests the code actions for a range, optionally limited to the kinds in `only`.
    pub fn code_actions(&mut self, file: &str, at: [u32; 4], only: Option<&[&str]>) -> Vec<Value> {
        self.code_actions_with(file, at, json!({ "diagnostics": [], "only": only }))
    }

    /// Like [`Self::code_actions`], but with a raw `CodeActionContext`.
    pub fn code_actions_with(&mut self, file: &str, at: [u32; 4], context: Value) -> Vec<Value> {
        let mut params = self.document_params(file);
        params["range"] = range(at);
        params["context"] = context;
        let actions = self.request("textDocument/codeAction", params);
        actions.as_array().cloned().unwrap_or_default()
    }

    /// Runs one of the server's commands with `workspace/executeCommand`.
    #[track_caller]
    pub fn execute(&mut self, command: &str, arguments: Value) -> Result<Value, Value> {
        let params = json!({ "command": command, "arguments": arguments });
        self.try_request("workspace/executeCommand", params)
    }
}

/// Extracts the `result` or the `error` from a JSON-RPC response.
fn into_result(mut response: Value) -> Result<Value, Value> {
    match response["error"].take() {
        Value::Null => Ok(response["result"].take()),
        error => Err(error),
    }
}
