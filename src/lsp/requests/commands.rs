//! Handles `workspace/executeCommand` by dispatching to the `gantrycd.*` commands, which explain a
//! resource, render the stack graph, fetch state, report state status and open web links. Each
//! command takes at most one argument, a JSON object.

use std::sync::Arc;

use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use tower_lsp::jsonrpc::{Error, Result};
use tower_lsp::ls_types::ExecuteCommandParams;

use super::Server;
use super::explain;
use super::graph;
use super::web_links;
use crate::session::notice::notice_text;
use crate::sources::state_fetch;

pub(crate) const ALL: &[&str] = &[
    explain::COMMAND,
    graph::COMMAND,
    state_fetch::REFRESH_COMMAND,
    state_fetch::STATUS_COMMAND,
    web_links::COMMAND,
];

/// Runs a command. Any error message is escaped, because editors show it in a notification.
pub(crate) async fn execute(server: Arc<Server>, params: ExecuteCommandParams) -> Result<Value> {
    run_command(server, params).await.map_err(|error| Error {
        message: notice_text(&error.message).into(),
        ..error
    })
}

async fn run_command(server: Arc<Server>, params: ExecuteCommandParams) -> Result<Value> {
    let token = params.work_done_progress_params.work_done_token;
    let argument = params
        .arguments
        .into_iter()
        .next()
        .unwrap_or_else(|| json!({}));
    match &*params.command {
        explain::COMMAND => explain::execute(server, parse(argument)?).await,
        graph::COMMAND => graph::execute(server, parse(argument)?).await,
        state_fetch::REFRESH_COMMAND => {
            let result =
                state_fetch::execute_refresh(server.fetcher.clone(), argument, token).await;
            result.map_err(|error| Error::invalid_params(error.to_string()))
        }
        state_fetch::STATUS_COMMAND => {
            Ok(state_fetch::execute_status(server.fetcher.clone()).await)
        }
        web_links::COMMAND => web_links::execute(server.session.clone(), parse(argument)?),
        other => Err(Error::invalid_params(format!("unknown command {other}"))),
    }
}

fn parse<T: DeserializeOwned>(argument: Value) -> Result<T> {
    serde_json::from_value(argument).map_err(|error| Error::invalid_params(error.to_string()))
}
