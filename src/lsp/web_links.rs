//! The command `gantrycd.openLink`, which opens a line of another repository in the browser.

use std::sync::Arc;

use serde::Deserialize;
use serde_json::{Value, json};
use tower_lsp::jsonrpc::{Error, Result};
use tower_lsp::ls_types::{self as lsp, MessageType, Uri};

use crate::inputs::published::is_web_link;

use super::notice::show_notice;
use super::session::Session;

pub(super) const COMMAND: &str = "gantrycd.openLink";

#[derive(Deserialize)]
pub(super) struct OpenLinkArguments {
    url: String,
}

/// The command of a lens or a code action.
pub(super) fn open_command(title: String, url: &str) -> lsp::Command {
    lsp::Command {
        title,
        command: COMMAND.to_owned(),
        arguments: Some(vec![json!({ "url": url })]),
    }
}

/// A client that cannot open the link gets it in a message.
pub(super) fn execute(session: Arc<Session>, arguments: OpenLinkArguments) -> Result<Value> {
    let OpenLinkArguments { url } = arguments;
    let uri = url.parse::<Uri>().ok().filter(|_| is_web_link(&url));
    let uri = uri.ok_or_else(|| Error::invalid_params("`url` must be a link to a web page"))?;
    // a handler must not wait for the client
    tokio::spawn(async move {
        let params = lsp::ShowDocumentParams {
            uri,
            external: Some(true),
            take_focus: Some(true),
            selection: None,
        };
        let client = &session.client;
        if !session.capabilities().shows_documents || client.show_document(params).await != Ok(true)
        {
            show_notice(
                client,
                MessageType::INFO,
                &format!("The other stack is at {url}"),
            )
            .await;
        }
    });
    Ok(Value::Null)
}
