//! Tests for open documents whose files are changed or deleted on disk.

use gantrycd_support::example::Example;
use gantrycd_support::terraform::write_files;
use gantrycd_support::test_editor::{FileEvents, TestEditor};
use indoc::indoc;
use serde_json::{Value, json};

use super::{DIAGNOSTIC, open_main};

#[test]
fn a_deleted_file_counts_only_with_an_unsaved_edit() {
    let (example, mut editor) = open_main();
    example.remove("main.tf");
    assert_eq!(editor.diagnostics("main.tf").to_string(), "");
    editor.edit("main.tf", &[([2, 0, 2, 0], "# new\n")]);
    assert_eq!(editor.diagnostics("main.tf").to_string(), DIAGNOSTIC);
    editor.edit("main.tf", &[([2, 0, 3, 0], "")]);
    assert_eq!(editor.diagnostics("main.tf").to_string(), "");
}

#[test]
fn a_finding_of_the_disk_is_placed_in_the_text_of_the_client() {
    let (example, mut editor) = open_main();
    let text = example.read("main.tf");
    let params = editor.document_params("main.tf");
    let list_ranges = |editor: &mut TestEditor| -> Vec<Value> {
        let report = editor.request("textDocument/diagnostic", params.clone());
        let items = report["items"].as_array().unwrap().iter();
        items.map(|it| it["range"].clone()).collect()
    };
    let before = list_ranges(&mut editor);

    example.write(
        "main.tf",
        format!("\n# gantrycd-ls: allow nothing\n\n{text}"),
    );
    let start = json!({ "line": 0, "character": 0 });
    let expected = [json!({ "start": start, "end": start }), before[0].clone()];
    assert_eq!(list_ranges(&mut editor), expected);
}

#[test]
fn the_finding_of_a_deleted_block_leaves_its_file_when_that_is_saved() {
    let example = Example::empty();
    write_files(
        example.root(),
        include_str!("../../../real/editors/session.txt"),
    );
    let mut editor = TestEditor::start(example.root());
    editor.open("a/bucket.tf");
    editor.edit("a/bucket.tf", &[([0, 0, 1, 0], "# gone\n")]);
    assert_eq!(list_reported_files(&mut editor), ["a/bucket.tf"]);

    example.write("a/bucket.tf", "# gone\r\n");
    let mut fresh = TestEditor::start(example.root());
    assert_eq!(list_reported_files(&mut fresh), ["a/main.tf"]);
    assert_eq!(list_reported_files(&mut editor), ["a/main.tf"]);
}

/// The files with diagnostics.
fn list_reported_files(editor: &mut TestEditor) -> Vec<String> {
    let report = editor.request("workspace/diagnostic", json!({ "previousResultIds": [] }));
    let files = report["items"].as_array().unwrap().iter();
    let uris = files.filter(|file| file["items"] != json!([]));
    let root = editor.uri("");
    uris.map(|file| file["uri"].as_str().unwrap().replace(&root, ""))
        .collect()
}

#[test]
fn a_rename_edits_no_outdated_document() {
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
    let mut params = editor.position_params("a.tf", 1, 3);
    params["newName"] = json!("new");
    let rename = |editor: &mut TestEditor| {
        let answer = editor.request_at_once("textDocument/rename", params.clone());
        answer.unwrap_or_else(|error| error).to_string()
    };
    editor.open("b.tf");
    assert!(rename(&mut editor).contains("newText"));

    example.write("b.tf", "locals { longer = local.old }\n");
    editor.report_files(&["b.tf"]);
    assert!(rename(&mut editor).contains("b.tf has changed on disk"));

    editor.edit("b.tf", &[([0, 9, 0, 10], "longer")]);
    assert!(rename(&mut editor).contains("newText"));
}
