//! Tests for open documents whose files are changed or deleted on disk.
//!
//! `open_main_with_finding` opens a `main.tf` that consists of a misplaced ignore comment, reported
//! as `DIAGNOSTIC`, and `locals {}`. In a quoted snippet, `$0` marks the cursor, and a pair of them
//! marks a range.

use gantrycd_support::example::Example;
use gantrycd_support::terraform::write_files;
use gantrycd_support::test_editor::{FileEvents, TestEditor};
use indoc::indoc;
use serde_json::{Value, json};

use super::{DIAGNOSTIC, open_main_with_finding};

#[test]
fn open_file_deleted_on_disk_is_analyzed_only_while_it_has_unsaved_edits() {
    let (example, mut editor) = open_main_with_finding();
    example.remove("main.tf");
    assert_eq!(editor.diagnostics("main.tf").to_string(), "");
    editor.edit_at("main.tf", "locals {}\n$0", "# new\n");
    assert_eq!(editor.diagnostics("main.tf").to_string(), DIAGNOSTIC);
    // Undoing the edit leaves no unsaved changes, so the file is treated as deleted again.
    editor.replace("main.tf", "# new\n", "");
    assert_eq!(editor.diagnostics("main.tf").to_string(), "");
}

#[test]
fn diagnostic_ranges_refer_to_the_open_document_even_if_the_file_on_disk_is_newer() {
    let (example, mut editor) = open_main_with_finding();
    let text = example.read("main.tf");
    let params = editor.document_params("main.tf");
    let list_ranges = |editor: &mut TestEditor| -> Vec<Value> {
        let report = editor.request("textDocument/diagnostic", params.clone());
        let items = report["items"].as_array().unwrap().iter();
        items.map(|it| it["range"].clone()).collect()
    };
    let before = list_ranges(&mut editor);

    // On disk, add a comment that has a finding of its own, and that moves the existing one down.
    example.write(
        "main.tf",
        format!("\n# gantrycd-ls: allow nothing\n\n{text}"),
    );
    // The new comment's finding has no counterpart in the open document, so it is placed at the
    // start. The existing finding keeps its range.
    let start = json!({ "line": 0, "character": 0 });
    let expected = [json!({ "start": start, "end": start }), before[0].clone()];
    assert_eq!(list_ranges(&mut editor), expected);
}

#[test]
fn finding_for_a_deleted_block_moves_to_main_tf_once_the_deletion_is_saved() {
    let example = Example::empty();
    // In this workspace, `a/bucket.tf` declares a bucket that stack `c` reads.
    write_files(
        example.root(),
        include_str!("../../../real/editors/session.txt"),
    );
    let mut editor = TestEditor::start(example.root());
    // While the deletion is unsaved, the finding appears where the block was.
    editor.open("a/bucket.tf");
    editor.set_text("a/bucket.tf", "# gone\n");
    assert_eq!(list_reported_files(&mut editor), ["a/bucket.tf"]);

    // Save the deletion, as an editor that writes CRLF line endings would. A fresh server can't
    // know where the block was, so it uses `main.tf`, and the running server must agree.
    example.write("a/bucket.tf", "# gone\r\n");
    let mut fresh = TestEditor::start(example.root());
    assert_eq!(list_reported_files(&mut fresh), ["a/main.tf"]);
    assert_eq!(list_reported_files(&mut editor), ["a/main.tf"]);
}

/// Pulls the workspace's diagnostics, and returns the files that have any.
fn list_reported_files(editor: &mut TestEditor) -> Vec<String> {
    let report = editor.request("workspace/diagnostic", json!({ "previousResultIds": [] }));
    let files = report["items"].as_array().unwrap().iter();
    let uris = files.filter(|file| file["items"] != json!([]));
    let root = editor.uri("");
    uris.map(|file| file["uri"].as_str().unwrap().replace(&root, ""))
        .collect()
}

#[test]
fn rename_is_refused_while_an_open_document_is_older_than_its_file() {
    let example = Example::empty();
    example.write(
        "a.tf",
        indoc! {"
            locals {
              old = 1
            }
        "},
    );
    example.write("b.tf", "locals { b = local.old }\n");
    let mut editor = TestEditor::builder(example.root())
        .file_events(FileEvents::Manual)
        .start();
    let mut params = editor.params_at("a.tf", "o$0ld");
    params["newName"] = json!("new");
    // Returns the response as JSON text, which contains `newText` if the rename succeeded.
    let rename = |editor: &mut TestEditor| {
        let response = editor.request_at_once("textDocument/rename", params.clone());
        response.unwrap_or_else(|error| error).to_string()
    };
    editor.open("b.tf");
    assert!(rename(&mut editor).contains("newText"));

    // On disk, rename the local `b` to `longer`. The open document still has the old text.
    example.write("b.tf", "locals { longer = local.old }\n");
    editor.report_files(&["b.tf"]);
    assert!(rename(&mut editor).contains("b.tf has changed on disk"));

    // The editor catches up with the change on disk.
    editor.edit_at("b.tf", "{ $0b$0 =", "longer");
    assert!(rename(&mut editor).contains("newText"));
}
