//! Messages that the editor shows in a notification.

use std::collections::HashMap;
use std::sync::Arc;

use gantrycd_base::text::escape_control_characters;
use tower_lsp::Client;
use tower_lsp::ls_types::{MessageActionItem, MessageType, ShowDocumentParams, Uri};

use crate::runtime::tasks;
use crate::session::Session;

pub(crate) async fn show_notice(client: &Client, kind: MessageType, message: &str) {
    client.show_message(kind, notice_text(message)).await;
}

impl Session {
    /// Shows a message without waiting for the client.
    pub(crate) fn notify(&self, kind: MessageType, message: String) {
        let client = self.client.clone();
        tasks::spawn(async move { show_notice(&client, kind, &message).await });
    }
}

/// Shows a message with buttons, and returns the one that the user chooses. A client without buttons
/// shows only the message.
pub(crate) async fn ask<'a>(
    session: &Session,
    kind: MessageType,
    message: &str,
    titles: &[&'a str],
) -> Option<&'a str> {
    if !session.capabilities().shows_buttons {
        show_notice(&session.client, kind, message).await;
        return None;
    }
    let buttons = titles.iter().map(|title| MessageActionItem {
        title: (*title).to_owned(),
        properties: HashMap::new(),
    });
    let client = &session.client;
    let buttons = Some(buttons.collect());
    let answer = client.show_message_request(kind, notice_text(message), buttons);
    let chosen = answer.await.ok()??;
    titles.iter().copied().find(|title| *title == chosen.title)
}

/// Opens a URI in the program that the user's system has for it. If the client cannot do that, it
/// shows the message.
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

/// Makes a message safe for a notification. VS Code turns `[label](address)` in a notification into
/// a link, which can run any command of the editor. It has no escape for this, so a space separates
/// the brackets.
pub(crate) fn notice_text(message: &str) -> String {
    escape_control_characters(message).replace("](", "] (")
}
