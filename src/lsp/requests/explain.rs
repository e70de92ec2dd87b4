//! The `gantrycd.explain` command, which returns a text report of everything known about a resource
//! or value. It is the editor's equivalent of `gantrycd-ls explain`.
//!
//! The argument is either `{uri, position}` or `{subject}`, where the subject uses the same syntax
//! as on the command line. The result is `{title, text, root}`, with the paths in `text` relative
//! to `root`, or `{why}` if there is nothing to explain.

use std::sync::Arc;

use gantrycd_base::text::{Encoding, qualify_stack};
use gantrycd_views::report::{Explanation, ValueReport, find_resources, render_text};
use serde::Deserialize;
use serde_json::{Value, json};
use tower_lsp::jsonrpc;
use tower_lsp::ls_types::{Position, Uri};

use super::{OpenFile, Server};
use crate::analysis::run_blocking;
use crate::analysis::view::AnalysisView;
use crate::analysis::workspace_view::WorkspaceView;
use crate::protocol::command_error::CommandError;
use crate::protocol::uri::uri_of;
use crate::session::notice::notice_text;

pub(crate) const COMMAND: &str = "gantrycd.explain";

#[derive(Deserialize)]
#[serde(untagged)]
pub(crate) enum ExplainParams {
    Cursor { uri: Uri, position: Position },
    Subject { subject: String },
}

pub(crate) async fn execute(server: Arc<Server>, params: ExplainParams) -> jsonrpc::Result<Value> {
    let view = server.analysis.view().await;
    let response = run_blocking(move || {
        let result = explain(&server, &view, &params);
        Some(result.unwrap_or_else(|reason| json!({ "why": notice_text(&reason.to_string()) })))
    });
    Ok(response.await.unwrap_or_default())
}

fn explain(
    server: &Server,
    view: &AnalysisView,
    params: &ExplainParams,
) -> Result<Value, CommandError> {
    match params {
        ExplainParams::Cursor { uri, position } => {
            let file = OpenFile::new(server, view, uri).ok_or(CommandError::ForeignFile)?;
            let at = file
                .source
                .position(file.offset(*position), Encoding::Utf32);
            let path = file.snapshot.relative(&file.path);
            let subject = format!("{path}:{}:{}", at.line + 1, at.character + 1);
            explain_subject(file.workspace, &subject)
        }
        ExplainParams::Subject { subject } => {
            let mut first_error = None;
            for workspace in &view.workspaces {
                // With several repositories open, stack names are prefixed with their repository.
                // Accept a subject without that prefix too.
                let roots = workspace.shown_roots.iter();
                let qualified =
                    roots.map(|it| qualify_stack(&workspace.snapshot.relative(it), subject));
                for subject in [subject.clone()].into_iter().chain(qualified) {
                    match explain_subject(workspace, &subject) {
                        Ok(found) => return Ok(found),
                        Err(error) => _ = first_error.get_or_insert(error),
                    }
                }
            }
            Err(first_error.unwrap_or(CommandError::NoWorkspace))
        }
    }
}

fn explain_subject(workspace: &WorkspaceView, subject: &str) -> Result<Value, CommandError> {
    let snapshot = &workspace.snapshot;
    if let Some(report) = ValueReport::find(snapshot, subject, None) {
        return Ok(
            json!({ "title": subject, "text": report.to_text(), "root": uri_of(&snapshot.root) }),
        );
    }
    let found = find_resources(snapshot, subject, &snapshot.root, None)?;
    let findings: Vec<_> = workspace.problems.findings.all().cloned().collect();
    let reports: Vec<_> = found
        .matches
        .iter()
        .map(|it| Explanation::new(snapshot, &findings, it))
        .collect();
    let title = match &reports[..] {
        [report] => report.address.to_string(),
        _ => subject.to_owned(),
    };
    let text = render_text(snapshot, subject, &found, &reports, false);
    Ok(json!({ "title": title, "text": text, "root": uri_of(&snapshot.root) }))
}
