//! Tests how the server handles document edits and changes to the workspace folders.

use gantrycd_support::example::Example;
use gantrycd_support::test_editor::{format_range, range};
use serde_json::{Value, json};

use super::{
    MAIN, UPLOADS_FILES, WORKERS, expected_diagnostics, modern_capabilities, modern_editor, start,
};

/// Two edits in one message make a realm malformed. The second one follows characters that need
/// more bytes than UTF-16 units.
fn edit_after_wide_characters(capabilities: Value, comment: u32) {
    const REALM: &str = "emulators/alice/providers.tf";
    const OTHER_SIDE: &str = "emulators/bob/main.tf";
    let (_example, mut editor) = start(capabilities);
    let before = editor.diagnostics(OTHER_SIDE).list.clone();
    editor.open(REALM);
    let dash = 44 + comment + "localstack".len() as u32;
    let edits = [
        ([21, 6, 21, 6], "/* é😀 */ "),
        ([21, dash, 21, dash + 1], "/"),
    ];
    editor.edit(REALM, &edits);
    let pushed = editor.diagnostics(REALM);
    let start = 44 + comment;
    let end = start + 16;
    let text = pushed.to_string();
    let first = text.lines().next().unwrap();
    assert_eq!(
        first,
        format!("  error malformed-realm 21:{start}-21:{end}")
    );
    let message = pushed.list[0]["message"].as_str().unwrap();
    assert!(message.contains("\"localstack/alice\""), "{message}");
    // there is no valid realm left that could be missing
    assert_eq!(editor.diagnostics(WORKERS).to_string(), "");
    let main = editor.diagnostics(MAIN).to_string();
    assert!(main.starts_with("  error duplicate-identity"), "{main}");
    // the help of the duplicate depends on the realms, so it changes on both sides
    assert_ne!(editor.diagnostics(OTHER_SIDE).list, before);
    editor.finish();
}

#[test]
fn edit_positions_are_bytes_if_the_client_supports_utf_8() {
    edit_after_wide_characters(modern_capabilities(), 13);
}

#[test]
fn edit_positions_are_utf_16_units_by_default() {
    let mut capabilities = modern_capabilities();
    capabilities["general"] = json!({});
    edit_after_wide_characters(capabilities, 10);
}

#[test]
fn invalid_edits_are_reported_and_the_saved_text_is_used() {
    let (_example, mut editor) = start(modern_capabilities());
    let out_of_step = [
        (1, [0, 0, 0, 0]),
        (-5, [0, 0, 0, 0]),
        (2, [900, 0, 900, 1]),
        (2, [3, 4, 1, 0]),
        (2, [u32::MAX, u32::MAX, u32::MAX, u32::MAX]),
    ];
    for (version, at) in out_of_step {
        editor.open(MAIN);
        assert_eq!(editor.diagnostics(MAIN).version, Some(1));
        editor.send_edit(MAIN, version, at, "resource \"x\" \"y\" {\n\n");
        // from now on, the server uses the saved text
        editor.send_edit(MAIN, 3, [0, 0, 0, 0], "\n\n");
        let text = editor.take_log_line();
        assert!(text.contains(" is out of sync with your edits "), "{text}");
        assert_eq!(editor.diagnostics(MAIN).version, None);
        let (_, at) = editor.hover(MAIN, 5, 0).unwrap();
        assert_eq!(format_range(&at), "5:0-5:30");
        editor.close(MAIN);
    }
    editor.finish();
}

