//! The command `gantrycd.openLink`, which opens a line of another repository in the browser.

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

/// The command of a lens or a code action.
pub(crate) fn open_command(title: String, url: &str) -> lsp::Command {
    lsp::Command::new(title, COMMAND.to_owned(), Some(vec![json!({ "url": url })]))
}

/// Asks the client to open a web link. A client that cannot open the link gets it in a message.
pub(crate) fn execute(session: Arc<Session>, arguments: OpenLinkArguments) -> Result<Value> {
    let OpenLinkArguments { url } = arguments;
    let uri = match url.parse::<Uri>() {
        Ok(uri) if is_web_link(&url) => uri,
        _ => return Err(Error::invalid_params("`url` must be a link to a web page")),
    };
    let message = format!("The other stack is at {url}");
    // a handler must not wait for the client
    tasks::spawn(open_externally(session, Some(uri), message));
    Ok(Value::Null)
}
