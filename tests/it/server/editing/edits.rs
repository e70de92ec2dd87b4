//! Tests how the server handles document edits and changes to the workspace folders, mostly in a
//! copy of `tests/example`.
//!
//! In the example, `MAIN` is `emulators/alice/main.tf`, whose `KMS_ALIAS` is a duplicate of the
//! alias in `emulators/bob`. Both stacks set a realm tag in `providers.tf`: `localstack-alice`, and
//! the malformed `localstack/bob`.
//!
//! `$0` marks a position in a snippet of a file, and two of them mark a range. Diagnostics are
//! written as `SEVERITY CODE RANGE`.

use gantrycd_support::example::Example;
use gantrycd_support::test_editor::{FILE_START, TestEditor, WHOLE_FILE, format_range, range};
use serde_json::{Value, json};

use super::{
    KMS_ALIAS, MAIN, UPLOADS_FILES, WORKERS, expected_diagnostics, modern_capabilities,
    modern_editor, start,
};

/// A comment that is longer in UTF-8 bytes than in UTF-16 code units.
const WIDE_COMMENT: &str = "/* é😀 */ ";

/// Sends two edits in one message: the first inserts [`WIDE_COMMENT`] before the realm tag, and the
/// second makes the realm malformed. `comment_width` is the comment's length in the position
/// encoding that the server is expected to use.
fn edit_after_wide_characters(capabilities: Value, comment_width: usize) {
    const PROVIDERS: &str = "emulators/alice/providers.tf";
    const OTHER_STACK: &str = "emulators/bob/main.tf";
    let (_example, mut editor) = start(capabilities);
    let before = editor.diagnostics(OTHER_STACK).list.clone();
    editor.open(PROVIDERS);
    let move_past_comment = |[line, start, end_line, end]: [u32; 4]| {
        let width = comment_width as u32;
        [line, start + width, end_line, end + width]
    };
    let before_tag = editor.locate(PROVIDERS, "$0\"gantrycd:resource-identity-realm");
    let dash = move_past_comment(editor.locate(PROVIDERS, "localstack$0-$0alice"));
    let realm = move_past_comment(editor.locate(PROVIDERS, "localstack-alice"));
    editor.edit(PROVIDERS, &[(before_tag, WIDE_COMMENT), (dash, "/")]);
    let published = editor.diagnostics(PROVIDERS);
    let text = published.to_string();
    let first = text.lines().next().unwrap();
    assert_eq!(
        first,
        format!("  error malformed-realm {}", format_range(&range(realm)))
    );
    let message = published.list[0]["message"].as_str().unwrap();
    assert!(message.contains("\"localstack/alice\""), "{message}");
    // `WORKERS`, another file of this stack, had a note that the realm doesn't apply to its
    // resource. That note is only reported for a valid realm.
    assert_eq!(editor.diagnostics(WORKERS).to_string(), "");
    // The duplicate remains.
    let main = editor.diagnostics(MAIN).to_string();
    assert!(main.starts_with("  error duplicate-identity"), "{main}");
    // A duplicate's help text depends on the realms, so it changes in the other stack too.
    assert_ne!(editor.diagnostics(OTHER_STACK).list, before);
    editor.finish();
}

#[test]
fn edit_positions_are_bytes_if_the_client_supports_utf_8() {
    edit_after_wide_characters(modern_capabilities(), WIDE_COMMENT.len());
}

#[test]
fn edit_positions_are_utf_16_units_by_default() {
    let mut capabilities = modern_capabilities();
    capabilities["general"] = json!({});
    edit_after_wide_characters(capabilities, WIDE_COMMENT.encode_utf16().count());
}

#[test]
fn invalid_edit_is_logged_and_the_server_falls_back_to_the_file_on_disk() {
    let (_example, mut editor) = start(modern_capabilities());
    // Each edit is a version and a range. The document is at version 1.
    let invalid_edits = [
        // The version doesn't increase.
        (1, FILE_START),
        (-5, FILE_START),
        // The range is past the end of the file, backwards, or as large as possible.
        (2, [900, 0, 900, 1]),
        (2, [3, 4, 1, 0]),
        (2, [u32::MAX; 4]),
    ];
    for (version, at) in invalid_edits {
        editor.open(MAIN);
        assert_eq!(editor.diagnostics(MAIN).version, Some(1));
        editor.send_edit(MAIN, version, at, "resource \"x\" \"y\" {\n\n");
        // Even a valid edit is now ignored, and the server uses the file on disk.
        editor.send_edit(MAIN, 3, FILE_START, "\n\n");
        let text = editor.take_log_line();
        assert!(text.contains(" is out of sync with your edits "), "{text}");
        assert_eq!(editor.diagnostics(MAIN).version, None);
        let (_, at) = editor.hover_at(MAIN, KMS_ALIAS).unwrap();
        assert_eq!(at, editor.range_at(MAIN, KMS_ALIAS));
        editor.close(MAIN);
    }
    editor.finish();
}

