//! Tests that the server recovers when a client sends invalid edits, or opens or closes a document
//! twice. `main.tf` has one finding on its first line, so the tests insert lines above it and use
//! the finding's position to tell which text the server is analyzing.
//!
//! `DIAGNOSTIC` is that finding in the saved file. Diagnostics have a `version` if they come from
//! the open document, and none if the server has fallen back to the file on disk.

use gantrycd_support::test_editor::{FILE_START, TestEditor, uri};
use serde_json::json;

use super::{DIAGNOSTIC, TEXT_WITH_FINDING, diagnostic_moved_down, open_main_with_finding};

/// Edits a line that doesn't exist, and checks that the server falls back to the file on disk.
fn send_invalid_edit(editor: &mut TestEditor) {
    open_unsaved_text(editor);
    editor.edit("main.tf", &[([900, 0, 900, 1], "x")]);
    assert!(editor.take_log_line().contains("out of sync"));
    let published = editor.diagnostics("main.tf");
    assert_eq!(published.version, None);
    assert_eq!(published.to_string(), DIAGNOSTIC);
}

/// Opens `main.tf` with a text that differs from the saved one.
fn open_unsaved_text(editor: &mut TestEditor) {
    editor.open_with("main.tf", &format!("\n\n\n{TEXT_WITH_FINDING}"));
    let published = editor.diagnostics("main.tf").to_string();
    assert_eq!(published, diagnostic_moved_down(3));
}

#[test]
fn sending_the_full_text_resyncs_a_document_after_an_invalid_edit() {
    let (_example, mut editor) = open_main_with_finding();
    send_invalid_edit(&mut editor);
    editor.take_all();
    // The server no longer knows the client's text, so it ignores further edits without logging
    // again.
    editor.prepend("main.tf", "\n");
    editor.assert_silent();
    let changes = json!([{ "text": format!("\n{TEXT_WITH_FINDING}") }]);
    editor.send_changes(&editor.uri("main.tf"), 4, changes);
    let published = editor.diagnostics("main.tf");
    assert_eq!(published.version, Some(4));
    assert_eq!(published.to_string(), diagnostic_moved_down(1));
    // Incremental edits work again.
    editor.send_edit("main.tf", 5, FILE_START, "\n");
    let published = editor.diagnostics("main.tf");
    assert_eq!(published.version, Some(5));
    assert_eq!(published.to_string(), diagnostic_moved_down(2));
    editor.finish();
}

#[test]
fn reopening_a_document_resyncs_it_after_an_invalid_edit() {
    let (_example, mut editor) = open_main_with_finding();
    send_invalid_edit(&mut editor);
    editor.open_with("main.tf", &format!("\n{TEXT_WITH_FINDING}"));
    let published = editor.diagnostics("main.tf");
    assert_eq!(published.version, Some(1));
    assert_eq!(published.to_string(), diagnostic_moved_down(1));
    editor.finish();
}

#[test]
fn undecodable_edit_makes_the_server_fall_back_to_the_file_on_disk() {
    let (example, mut editor) = open_main_with_finding();
    let file = uri(&example.path("main.tf"));
    let change = |version: i64, change| {
        let document = json!({ "uri": file, "version": version });
        let params = json!({ "textDocument": document, "contentChanges": [change] });
        json!({ "jsonrpc": "2.0", "method": "textDocument/didChange", "params": params })
    };
    let null_text = change(2, json!({ "text": null })).to_string();
    let invalid_range = change(2, json!({ "text": "", "range": { "start": 1 } })).to_string();
    let invalid_json = null_text.replace("null", "nil");
    // Each message logs "out of sync". Invalid JSON is first also logged as undecodable.
    for (message, log_count) in [(null_text, 1), (invalid_range, 1), (invalid_json, 2)] {
        open_unsaved_text(&mut editor);
        editor.connection.send(message.as_bytes());
        let log = editor.take_log();
        assert_eq!(log.len(), log_count, "{log:?}");
        assert!(log[log_count - 1].contains("out of sync"), "{log:?}");
        assert_eq!(editor.diagnostics("main.tf").version, None);
        // This edit is ignored, because the server no longer knows the client's text.
        editor.take_all();
        editor.send_edit("main.tf", 3, FILE_START, "\n");
        editor.assert_silent();
        editor.close("main.tf");
    }
    editor.finish();
}

#[test]
fn repeated_open_and_close_notifications_are_tolerated() {
    let (_example, mut editor) = open_main_with_finding();
    // Closing or editing a document that was never opened is ignored.
    editor.close("other.tf");
    editor.send_edit("other.tf", 2, FILE_START, "\n");
    editor.close("other.tf");
    editor.assert_silent();
    // When a document is opened twice, the second text wins.
    editor.open_with("main.tf", &format!("\n\n{TEXT_WITH_FINDING}"));
    let published = editor.diagnostics("main.tf");
    assert_eq!(published.to_string(), diagnostic_moved_down(2));
    editor.replace("main.tf", "\n", "");
    let published = editor.diagnostics("main.tf");
    assert_eq!(published.to_string(), diagnostic_moved_down(1));
    // The first close switches back to the file on disk, and the second is ignored.
    editor.close("main.tf");
    let published = editor.diagnostics("main.tf");
    assert_eq!(published.version, None);
    assert_eq!(published.to_string(), DIAGNOSTIC);
    editor.take_all();
    editor.close("main.tf");
    editor.assert_silent();
    editor.finish();
}
