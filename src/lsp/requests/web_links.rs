//! The `gantrycd.openLink` command, which opens a web page in the browser.
//!
//! Code lenses and quick fixes use it when the other stack in a finding or dependency lives in a
//! different repository, so there is no local file to jump to.

use std::sync::Arc;

use gantrycd_inputs::published::is_web_link;
use serde::Deserialize;
use serde_json::{Value, json};
use tower_lsp::jsonrpc::{Error, Result};
use tower_lsp::ls_types::{self as lsp, Uri};

use crate::runtime::tasks;
use crate::session::Session;
use crate::session::notice::open_externally;

pub(crate) const COMMAND: &str = "gantrycd.openLink";

#[derive(Deserialize)]
pub(crate) struct OpenLinkArguments {
    url: String,
}

/// Builds the command that a code lens or code action uses to open `url`.
pub(crate) fn open_command(title: String, url: &str) -> lsp::Command {
    lsp::Command::new(title, COMMAND.to_owned(), Some(vec![json!({ "url": url })]))
}

/// Asks the client to open a web link. If the client can't, the link is shown in a message instead.
pub(crate) fn execute(session: Arc<Session>, arguments: OpenLinkArguments) -> Result<Value> {
    let OpenLinkArguments { url } = arguments;
    let uri = match url.parse::<Uri>() {
        Ok(uri) if is_web_link(&url) => uri,
        _ => return Err(Error::invalid_params("`url` must be a link to a web page")),
    };
    let message = format!("The other stack is at {url}");
    // Use a separate task, because a handler must not wait for the client.
    tasks::spawn(open_externally(session, Some(uri), message));
    Ok(Value::Null)
}
