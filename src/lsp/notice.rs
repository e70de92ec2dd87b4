//! Messages that the editor shows in a notification.

use std::sync::Arc;

use gantrycd_base::text::escape_control_characters;
use tower_lsp::Client;
use tower_lsp::ls_types::{MessageType, ShowDocumentParams, Uri};

use super::session::Session;

pub(super) async fn show_notice(client: &Client, kind: MessageType, message: &str) {
    client.show_message(kind, notice_text(message)).await;
}

/// Opens a URI in the program that the user's system has for it. If the client cannot do that, it
/// shows the message.
pub(super) async fn open_externally(session: Arc<Session>, uri: Option<Uri>, message: String) {
    if let Some(uri) = uri.filter(|_| session.capabilities().shows_documents) {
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

/// VS Code turns `[label](address)` in a notification into a link, which can run any command of the
/// editor. It has no escape for this, so a space separates the brackets.
pub(super) fn notice_text(message: &str) -> String {
    escape_control_characters(message).replace("](", "] (")
}