#[test]
fn documents_outside_of_the_workspace_are_ignored() {
    let (_example, mut editor) = start(modern_capabilities());
    let foreign_uris = [
        // These aren't files.
        "untitled:Untitled-1",
        "vscode-notebook-cell:/a.ipynb#1",
        "git:/a/main.tf?ref=HEAD",
        // These files are elsewhere. The last path isn't even valid UTF-8.
        "file:///nowhere/at/all/main.tf",
        "file:///",
        "file://server/share/main.tf",
        "file:///with%20a%20space/%C3%A9/main.tf",
        "file:///%FF/main.tf",
    ];
    for foreign_uri in foreign_uris {
        editor.send_open(foreign_uri, 1, "resource \"aws_s3_bucket\" \"a\" {}\n");
        let document = json!({ "uri": foreign_uri });
        let at = json!({ "line": 0, "character": 3 });
        let params = json!({ "textDocument": document, "position": at });
        assert!(editor.request("textDocument/hover", params).is_null());
        let context = json!({ "diagnostics": [] });
        let at = range([0, 3, 0, 3]);
        let params = json!({ "textDocument": document, "range": at, "context": context });
        let actions = editor.request("textDocument/codeAction", params);
        assert!(actions.is_null() || actions == json!([]), "{actions}");
        let change = json!([{ "range": range(WHOLE_FILE), "text": "" }]);
        editor.send_changes(foreign_uri, 2, change);
        editor.notify("textDocument/didSave", json!({ "textDocument": document }));
        editor.notify("textDocument/didClose", json!({ "textDocument": document }));
    }
    // The server still works, and has sent no diagnostics or errors.
    assert!(editor.hover_at(MAIN, KMS_ALIAS).is_some());
    editor.assert_silent();
    editor.finish();
}

fn add_folder(editor: &mut TestEditor, folder: &str) {
    editor.change_folders(&[folder], &[]);
}

fn remove_folder(editor: &mut TestEditor, folder: &str) {
    editor.change_folders(&[], &[folder]);
}

#[test]
fn adding_and_removing_a_workspace_folder_updates_diagnostics() {
    let example = Example::copy();
    // `modules` contains no stacks, so there is nothing to show until `live` is added.
    let mut editor = modern_editor(&example).folders(&["modules"]).start();
    assert!(editor.hover_at(MAIN, KMS_ALIAS).is_none());
    add_folder(&mut editor, "live");
    // These two files under `live` declare the same bucket, so each now has its duplicate error.
    for file in UPLOADS_FILES {
        assert_eq!(
            editor.diagnostics(file).to_string(),
            expected_diagnostics(file)
        );
    }
    remove_folder(&mut editor, "live");
    for file in UPLOADS_FILES {
        assert_eq!(editor.diagnostics(file).to_string(), "");
    }
    editor.finish();
}

/// Creates the stacks `a` and `b`, each with a malformed realm in its `providers.tf`.
fn two_stacks() -> Example {
    let example = Example::empty();
    let providers = Example::copy().read("emulators/bob/providers.tf");
    for stack in ["a", "b"] {
        example.write(&format!("{stack}/providers.tf"), &providers);
        example.write(&format!("{stack}/.terraform.lock.hcl"), "");
    }
    example
}

/// A cursor in the malformed realm of [`two_stacks`].
const IN_REALM: &str = "locals$0tack/bob";

#[test]
fn removing_a_workspace_folder_keeps_the_findings_of_the_remaining_folders() {
    let example = two_stacks();
    let in_a = "a/providers.tf\n  error malformed-realm 21:44-21:58\n";
    let in_both = format!("{in_a}{}", in_a.replace("a/", "b/"));
    // Remove the root folder, `""`, which contains the remaining folder `a`.
    let mut editor = modern_editor(&example).folders(&["", "a"]).start();
    editor.expect_diagnostics(&in_both);
    remove_folder(&mut editor, "");
    editor.expect_diagnostics(in_a);
    assert!(editor.hover_at("a/providers.tf", IN_REALM).is_some());
    editor.finish();

    // With a `gantrycd.hcl` above them, both folders belong to one project, so nothing changes.
    example.write("gantrycd.hcl", "");
    let mut editor = modern_editor(&example).folders(&["a", "b"]).start();
    editor.expect_diagnostics(&in_both);
    editor.take_all();
    remove_folder(&mut editor, "b");
    assert!(editor.hover_at("a/providers.tf", IN_REALM).is_some());
    editor.assert_silent();
    editor.finish();
}

#[test]
fn open_files_are_analyzed_without_a_workspace_folder() {
    let example = two_stacks();
    let mut editor = modern_editor(&example).folders(&[]).start();
    for file in ["a/providers.tf", "b/providers.tf"] {
        editor.open(file);
        let published = editor.diagnostics(file);
        assert_eq!(published.version, Some(1));
        assert_eq!(
            published.to_string(),
            "  error malformed-realm 21:44-21:58\n"
        );
    }
    // A different spelling of a path refers to the same file.
    for file in ["a/providers.tf", "b/providers.tf", "a/../b/providers.tf"] {
        assert!(editor.hover_at(file, IN_REALM).is_some(), "{file}");
    }
    editor.finish();
}
