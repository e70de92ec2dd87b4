//! Tests that the language server downloads remote modules, and notices those that another process
//! has downloaded.

use gantrycd_support::test_editor::{FileEvents, TestEditor};
use serde_json::json;

use super::{BUCKET, Fixture};
use crate::refresh::editor_steps::{FIRST_POLL_DELAY, assert_no_message, take_message};

/// Starts a language server for two stacks that create the same bucket through a remote module. The
/// module hasn't been downloaded yet, so the duplicate isn't reported.
fn start(file_events: FileEvents) -> (Fixture, TestEditor) {
    let fixture = Fixture::with_opentofu();
    fixture.publish("m", "v1", &[("main.tf", BUCKET)]);
    for name in ["a", "b"] {
        fixture.stack(name, "github.com/acme/m?ref=v1", r#"name = "logs""#);
    }
    let mut editor = TestEditor::builder(fixture.workspace.root())
        .command(fixture.gantrycd_ls())
        .file_events(file_events)
        .start();
    editor.open("a/main.tf");
    editor.advance(FIRST_POLL_DELAY);
    // Consume the startup message about missing state, so that tests only see later messages.
    assert!(take_message(&mut editor).starts_with("gantrycd needs state: use quick fix"));
    assert!(!has_duplicate(&mut editor));
    (fixture, editor)
}

/// Whether both stacks report the duplicate on `module "m"`, at the start of their `main.tf`.
fn has_duplicate(editor: &mut TestEditor) -> bool {
    ["a/main.tf", "b/main.tf"].iter().all(|file| {
        let found = editor.diagnostics(file).to_string();
        found.contains("duplicate-identity 0:0-0:10")
    })
}

#[test]
#[ignore = "needs OpenTofu"]
fn refresh_command_in_the_editor_downloads_modules() {
    let (_fixture, mut editor) = start(FileEvents::Manual);
    let result = editor.execute("gantrycd.refresh", json!([])).unwrap();
    // The command also fetches state, but neither backend has any.
    let summary = "0 of 2 stacks refreshed, 2 without state yet; 1 module package downloaded";
    assert_eq!(result["summary"], summary);
    assert_eq!(result["modules"], json!({ "downloaded": 1, "failed": [] }));
    assert_eq!(take_message(&mut editor), format!("gantrycd: {summary}"));
    assert!(has_duplicate(&mut editor));
    editor.finish();
}

#[test]
#[ignore = "needs OpenTofu"]
fn language_server_notices_modules_downloaded_by_another_process() {
    let (fixture, mut editor) = start(FileEvents::RealWatcher);
    // Run `gantrycd-ls refresh --modules` outside the editor.
    fixture.refresh("1 module package downloaded");
    editor.wait_until("both stacks have the duplicate", has_duplicate);
    assert_no_message(&mut editor);
    editor.finish();
}
