//! Implements LSP pull diagnostics for the test editor, requesting one report at a time.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use super::TestEditor;
use super::positions::name_file;

/// The file that a report covers, or `None` for a workspace report.
type Subject = Option<String>;

#[derive(Default)]
pub(super) struct PulledReports {
    /// The `resultId` of each file's last report.
    result_ids: BTreeMap<String, Value>,
    /// The ID and subject of the request in flight.
    requested: Option<(i64, Subject)>,
    /// The reports that must still be requested.
    outdated: BTreeSet<Subject>,
}

impl TestEditor {
    /// Queues a request for a file's diagnostics, or the workspace's if `file` is `None`. Does
    /// nothing unless the editor uses pull diagnostics.
    pub(super) fn pull(&mut self, file: Option<&str>) {
        if self.options.pulls_diagnostics {
            self.pulled.outdated.insert(file.map(str::to_owned));
            self.request_next_report();
        }
    }

    fn request_next_report(&mut self) {
        // Closed files are covered by the workspace report.
        let is_needed =
            |subject: &Subject| subject.iter().all(|it| self.documents.contains_key(it));
        self.pulled.outdated.retain(is_needed);
        if self.pulled.requested.is_none()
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
            self.pulled.requested = Some((id, subject));
        }
    }

    /// Stores a response if it is the report that we requested, and returns whether it was.
    pub(super) fn handle_report(&mut self, id: i64, answer: &Value) -> bool {
        let Some((_, subject)) = self.pulled.requested.take_if(|(open, _)| *open == id) else {
            return false;
        };
        assert!(answer["error"].is_null(), "{answer}");
        let result = &answer["result"];
        match subject {
            // The file was closed since the request.
            Some(file) if !self.documents.contains_key(&file) => {}
            Some(file) => self.store_report(&file, result),
            None => {
                for report in result["items"].as_array().expect("a report has items") {
                    self.store_report(&name_file(&self.root, &report["uri"]), report);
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
        let is_outdated = versions.is_some_and(|(own, reported)| own != reported)
            || self.pulled.outdated.contains(&Some(file.to_owned()));
        if report["kind"] == "full" && !is_outdated {
            self.pulled
                .result_ids
                .insert(file.to_owned(), report["resultId"].clone());
            self.store_diagnostics(file, version, &report["items"]);
        }
    }
}
