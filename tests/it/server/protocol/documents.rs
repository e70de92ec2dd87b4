//! Clients that send invalid edits.

use gantrycd_support::client::{Client, uri};
use serde_json::json;

use super::{DIAGNOSTIC, TEXT, open_main};

/// Edits a line that `main.tf` does not have. The server then uses the saved text.
fn send_invalid_edit(client: &mut Client) {
    open_unsaved_text(client);
    client.edit("main.tf", 2, &[([900, 0, 900, 1], "x")]);
    assert!(client.receive_log_message().contains("do not fit"));
    let pushed = client.receive_diagnostics("main.tf");
    assert_eq!(
        (pushed.version, pushed.to_string()),
        (None, DIAGNOSTIC.into())
    );
}

/// Opens `main.tf` with a text that differs from the saved one.
fn open_unsaved_text(client: &mut Client) {
    client.open_with("main.tf", &format!("\n\n\n{TEXT}"));
    let pushed = client.receive_diagnostics("main.tf").to_string();
    assert_eq!(pushed, "  warning misplaced-ignore 3:2-3:41\n");
}

#[test]
fn a_complete_text_repairs_a_document_after_an_invalid_edit() {
    let (example, mut client) = open_main();
    send_invalid_edit(&mut client);
    // the server does not know the text: it ignores the edit, without a second message
    client.edit("main.tf", 3, &[([0, 0, 0, 0], "\n")]);
    let document = json!({ "uri": uri(&example.path("main.tf")), "version": 4 });
    let changes = json!([{ "text": format!("\n{TEXT}") }]);
    let params = json!({ "textDocument": document, "contentChanges": changes });
    client.notify("textDocument/didChange", params);
    let pushed = client.receive_diagnostics("main.tf");
    assert_eq!(pushed.version, Some(4));
    assert_eq!(pushed.to_string(), "  warning misplaced-ignore 1:2-1:41\n");
    // edits work again
    client.edit("main.tf", 5, &[([0, 0, 0, 0], "\n")]);
    let pushed = client.receive_diagnostics("main.tf");
    assert_eq!(pushed.version, Some(5));
    assert_eq!(pushed.to_string(), "  warning misplaced-ignore 2:2-2:41\n");
    client.finish();
}

#[test]
fn opening_a_document_again_repairs_it_after_an_invalid_edit() {
    let (_example, mut client) = open_main();
    send_invalid_edit(&mut client);
    client.open_with("main.tf", &format!("\n{TEXT}"));
    let pushed = client.receive_diagnostics("main.tf");
    assert_eq!(pushed.version, Some(1));
    assert_eq!(pushed.to_string(), "  warning misplaced-ignore 1:2-1:41\n");
    client.finish();
}

#[test]
fn after_an_edit_that_cannot_be_decoded_the_saved_text_is_used() {
    let (example, mut client) = open_main();
    let file = uri(&example.path("main.tf"));
    let change = |version: i64, change| {
        let document = json!({ "uri": file, "version": version });
        let params = json!({ "textDocument": document, "contentChanges": [change] });
        json!({ "jsonrpc": "2.0", "method": "textDocument/didChange", "params": params })
    };
    let no_text = change(2, json!({ "text": null })).to_string();
    let no_range = change(2, json!({ "text": "", "range": { "start": 1 } })).to_string();
    let no_json = no_text.replace("null", "nil");
    for message in [no_text, no_range, no_json] {
        open_unsaved_text(&mut client);
        client.send(message.as_bytes());
        while !client.receive_log_message().contains("do not fit") {}
        assert_eq!(client.receive_diagnostics("main.tf").version, None);
        // this edit is ignored, because the server does not know the client's text
        client.edit("main.tf", 3, &[([0, 0, 0, 0], "\n")]);
        client.close("main.tf");
    }
    client.finish();
}

#[test]
fn documents_can_be_opened_and_closed_twice() {
    let (_example, mut client) = open_main();
    client.close("other.tf");
    client.edit("other.tf", 2, &[([0, 0, 0, 0], "\n")]);
    client.close("other.tf");
    // the last text is used
    client.open_with("main.tf", &format!("\n\n{TEXT}"));
    let pushed = client.receive_diagnostics("main.tf");
    assert_eq!(pushed.to_string(), "  warning misplaced-ignore 2:2-2:41\n");
    client.edit("main.tf", 2, &[([0, 0, 1, 0], "")]);
    let pushed = client.receive_diagnostics("main.tf");
    assert_eq!(pushed.to_string(), "  warning misplaced-ignore 1:2-1:41\n");
    client.close("main.tf");
    let pushed = client.receive_diagnostics("main.tf");
    assert_eq!(
        (pushed.version, pushed.to_string()),
        (None, DIAGNOSTIC.into())
    );
    client.close("main.tf");
    client.finish();
}
