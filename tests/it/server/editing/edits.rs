//! Changes of documents and folders.

use gantrycd_support::client::{Client, format_range, range};
use gantrycd_support::example::Example;
use serde_json::{Value, json};

use super::{MAIN, WORKERS, expected_diagnostics, modern_capabilities, start};

/// Two edits in one message make a realm malformed. The second one follows characters that need
/// more bytes than UTF-16 units.
fn edit_after_wide_characters(capabilities: Value, comment: u32) {
    const REALM: &str = "emulators/alice/providers.tf";
    let (_example, mut client) = start(capabilities);
    client.open(REALM);
    let dash = 44 + comment + "localstack".len() as u32;
    let edits = [
        ([21, 6, 21, 6], "/* é😀 */ "),
        ([21, dash, 21, dash + 1], "/"),
    ];
    client.edit(REALM, 2, &edits);
    let pushed = client.receive_diagnostics(REALM);
    let (start, end) = (44 + comment, 44 + comment + 16);
    let text = pushed.to_string();
    let first = text.lines().next().unwrap();
    assert_eq!(
        first,
        format!("  error malformed-realm 21:{start}-21:{end}")
    );
    let message = pushed.diagnostics[0]["message"].as_str().unwrap();
    assert!(message.contains("\"localstack/alice\""), "{message}");
    // there is no valid realm left that could be missing
    assert_eq!(client.receive_diagnostics(WORKERS).to_string(), "");
    let main = client.receive_diagnostics(MAIN).to_string();
    assert!(main.starts_with("  error duplicate-identity"), "{main}");
    // the help of the duplicate depends on the realms, so it changes on both sides
    client.receive_diagnostics("emulators/bob/main.tf");
    client.finish();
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
    let (_example, mut client) = start(modern_capabilities());
    let out_of_step = [
        (1, [0, 0, 0, 0]),
        (-5, [0, 0, 0, 0]),
        (2, [900, 0, 900, 1]),
        (2, [3, 4, 1, 0]),
        (2, [u32::MAX, u32::MAX, u32::MAX, u32::MAX]),
    ];
    for (version, at) in out_of_step {
        client.open(MAIN);
        assert_eq!(client.receive_diagnostics(MAIN).version, Some(1));
        client.edit(MAIN, version, &[(at, "resource \"x\" \"y\" {\n\n")]);
        // from now on, the server uses the saved text
        client.edit(MAIN, 3, &[([0, 0, 0, 0], "\n\n")]);
        let text = client.receive_log_message();
        assert!(text.contains(" do not fit the text "), "{text}");
        assert_eq!(client.receive_diagnostics(MAIN).version, None);
        let (_, at) = client.hover(MAIN, 5, 0).unwrap();
        assert_eq!(format_range(&at), "5:0-5:30");
        client.close(MAIN);
    }
    client.finish();
}

#[test]
fn documents_outside_of_the_workspace_are_ignored() {
    let (_example, mut client) = start(modern_capabilities());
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
        client.open_uri(stranger, "resource \"aws_s3_bucket\" \"a\" {}\n");
        let document = json!({ "uri": stranger });
        let at = json!({ "line": 0, "character": 3 });
        let params = json!({ "textDocument": document, "position": at });
        assert!(client.request("textDocument/hover", params).is_null());
        let context = json!({ "diagnostics": [] });
        let at = range([0, 3, 0, 3]);
        let params = json!({ "textDocument": document, "range": at, "context": context });
        let actions = client.request("textDocument/codeAction", params);
        assert!(actions.is_null() || actions == json!([]), "{actions}");
        let change = json!([{ "range": range([0, 0, 9, 9]), "text": "" }]);
        let changed = json!({ "uri": stranger, "version": 2 });
        let params = json!({ "textDocument": changed, "contentChanges": change });
        client.notify("textDocument/didChange", params);
        client.notify("textDocument/didSave", json!({ "textDocument": document }));
        client.notify("textDocument/didClose", json!({ "textDocument": document }));
    }
    assert!(client.hover(MAIN, 5, 0).is_some());
    client.finish();
}

#[test]
fn folders_can_be_added_and_removed() {
    let example = Example::copy();
    let mut client = Client::start_in(example.root(), &["modules"], modern_capabilities());
    assert!(client.hover(MAIN, 5, 0).is_none());
    client.change_folders(&["live"], &[]);
    for file in ["live/account/storage.tf", "live/legacy/main.tf"] {
        assert_eq!(
            client.receive_diagnostics(file).to_string(),
            expected_diagnostics(file)
        );
    }
    client.change_folders(&[], &["live"]);
    for file in ["live/account/storage.tf", "live/legacy/main.tf"] {
        assert_eq!(client.receive_diagnostics(file).to_string(), "");
    }
    client.finish();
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
    // the folder that stays is inside the removed one
    let mut client = Client::start_in(example.root(), &["", "a"], modern_capabilities());
    client.receive_all_diagnostics(2);
    client.change_folders(&[], &[""]);
    assert_eq!(client.receive_diagnostics("b/providers.tf").to_string(), "");
    assert!(client.hover("a/providers.tf", 21, 50).is_some());
    client.finish();
    // both folders belong to one workspace
    example.write("gantrycd.hcl", "");
    let mut client = Client::start_in(example.root(), &["a", "b"], modern_capabilities());
    client.receive_all_diagnostics(2);
    client.change_folders(&[], &["b"]);
    assert!(client.hover("a/providers.tf", 21, 50).is_some());
    client.finish();
}

#[test]
fn open_files_are_analysed_without_a_folder() {
    let example = two_stacks();
    let mut client = Client::start_in(example.root(), &[], modern_capabilities());
    for file in ["a/providers.tf", "b/providers.tf"] {
        client.open(file);
        let pushed = client.receive_diagnostics(file);
        assert_eq!(pushed.version, Some(1));
        assert_eq!(pushed.to_string(), "  error malformed-realm 21:44-21:58\n");
    }
    // another spelling of a path means the same file
    for file in ["a/providers.tf", "b/providers.tf", "a/../b/providers.tf"] {
        assert!(client.hover(file, 21, 50).is_some(), "{file}");
    }
    client.finish();
}
