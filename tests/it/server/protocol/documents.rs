//! Tests that the server recovers when a client sends invalid edits, or opens or closes a document
//! twice.

use gantrycd_support::test_editor::{TestEditor, uri};
use serde_json::json;

use super::{DIAGNOSTIC, TEXT, open_main};

/// Edits a line that `main.tf` does not have. The server then uses the saved text.
fn send_invalid_edit(editor: &mut TestEditor) {
    open_unsaved_text(editor);
    editor.edit("main.tf", &[([900, 0, 900, 1], "x")]);
    assert!(editor.take_log_line().contains("out of sync"));
    let pushed = editor.diagnostics("main.tf");
    assert_eq!(pushed.version, None);
    assert_eq!(pushed.to_string(), DIAGNOSTIC);
}

/// Opens `main.tf` with a text that differs from the saved one.
fn open_unsaved_text(editor: &mut TestEditor) {
    editor.open_with("main.tf", &format!("\n\n\n{TEXT}"));
    let pushed = editor.diagnostics("main.tf").to_string();
    assert_eq!(pushed, "  warning misplaced-ignore 3:2-3:41\n");
}

#[test]
fn a_complete_text_repairs_a_document_after_an_invalid_edit() {
    let (_example, mut editor) = open_main();
    send_invalid_edit(&mut editor);
    editor.take_all();
    // the server does not know the text: it ignores the edit, without a second message
    editor.edit("main.tf", &[([0, 0, 0, 0], "\n")]);
    editor.assert_silent();
    let changes = json!([{ "text": format!("\n{TEXT}") }]);
    editor.send_changes(&editor.uri("main.tf"), 4, changes);
    let pushed = editor.diagnostics("main.tf");
    assert_eq!(pushed.version, Some(4));
    assert_eq!(pushed.to_string(), "  warning misplaced-ignore 1:2-1:41\n");
    // edits work again
    editor.send_edit("main.tf", 5, [0, 0, 0, 0], "\n");
    let pushed = editor.diagnostics("main.tf");
    assert_eq!(pushed.version, Some(5));
    assert_eq!(pushed.to_string(), "  warning misplaced-ignore 2:2-2:41\n");
    editor.finish();
}

#[test]
fn opening_a_document_again_repairs_it_after_an_invalid_edit() {
    let (_example, mut editor) = open_main();
    send_invalid_edit(&mut editor);
    editor.open_with("main.tf", &format!("\n{TEXT}"));
    let pushed = editor.diagnostics("main.tf");
    assert_eq!(pushed.version, Some(1));
    assert_eq!(pushed.to_string(), "  warning misplaced-ignore 1:2-1:41\n");
    editor.finish();
}

#[test]
fn after_an_edit_that_cannot_be_decoded_the_saved_text_is_used() {
    let (example, mut editor) = open_main();
    let file = uri(&example.path("main.tf"));
    let change = |version: i64, change| {
        let document = json!({ "uri": file, "version": version });
        let params = json!({ "textDocument": document, "contentChanges": [change] });
        json!({ "jsonrpc": "2.0", "method": "textDocument/didChange", "params": params })
    };
    let no_text = change(2, json!({ "text": null })).to_string();
    let no_range = change(2, json!({ "text": "", "range": { "start": 1 } })).to_string();
    let no_json = no_text.replace("null", "nil");
    for (message, log_count) in [(no_text, 1), (no_range, 1), (no_json, 2)] {
        open_unsaved_text(&mut editor);
        editor.connection.send(message.as_bytes());
        let log = editor.take_log();
        assert_eq!(log.len(), log_count, "{log:?}");
        assert!(log[log_count - 1].contains("out of sync"), "{log:?}");
        assert_eq!(editor.diagnostics("main.tf").version, None);
        // this edit is ignored, because the server does not know the client's text
        editor.take_all();
        editor.send_edit("main.tf", 3, [0, 0, 0, 0], "\n");
        editor.assert_silent();
        editor.close("main.tf");
    }
    editor.finish();
}

#[test]
fn documents_can_be_opened_and_closed_twice() {
    let (_example, mut editor) = open_main();
    editor.close("other.tf");
    editor.send_edit("other.tf", 2, [0, 0, 0, 0], "\n");
    editor.close("other.tf");
    editor.assert_silent();
    // the last text is used
    editor.open_with("main.tf", &format!("\n\n{TEXT}"));
    let pushed = editor.diagnostics("main.tf");
    assert_eq!(pushed.to_string(), "  warning misplaced-ignore 2:2-2:41\n");
    editor.edit("main.tf", &[([0, 0, 1, 0], "")]);
    let pushed = editor.diagnostics("main.tf");
    assert_eq!(pushed.to_string(), "  warning misplaced-ignore 1:2-1:41\n");
    editor.close("main.tf");
    let pushed = editor.diagnostics("main.tf");
    assert_eq!(pushed.version, None);
    assert_eq!(pushed.to_string(), DIAGNOSTIC);
    editor.take_all();
    editor.close("main.tf");
    editor.assert_silent();
    editor.finish();
}
