//! Tests that the server recognizes different spellings of the same URI and replies with the
//! client's spelling, and that it ignores URIs it can't use. Each workspace has one file with one
//! finding, `DIAGNOSTIC`.
//!
//! Diagnostics have a `version` if they come from the open document, and none if they come from the
//! file on disk.

use gantrycd_support::test_editor::{FileEvents, TestEditor, uri};
use serde_json::json;

use super::{
    DIAGNOSTIC, IN_COMMENT, TEXT_WITH_FINDING, diagnostic_moved_down, modern_capabilities,
    modern_editor, workspace_with_finding,
};

/// A directory name that must be escaped in a URI.
const SPECIAL_DIRECTORY: &str = "a b [c] {d}^|";
const ESCAPED_DIRECTORY: &str = "a%20b%20%5Bc%5D%20%7Bd%7D%5E%7C";

#[test]
fn diagnostics_keep_the_clients_percent_encoding_of_a_document_uri() {
    let file = format!("{SPECIAL_DIRECTORY}/main.tf");
    let example = workspace_with_finding(&file);
    let mut editor = TestEditor::builder(&example.path(SPECIAL_DIRECTORY))
        .capabilities(modern_capabilities())
        .start();
    let escaped = uri(&example.path(&format!("{ESCAPED_DIRECTORY}/main.tf")));
    // While the file is closed, the server escapes the path itself.
    assert_eq!(editor.diagnostics(&escaped).to_string(), DIAGNOSTIC);
    // The test editor sends the path unescaped, and must get that spelling back.
    editor.open("main.tf");
    let published = editor.diagnostics("main.tf");
    assert_eq!(published.version, Some(1));
    assert_eq!(published.to_string(), DIAGNOSTIC);
    editor.prepend("main.tf", "\n");
    assert_eq!(editor.diagnostics("main.tf").version, Some(2));
    editor.finish();
}

#[test]
fn uris_that_normalize_to_the_same_path_refer_to_the_same_document() {
    let example = workspace_with_finding("a b/main.tf");
    let mut editor = modern_editor(&example).start();
    assert_eq!(editor.diagnostics("a%20b/main.tf").to_string(), DIAGNOSTIC);
    editor.open_with("a%20b/main.tf", TEXT_WITH_FINDING);
    assert_eq!(editor.diagnostics("a%20b/main.tf").version, Some(1));
    // Edit the document through three other URIs, each of which normalizes to `a b/main.tf`.
    let mut version = 1;
    for spelling in [
        example.path("a b/main.tf"),
        example.path("a%20b/./main.tf"),
        example.path("x/../%61%20b//main%2etf"),
    ] {
        version += 1;
        let change = json!({ "text": format!("{}{TEXT_WITH_FINDING}", "\n".repeat(version)) });
        editor.send_changes(&uri(&spelling), version as i64, json!([change]));
        // Diagnostics keep using the spelling from `didOpen`.
        let published = editor.diagnostics("a%20b/main.tf");
        assert_eq!(published.version, Some(version as i64));
    }
    editor.close("a b/main.tf");
    let published = editor.diagnostics("a%20b/main.tf");
    assert_eq!(published.version, None);
    assert_eq!(published.to_string(), DIAGNOSTIC);
    assert_eq!(editor.all_diagnostics().len(), 1);
    editor.finish();
}

#[test]
fn code_action_edits_use_the_exact_uri_that_the_client_opened() {
    let example = workspace_with_finding("main.tf");
    let mut editor = modern_editor(&example).start();
    editor.open_with("./main.tf", TEXT_WITH_FINDING);
    assert_eq!(editor.diagnostics("./main.tf").version, Some(1));
    let actions = editor.code_actions_at("main.tf", IN_COMMENT);
    let edit = &actions[0]["edit"]["documentChanges"][0]["textDocument"];
    assert_eq!(edit["uri"], uri(&example.path("./main.tf")));
    editor.finish();
}

#[test]
fn documents_with_non_file_or_malformed_uris_are_ignored() {
    let example = workspace_with_finding("main.tf");
    let mut editor = modern_editor(&example).start();
    editor.take_all();
    for unusable in [
        // Schemes other than `file`.
        "untitled:Untitled-1",
        "untitled:a [b]",
        r#"git:/a/main.tf?{"ref":"HEAD"}"#,
        "vscode-notebook-cell:/a.ipynb#1",
        // Windows paths, which are outside the workspace.
        "file:///c%3A/a/main.tf",
        "file:///C:/a/main.tf",
        "file://server/share/a b.tf",
        // Malformed `file` URIs.
        "file:///100%/main.tf",
        "file:///%00.tf",
        "file:",
        // Strings that aren't valid URIs at all.
        "C:\\a\\main.tf",
        "/a/main.tf",
        "main.tf",
        "",
        "::",
        "http://[::1/",
    ] {
        editor.send_open(unusable, 1, TEXT_WITH_FINDING);
        let document = json!({ "uri": unusable });
        let params = json!({ "textDocument": document, "position": { "line": 0, "character": 3 } });
        assert!(editor.request("textDocument/hover", params).is_null());
        editor.send_changes(unusable, 2, json!([{ "text": "" }]));
        editor.notify("textDocument/didSave", json!({ "textDocument": document }));
        editor.notify("textDocument/didClose", json!({ "textDocument": document }));
    }
    editor.assert_silent();
    editor.open("main.tf");
    assert_eq!(editor.diagnostics("main.tf").version, Some(1));
    editor.finish();
}

#[test]
fn invalid_uri_in_a_batch_of_file_events_does_not_hide_the_valid_ones() {
    let example = workspace_with_finding("main.tf");
    let mut editor = modern_editor(&example)
        .file_events(FileEvents::Manual)
        .start();
    example.write("main.tf", format!("\n{TEXT_WITH_FINDING}"));
    let changes = [
        "",
        "no uri",
        "%",
        "file:///[",
        &uri(&example.path("main.tf")),
    ];
    // Type 2 is `FileChangeType.Changed`.
    let changes: Vec<_> = changes
        .iter()
        .map(|it| json!({ "uri": it, "type": 2 }))
        .collect();
    editor.notify(
        "workspace/didChangeWatchedFiles",
        json!({ "changes": changes }),
    );
    let published = editor.diagnostics("main.tf").to_string();
    assert_eq!(published, diagnostic_moved_down(1));
    editor.finish();
}