#[test]
fn documents_outside_of_the_workspace_are_ignored() {
    let (_example, mut editor) = start(modern_capabilities());
    let strangers = [
        "untitled:Untitled-1",
        "vscode-notebook-cell:/a.ipynb#1",
        "git:/a/main.tf?ref=HEAD",
        "file:///nowhere/at/all/main.tf",
        "file:///",
        "file://server/share/main.tf",
        "file:///with%20a%20space/%C3%A9/main.tf",
        "file:///%FF/main.tf",
    ];
    for stranger in strangers {
        editor.send_open(stranger, 1, "resource \"aws_s3_bucket\" \"a\" {}\n");
        let document = json!({ "uri": stranger });
        let at = json!({ "line": 0, "character": 3 });
        let params = json!({ "textDocument": document, "position": at });
        assert!(editor.request("textDocument/hover", params).is_null());
        let context = json!({ "diagnostics": [] });
        let at = range([0, 3, 0, 3]);
        let params = json!({ "textDocument": document, "range": at, "context": context });
        let actions = editor.request("textDocument/codeAction", params);
        assert!(actions.is_null() || actions == json!([]), "{actions}");
        let change = json!([{ "range": range([0, 0, 9, 9]), "text": "" }]);
        editor.send_changes(stranger, 2, change);
        editor.notify("textDocument/didSave", json!({ "textDocument": document }));
        editor.notify("textDocument/didClose", json!({ "textDocument": document }));
    }
    assert!(editor.hover(MAIN, 5, 0).is_some());
    editor.assert_silent();
    editor.finish();
}

#[test]
fn folders_can_be_added_and_removed() {
    let example = Example::copy();
    let mut editor = modern_editor(&example).folders(&["modules"]).start();
    assert!(editor.hover(MAIN, 5, 0).is_none());
    editor.change_folders(&["live"], &[]);
    for file in UPLOADS_FILES {
        assert_eq!(
            editor.diagnostics(file).to_string(),
            expected_diagnostics(file)
        );
    }
    editor.change_folders(&[], &["live"]);
    for file in UPLOADS_FILES {
        assert_eq!(editor.diagnostics(file).to_string(), "");
    }
    editor.finish();
}

/// Two stacks with a malformed realm each.
fn two_stacks() -> Example {
    let example = Example::empty();
    let realm = Example::copy().read("emulators/bob/providers.tf");
    for stack in ["a", "b"] {
        example.write(&format!("{stack}/providers.tf"), &realm);
        example.write(&format!("{stack}/.terraform.lock.hcl"), "");
    }
    example
}

#[test]
fn removing_a_folder_keeps_the_findings_of_the_others() {
    let example = two_stacks();
    let in_a = "a/providers.tf\n  error malformed-realm 21:44-21:58\n";
    let in_both = format!("{in_a}{}", in_a.replace("a/", "b/"));
    // the folder that stays is inside the removed one
    let mut editor = modern_editor(&example).folders(&["", "a"]).start();
    editor.expect_diagnostics(&in_both);
    editor.change_folders(&[], &[""]);
    editor.expect_diagnostics(in_a);
    assert!(editor.hover("a/providers.tf", 21, 50).is_some());
    editor.finish();

    // both folders belong to one workspace
    example.write("gantrycd.hcl", "");
    let mut editor = modern_editor(&example).folders(&["a", "b"]).start();
    editor.expect_diagnostics(&in_both);
    editor.take_all();
    editor.change_folders(&[], &["b"]);
    assert!(editor.hover("a/providers.tf", 21, 50).is_some());
    editor.assert_silent();
    editor.finish();
}

#[test]
fn open_files_are_analysed_without_a_folder() {
    let example = two_stacks();
    let mut editor = modern_editor(&example).folders(&[]).start();
    for file in ["a/providers.tf", "b/providers.tf"] {
        editor.open(file);
        let pushed = editor.diagnostics(file);
        assert_eq!(pushed.version, Some(1));
        assert_eq!(pushed.to_string(), "  error malformed-realm 21:44-21:58\n");
    }
    // another spelling of a path means the same file
    for file in ["a/providers.tf", "b/providers.tf", "a/../b/providers.tf"] {
        assert!(editor.hover(file, 21, 50).is_some(), "{file}");
    }
    editor.finish();
}
