//! Shows notifications and prompts in the editor, such as the question of whether to fetch remote
//! state, with fallbacks for clients that lack buttons or can't open links.
//!
//! Messages can include names from an untrusted repository, so they are all sanitized by
//! [`notice_text`].

use std::collections::HashMap;
use std::sync::Arc;

use gantrycd_base::text::escape_control_characters;
use tower_lsp::Client;
use tower_lsp::ls_types::{
    MessageActionItem, MessageActionItemProperty, MessageType, ShowDocumentParams, Uri,
};

use crate::runtime::tasks;
use crate::session::Session;

pub(crate) async fn show_notice(client: &Client, kind: MessageType, message: &str) {
    client.show_message(kind, notice_text(message)).await;
}

impl Session {
    /// Shows a notification without waiting for the client.
    pub(crate) fn notify(&self, kind: MessageType, message: String) {
        let client = self.client.clone();
        tasks::spawn(async move { show_notice(&client, kind, &message).await });
    }
}

/// A button in a prompt.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct Button {
    /// Lets an editor plugin recognize the button regardless of its wording.
    pub id: &'static str,
    pub title: &'static str,
}

impl Button {
    pub(crate) const fn new(id: &'static str, title: &'static str) -> Self {
        Self { id, title }
    }
}

/// Shows a message with buttons, and returns the one that the user chose. Returns `None` if the
/// prompt was dismissed, or if the client doesn't support buttons and only shows the message.
pub(crate) async fn ask(
    session: &Session,
    kind: MessageType,
    message: &str,
    buttons: &[Button],
) -> Option<Button> {
    if !session.capabilities().shows_buttons {
        show_notice(&session.client, kind, message).await;
        return None;
    }
    let items = buttons.iter().map(|button| {
        let id = MessageActionItemProperty::String(button.id.to_owned());
        MessageActionItem {
            title: button.title.to_owned(),
            properties: HashMap::from([("id".to_owned(), id)]),
        }
    });
    let client = &session.client;
    let answer = client.show_message_request(kind, notice_text(message), Some(items.collect()));
    let chosen = answer.await.ok()??;
    // Clients only have to send back the title.
    buttons.iter().copied().find(|it| it.title == chosen.title)
}

/// Asks the client to open `uri` in the system's default application. If that isn't possible, shows
/// `message` instead.
pub(crate) async fn open_externally(session: Arc<Session>, uri: Option<Uri>, message: String) {
    if let Some(uri) = uri
        && session.capabilities().shows_documents
    {
        let shown = session.client.show_document(ShowDocumentParams {
            uri,
            external: Some(true),
            take_focus: Some(true),
            selection: None,
        });
        if shown.await == Ok(true) {
            return;
        }
    }
    show_notice(&session.client, MessageType::INFO, &message).await;
}

/// Sanitizes a message for use in a notification. VS Code renders `[label](target)` as a link,
/// which can run any editor command. There is no way to escape this syntax, so we insert a space
/// between the brackets.
pub(crate) fn notice_text(message: &str) -> String {
    escape_control_characters(message).replace("](", "] (")
}
