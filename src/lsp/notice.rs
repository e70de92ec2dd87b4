//! Messages that the editor shows in a notification.

use tower_lsp::Client;
use tower_lsp::ls_types::MessageType;

use crate::base::text::escape_control_characters;

pub(super) async fn show_notice(client: &Client, kind: MessageType, message: &str) {
    client.show_message(kind, notice_text(message)).await;
}

/// VS Code turns `[label](address)` in a notification into a link, which can run any command of the
/// editor. It has no escape for this, so a space separates the brackets.
pub(super) fn notice_text(message: &str) -> String {
    escape_control_characters(message).replace("](", "] (")
}
