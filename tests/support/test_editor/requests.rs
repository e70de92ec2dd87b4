//! Sends LSP requests from the test editor and collects the responses.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::{TestEditor, range};

impl TestEditor {
    /// Sends a request that must succeed to a server that is done, and returns its result.
    #[track_caller]
    pub fn request(&mut self, method: &str, params: Value) -> Value {
        match self.try_request(method, params) {
            Ok(result) => result,
            Err(error) => panic!("{method}: {error}"),
        }
    }

    /// The same for a request that may fail. The error has `code` and `message`.
    #[track_caller]
    pub fn try_request(&mut self, method: &str, params: Value) -> Result<Value, Value> {
        self.settle();
        self.request_at_once(method, params)
    }

    /// The same for a request that must fail. Returns the code of the error.
    #[track_caller]
    pub fn request_error(&mut self, method: &str, params: Value) -> i64 {
        let error = self.try_request(method, params).expect_err(method);
        error["code"].as_i64().unwrap()
    }

    /// Sends a request right behind the last change, so the server itself must wait for its analysis.
    #[track_caller]
    pub fn request_at_once(&mut self, method: &str, params: Value) -> Result<Value, Value> {
        let id = self.send_request(method, params);
        self.answer(id)
    }

    /// Sends a request at once, and returns its id.
    pub fn send_request(&mut self, method: &str, params: Value) -> i64 {
        let id = self.connection.send_request(method, params);
        self.unanswered.insert(id, method.to_owned());
        id
    }

    /// Takes the result or the error of a request.
    #[track_caller]
    pub fn answer(&mut self, id: i64) -> Result<Value, Value> {
        assert!(
            self.is_answered(id) || self.options.has_real_clock,
            "the server is done, but {} has no answer",
            self.unanswered[&id]
        );
        split_answer(self.wait_for_answer(id))
    }

    pub fn is_answered(&mut self, id: i64) -> bool {
        self.settle();
        !self.unanswered.contains_key(&id)
    }

    /// Takes all answers, by id. No request may still be open.
    pub fn take_answers(&mut self) -> BTreeMap<i64, Result<Value, Value>> {
        self.settle();
        assert!(
            self.unanswered.is_empty(),
            "no answer: {:?}",
            self.unanswered
        );
        let answers = std::mem::take(&mut self.answers).into_iter();
        answers
            .map(|(id, answer)| (id, split_answer(answer)))
            .collect()
    }

    pub fn cancel(&mut self, id: i64) {
        self.notify("$/cancelRequest", json!({ "id": id }));
    }

    pub fn notify(&mut self, method: &str, params: Value) {
        self.connection.notify(method, params);
    }

    /// The parameters of a request about a cursor.
    pub fn position_params(&self, file: &str, line: u32, character: u32) -> Value {
        let mut params = self.document_params(file);
        params["position"] = json!({ "line": line, "character": character });
        params
    }

    /// Sends a request about a byte of an open document at once, and returns its id.
    pub fn send_request_at(&mut self, method: &str, file: &str, byte: usize) -> i64 {
        let (line, character) = self.find_position(file, byte);
        let mut params = self.position_params(file, line, character);
        if method == "textDocument/codeAction" {
            params["range"] = range([line, character, line, character]);
            params["context"] = json!({ "diagnostics": [] });
        } else if method == "textDocument/references" {
            params["context"] = json!({ "includeDeclaration": true });
        }
        self.send_request(method, params)
    }

    /// The Markdown of a hover, and its range.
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

    pub fn code_actions(&mut self, file: &str, at: [u32; 4], only: Option<&[&str]>) -> Vec<Value> {
        self.code_actions_with(file, at, json!({ "diagnostics": [], "only": only }))
    }

    pub fn code_actions_with(&mut self, file: &str, at: [u32; 4], context: Value) -> Vec<Value> {
        let mut params = self.document_params(file);
        params["range"] = range(at);
        params["context"] = context;
        let actions = self.request("textDocument/codeAction", params);
        actions.as_array().cloned().unwrap_or_default()
    }

    /// Executes a command of the server.
    #[track_caller]
    pub fn execute(&mut self, command: &str, arguments: Value) -> Result<Value, Value> {
        let params = json!({ "command": command, "arguments": arguments });
        self.try_request("workspace/executeCommand", params)
    }
}

fn split_answer(mut answer: Value) -> Result<Value, Value> {
    match answer["error"].take() {
        Value::Null => Ok(answer["result"].take()),
        error => Err(error),
    }
}
