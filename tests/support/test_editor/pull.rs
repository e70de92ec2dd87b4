//! Implements LSP pull diagnostics for the test editor, in which the client requests a *report* of
//! the diagnostics for one file or the whole workspace, instead of waiting for the server to push
//! them. Requests are queued, and sent one at a time.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use super::TestEditor;
use super::positions::relative_path;

/// The file that a report covers, or `None` for a workspace report.
type Subject = Option<String>;

#[derive(Default)]
pub(super) struct PulledReports {
    /// The `resultId` of each file's last report.
    result_ids: BTreeMap<String, Value>,
    /// The ID and subject of the request in flight.
    in_flight: Option<(i64, Subject)>,
    /// The reports that must still be requested.
    outdated: BTreeSet<Subject>,
}

impl TestEditor {
    pub(super) fn pull_file(&mut self, file: &str) {
        self.pull(Some(file.to_owned()));
    }

    pub(super) fn pull_workspace(&mut self) {
        self.pull(None);
    }

    /// Queues a request for a report. Does nothing unless the editor uses pull diagnostics.
    fn pull(&mut self, subject: Subject) {
        if self.options.pulls_diagnostics {
            self.pulled.outdated.insert(subject);
            self.request_next_report();
        }
    }

    /// Sends the next queued request, unless one is already in flight.
    fn request_next_report(&mut self) {
        let is_needed = |subject: &Subject| match subject {
            // Closed files are covered by the workspace report.
            Some(file) => self.documents.contains_key(file),
            None => true,
        };
        self.pulled.outdated.retain(is_needed);
        if self.pulled.in_flight.is_none()
            && let Some(subject) = self.pulled.outdated.pop_first()
        {
            let result_ids = &self.pulled.result_ids;
            let id = if let Some(file) = &subject {
                let mut params = self.document_params(file);
                params["previousResultId"] = json!(result_ids.get(file));
                self.send_request("textDocument/diagnostic", params)
            } else {
                let known: Vec<_> = result_ids
                    .iter()
                    .map(|(file, id)| json!({ "uri": self.uri(file), "value": id }))
                    .collect();
                self.send_request(
                    "workspace/diagnostic",
                    json!({ "previousResultIds": known }),
                )
            };
            self.pulled.in_flight = Some((id, subject));
        }
    }

    /// Stores a response if it is the report that we requested, and returns whether it was.
    pub(super) fn handle_report(&mut self, id: i64, response: &Value) -> bool {
        let Some((_, subject)) = self.pulled.in_flight.take_if(|(open, _)| *open == id) else {
            return false;
        };
        assert!(response["error"].is_null(), "{response}");
        let result = &response["result"];
        match subject {
            // The file was closed since the request.
            Some(file) if !self.documents.contains_key(&file) => {}
            Some(file) => self.store_report(&file, result),
            None => {
                for report in result["items"]
                    .as_array()
                    .expect("a workspace report should have items")
                {
                    self.store_report(&relative_path(&self.root, &report["uri"]), report);
                }
            }
        }
        self.request_next_report();
        true
    }

    /// Stores a file's diagnostics, unless they are unchanged or the file has been edited since.
    fn store_report(&mut self, file: &str, report: &Value) {
        let version = self.documents.get(file).map(|document| document.version);
        let versions = version.zip(report["version"].as_i64());
        let is_outdated = versions.is_some_and(|(current, reported)| current != reported)
            || self.pulled.outdated.contains(&Some(file.to_owned()));
        if report["kind"] == "full" && !is_outdated {
            self.pulled
                .result_ids
                .insert(file.to_owned(), report["resultId"].clone());
            self.store_diagnostics(file, version, &report["items"]);
        }
    }
}
