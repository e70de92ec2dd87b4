//! Tests that when the "Finish the move" fix edits a file that the user isn't looking at, that file
//! is either saved or brought to the user's attention.

use std::time::Duration;

use gantrycd_support::example::Example;
use gantrycd_support::terraform::write_files;
use gantrycd_support::test_editor::{TestEditor, server};
use serde_json::{Value, json};

const OLD: &str = "split/old/main.tf";
const NEW: &str = "split/new/main.tf";
const TABLE: &str = "resource \"aws_dynamodb_table\" \"carts\" { name = \"carts\" }\n";
const WARNING: &str = "warning: gantrycd: split/old/main.tf was also changed but not saved. Save \
                       it before you apply.";

/// The server gives an editor this time to save further files by itself.
const SAVE_PAUSE: Duration = Duration::from_secs(1);

fn paste() -> Example {
    let workspace = Example::empty();
    write_files(
        workspace.root(),
        include_str!("../../real/editors/move.txt"),
    );
    workspace.write(OLD, workspace.read(OLD).replace(TABLE, ""));
    workspace.write(NEW, [TABLE, &workspace.read(NEW)].concat());
    workspace
}

fn find_fix(editor: &mut TestEditor) -> Value {
    editor.open(NEW);
    let mut actions = editor.code_actions(NEW, [0; 4], None).into_iter();
    let is_fix = |action: &Value| action["title"].as_str().unwrap().starts_with("Finish");
    actions.find(is_fix).unwrap()
}

/// Applies the fix to the new stack, and leaves the other file closed.
fn take_fix(editor: &mut TestEditor) {
    let fix = find_fix(editor);
    apply_to_file(editor, &fix, NEW);
}

fn apply_to_file(editor: &mut TestEditor, fix: &Value, file: &str) {
    let edit = &fix["edit"]["changes"][editor.uri(file)][0];
    let added = edit["newText"].as_str().unwrap();
    let text = format!("{}{added}\n", editor.text(file).trim_end());
    editor.set_text(file, &text);
}

fn take_notices_after_pause(editor: &mut TestEditor) -> Vec<String> {
    editor.advance(SAVE_PAUSE);
    editor.take_notices()
}

fn start_saving_client(workspace: &Example) -> TestEditor {
    TestEditor::builder(workspace.root())
        .capabilities(json!({ "experimental": { "gantrycd": { "saveFiles": true } } }))
        .start()
}

#[test]
fn the_other_file_is_named_after_the_fix_and_after_the_save() {
    let workspace = paste();
    let mut editor = TestEditor::start(workspace.root());
    take_fix(&mut editor);
    assert_eq!(take_notices_after_pause(&mut editor), [WARNING]);
    editor.save(NEW);
    assert_eq!(take_notices_after_pause(&mut editor), [WARNING]);
}

#[test]
fn an_open_file_is_named_when_its_edit_arrives_after_the_pause() {
    let workspace = paste();
    let mut editor = TestEditor::start(workspace.root());
    editor.open(OLD);
    let fix = find_fix(&mut editor);
    apply_to_file(&mut editor, &fix, NEW);
    assert_eq!(take_notices_after_pause(&mut editor), [""; 0]);
    apply_to_file(&mut editor, &fix, OLD);
    assert_eq!(take_notices_after_pause(&mut editor), [WARNING]);
}

#[test]
fn a_client_that_offers_it_saves_the_other_file() {
    let workspace = paste();
    let mut editor = start_saving_client(&workspace);
    take_fix(&mut editor);
    assert_eq!(take_notices_after_pause(&mut editor), [""; 0]);
    editor.save(NEW);
    assert_eq!(
        editor.take("gantrycd/saveFiles"),
        [json!({ "uris": [editor.uri(OLD)] })]
    );
}

fn files_to_save(editor: &mut TestEditor, file: &str) -> Value {
    let params = json!({ "uri": editor.uri(file) });
    editor.request("gantrycd/filesToSave", params)
}

#[test]
fn the_removed_block_is_listed_first_until_it_is_saved() {
    let workspace = paste();
    let mut editor = start_saving_client(&workspace);
    editor.open(OLD);
    let fix = find_fix(&mut editor);
    apply_to_file(&mut editor, &fix, NEW);
    apply_to_file(&mut editor, &fix, OLD);
    assert_eq!(
        files_to_save(&mut editor, NEW),
        json!({ "before": [{ "uri": editor.uri(OLD) }], "after": [] })
    );
    assert_eq!(
        files_to_save(&mut editor, OLD),
        json!({ "before": [], "after": [{ "uri": editor.uri(NEW) }] })
    );
    editor.save(OLD);
    assert_eq!(files_to_save(&mut editor, NEW)["before"], json!([]));
    editor.save(NEW);
    assert_eq!(take_notices_after_pause(&mut editor), [""; 0]);
    assert!(editor.take("gantrycd/saveFiles").is_empty());
}

#[test]
fn a_redo_lists_the_other_file_again() {
    let workspace = paste();
    let mut editor = start_saving_client(&workspace);
    take_fix(&mut editor);
    let fixed = editor.text(NEW).to_owned();
    editor.set_text(NEW, &workspace.read(NEW));
    assert_eq!(files_to_save(&mut editor, NEW)["before"], json!([]));
    editor.set_text(NEW, &fixed);
    assert_eq!(
        files_to_save(&mut editor, NEW)["before"],
        json!([{ "uri": editor.uri(OLD) }])
    );
}

#[test]
fn no_file_is_saved_after_an_undo() {
    let workspace = paste();
    let mut editor = start_saving_client(&workspace);
    take_fix(&mut editor);
    editor.set_text(NEW, &workspace.read(NEW));
    editor.save(NEW);
    assert_eq!(take_notices_after_pause(&mut editor), [WARNING]);
    assert!(editor.take("gantrycd/saveFiles").is_empty());
}

#[test]
fn the_title_warns_of_an_old_copy() {
    let workspace = paste();
    let state = "split/old/terraform.tfstate";
    let mut import = server();
    import.current_dir(workspace.root());
    workspace.write("gantrycd.hcl", "");
    gantrycd_support::tools::run(import.args(["import-state", "split/old", state]));
    workspace.remove(state);
    let title = "Finish the move of 1 resource from stack `split/old` to stack `split/new`";
    for (days, warning) in [
        (7, ""),
        (
            0,
            " (fetch state first: the state of stack `split/old` is older than 0 days)",
        ),
    ] {
        let settings = json!({ "states": { "max_age_days": days } });
        let mut editor = TestEditor::builder(workspace.root())
            .settings(settings)
            .start();
        assert_eq!(find_fix(&mut editor)["title"], [title, warning].concat());
    }
}
