//! The `gantrycd.openLink` command, which opens a web page in the browser or a recipe in the editor.
//!
//! Code lenses and quick fixes use a web page when the other stack in a finding or dependency lives
//! in a different repository, so there is no local file to jump to.

use std::sync::Arc;

use gantrycd_checks::steps::Recipe;
use gantrycd_inputs::published::is_web_link;
use serde::Deserialize;
use serde_json::{Value, json};
use tower_lsp::jsonrpc::{Error, Result};
use tower_lsp::ls_types::{self as lsp, Uri};

use crate::protocol::help_pages;
use crate::runtime::tasks;
use crate::session::Session;
use crate::session::notice::open_externally;

pub(crate) const COMMAND: &str = "gantrycd.openLink";

#[derive(Deserialize)]
#[serde(untagged)]
pub(crate) enum OpenLinkArguments {
    Web { url: String },
    Recipe { recipe: String },
}

/// Builds the command that a code lens or code action uses to open `url`.
pub(crate) fn open_command(title: String, url: &str) -> lsp::Command {
    lsp::Command::new(title, COMMAND.to_owned(), Some(vec![json!({ "url": url })]))
}

pub(crate) fn recipe_command(recipe: Recipe) -> lsp::Command {
    let title = format!("Open the recipe \"{}\"", recipe.title());
    lsp::Command::new(
        title,
        COMMAND.to_owned(),
        Some(vec![json!({ "recipe": recipe.name() })]),
    )
}

fn open_recipe(session: Arc<Session>, name: &str) -> Result<Value> {
    let uri = help_pages::uri(name).ok_or_else(|| {
        Error::invalid_params(format!(
            "can't open the recipe: run `gantrycd-ls explain {name}`"
        ))
    })?;
    let params = lsp::ShowDocumentParams {
        uri: uri.clone(),
        external: None,
        take_focus: Some(true),
        selection: None,
    };
    tasks::spawn(async move { _ = session.client.show_document(params).await });
    Ok(Value::Null)
}

/// Asks the client to open a web link. If the client can't, the link is shown in a message instead.
pub(crate) fn execute(session: Arc<Session>, arguments: OpenLinkArguments) -> Result<Value> {
    let url = match arguments {
        OpenLinkArguments::Web { url } => url,
        OpenLinkArguments::Recipe { recipe } => return open_recipe(session, &recipe),
    };
    let uri = match url.parse::<Uri>() {
        Ok(uri) if is_web_link(&url) => uri,
        _ => return Err(Error::invalid_params("`url` must be a link to a web page")),
    };
    let message = format!("The other stack is at {url}");
    // Use a separate task, because a handler must not wait for the client.
    tasks::spawn(open_externally(session, Some(uri), message));
    Ok(Value::Null)
}
