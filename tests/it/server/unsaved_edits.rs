//! Tests that when the "Finish the move" fix edits a file that the user isn't looking at, that file
//! is either saved or brought to the user's attention. The fix completes the move of a resource
//! between stacks, by adding an `import` block to `NEW` and a `removed` block to `OLD`.

use std::time::Duration;

use gantrycd_support::example::Example;
use gantrycd_support::terraform::write_files;
use gantrycd_support::test_editor::{FILE_START, TestEditor, server};
use serde_json::{Value, json};

const OLD: &str = "split/old/main.tf";
const NEW: &str = "split/new/main.tf";
const TABLE: &str = "resource \"aws_dynamodb_table\" \"carts\" { name = \"carts\" }\n";
const WARNING: &str = "warning: gantrycd: split/old/main.tf was also changed but not saved. Save \
                       it before you apply.";

/// How long the server waits for the editor to save the other files by itself.
const SAVE_PAUSE: Duration = Duration::from_secs(1);

/// Creates a workspace in which the table's block was cut from [`OLD`] and pasted into [`NEW`].
fn workspace_with_moved_table() -> Example {
    let workspace = Example::empty();
    write_files(
        workspace.root(),
        include_str!("../../real/editors/move.txt"),
    );
    workspace.write(OLD, workspace.read(OLD).replace(TABLE, ""));
    workspace.write(NEW, [TABLE, &workspace.read(NEW)].concat());
    workspace
}

/// Opens [`NEW`], and returns its "Finish the move" code action.
fn find_fix(editor: &mut TestEditor) -> Value {
    editor.open(NEW);
    let mut actions = editor.code_actions(NEW, FILE_START, None).into_iter();
    let is_fix = |action: &Value| action["title"].as_str().unwrap().starts_with("Finish");
    actions.find(is_fix).unwrap()
}

/// Applies the fix to the new stack, and leaves the other file closed.
fn apply_fix_to_new_stack(editor: &mut TestEditor) {
    let fix = find_fix(editor);
    apply_to_file(editor, &fix, NEW);
}

/// Applies the fix's edit for one open file, by appending the new block.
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

/// Starts an editor that can save files at the server's request.
fn start_saving_client(workspace: &Example) -> TestEditor {
    TestEditor::builder(workspace.root())
        .capabilities(json!({ "experimental": { "gantrycd": { "saveFiles": true } } }))
        .start()
}

#[test]
fn warning_names_the_unsaved_file_after_the_fix_and_again_after_a_save() {
    let workspace = workspace_with_moved_table();
    let mut editor = TestEditor::start(workspace.root());
    apply_fix_to_new_stack(&mut editor);
    assert_eq!(take_notices_after_pause(&mut editor), [WARNING]);
    editor.save(NEW);
    assert_eq!(take_notices_after_pause(&mut editor), [WARNING]);
}

#[test]
fn warning_appears_even_if_the_other_file_is_edited_late() {
    let workspace = workspace_with_moved_table();
    let mut editor = TestEditor::start(workspace.root());
    editor.open(OLD);
    let fix = find_fix(&mut editor);
    apply_to_file(&mut editor, &fix, NEW);
    assert_eq!(take_notices_after_pause(&mut editor), [""; 0]);
    apply_to_file(&mut editor, &fix, OLD);
    assert_eq!(take_notices_after_pause(&mut editor), [WARNING]);
}

#[test]
fn client_that_supports_it_is_asked_to_save_the_other_file() {
    let workspace = workspace_with_moved_table();
    let mut editor = start_saving_client(&workspace);
    apply_fix_to_new_stack(&mut editor);
    assert_eq!(take_notices_after_pause(&mut editor), [""; 0]);
    editor.save(NEW);
    assert_eq!(
        editor.take("gantrycd/saveFiles"),
        [json!({ "uris": [editor.uri(OLD)] })]
    );
}

/// Asks which other files must be saved before and after `file`.
fn files_to_save(editor: &mut TestEditor, file: &str) -> Value {
    let params = json!({ "uri": editor.uri(file) });
    editor.request("gantrycd/filesToSave", params)
}

#[test]
fn file_with_the_removed_block_is_saved_before_the_one_with_the_import() {
    let workspace = workspace_with_moved_table();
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
fn redoing_the_fix_lists_the_other_file_for_saving_again() {
    let workspace = workspace_with_moved_table();
    let mut editor = start_saving_client(&workspace);
    apply_fix_to_new_stack(&mut editor);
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
fn other_file_is_not_saved_after_the_fix_is_undone() {
    let workspace = workspace_with_moved_table();
    let mut editor = start_saving_client(&workspace);
    apply_fix_to_new_stack(&mut editor);
    editor.set_text(NEW, &workspace.read(NEW));
    editor.save(NEW);
    assert_eq!(take_notices_after_pause(&mut editor), [WARNING]);
    assert!(editor.take("gantrycd/saveFiles").is_empty());
}

#[test]
fn fix_title_warns_if_the_cached_state_is_stale() {
    let workspace = workspace_with_moved_table();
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
