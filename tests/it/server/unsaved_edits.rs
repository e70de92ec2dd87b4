//! Tests that the user doesn't save only half of a quick fix that edits two files.
//!
//! The "Finish the move" fix completes the move of a resource between stacks, by adding an `import`
//! block to `NEW` and a `removed` block to `OLD`. Saving only `NEW` would be dangerous, because
//! applying the old stack would then destroy the resource. The server therefore asks the client to
//! save `OLD` too, or warns the user if the client can't. The last test covers another safeguard of
//! this fix, the warning about stale state in its title.

use std::time::Duration;

use gantrycd_support::example::Example;
use gantrycd_support::terraform::write_files;
use gantrycd_support::test_editor::{FILE_START, TestEditor, server};
use serde_json::{Value, json};

const OLD: &str = "split/old/main.tf";
const NEW: &str = "split/new/main.tf";
const TABLE: &str = "resource \"aws_dynamodb_table\" \"carts\" { name = \"carts\" }\n";
const UNSAVED_WARNING: &str = "warning: gantrycd: split/old/main.tf was also changed but not \
                               saved. Save it before you apply.";

/// How long the server waits for the editor to save the other files by itself.
const SAVE_PAUSE: Duration = Duration::from_secs(1);

/// Creates a workspace in which the table's block was cut from [`OLD`] and pasted into [`NEW`]. The
/// table is still in the state of the old stack.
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
fn find_move_fix(editor: &mut TestEditor) -> Value {
    editor.open(NEW);
    let mut actions = editor.code_actions(NEW, FILE_START, None).into_iter();
    let is_fix = |action: &Value| action["title"].as_str().unwrap().starts_with("Finish");
    actions.find(is_fix).unwrap()
}

/// Applies the fix to [`NEW`], and leaves [`OLD`] closed. This is what the server sees when an
/// editor such as Neovim edits `OLD` in a hidden buffer.
fn apply_fix_to_new_stack(editor: &mut TestEditor) {
    let fix = find_move_fix(editor);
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
fn saving_only_one_file_of_a_two_file_fix_repeats_the_warning_to_save_the_other() {
    let workspace = workspace_with_moved_table();
    let mut editor = TestEditor::start(workspace.root());
    apply_fix_to_new_stack(&mut editor);
    assert_eq!(take_notices_after_pause(&mut editor), [UNSAVED_WARNING]);
    editor.save(NEW);
    assert_eq!(take_notices_after_pause(&mut editor), [UNSAVED_WARNING]);
}

#[test]
fn warning_to_save_is_not_shown_until_a_two_file_fix_has_edited_both_open_files() {
    let workspace = workspace_with_moved_table();
    let mut editor = TestEditor::start(workspace.root());
    editor.open(OLD);
    let fix = find_move_fix(&mut editor);
    apply_to_file(&mut editor, &fix, NEW);
    assert_eq!(take_notices_after_pause(&mut editor), [""; 0]);
    apply_to_file(&mut editor, &fix, OLD);
    assert_eq!(take_notices_after_pause(&mut editor), [UNSAVED_WARNING]);
}

#[test]
fn saving_one_file_of_a_two_file_fix_asks_the_client_to_save_the_other() {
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
fn fix_that_moves_a_resource_has_its_removed_block_saved_before_its_import_block() {
    let workspace = workspace_with_moved_table();
    let mut editor = start_saving_client(&workspace);
    editor.open(OLD);
    let fix = find_move_fix(&mut editor);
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
    // The client has asked for the order itself, so the server doesn't also tell it to save.
    assert!(editor.take("gantrycd/saveFiles").is_empty());
}

#[test]
fn second_file_of_a_two_file_fix_needs_saving_again_after_undo_and_redo() {
    let workspace = workspace_with_moved_table();
    let mut editor = start_saving_client(&workspace);
    apply_fix_to_new_stack(&mut editor);
    let fixed = editor.text(NEW).to_owned();
    // Undo the fix, and then redo it.
    editor.set_text(NEW, &workspace.read(NEW));
    assert_eq!(files_to_save(&mut editor, NEW)["before"], json!([]));
    editor.set_text(NEW, &fixed);
    assert_eq!(
        files_to_save(&mut editor, NEW)["before"],
        json!([{ "uri": editor.uri(OLD) }])
    );
}

#[test]
fn undoing_a_two_file_fix_in_one_file_keeps_the_other_from_being_saved_automatically() {
    let workspace = workspace_with_moved_table();
    let mut editor = start_saving_client(&workspace);
    apply_fix_to_new_stack(&mut editor);
    // Undo the fix in `NEW` only. `OLD` still has its half, so the user is warned, but saving `OLD`
    // would apply part of an edit that they rejected.
    editor.set_text(NEW, &workspace.read(NEW));
    editor.save(NEW);
    assert_eq!(take_notices_after_pause(&mut editor), [UNSAVED_WARNING]);
    assert!(editor.take("gantrycd/saveFiles").is_empty());
}

#[test]
fn title_of_the_fix_that_moves_a_resource_warns_if_the_cached_state_is_stale() {
    let workspace = workspace_with_moved_table();
    // Replace the local state file with cached state, since only that can become stale.
    let state = "split/old/terraform.tfstate";
    let mut import = server();
    import.current_dir(workspace.root());
    workspace.write("gantrycd.hcl", "");
    gantrycd_support::tools::run(import.args(["import-state", "split/old", state]));
    workspace.remove(state);
    let title = "Finish the move of 1 resource from stack `split/old` to stack `split/new`";
    // Each case has the maximum age of cached state, and the warning appended to the title. The
    // state was cached just now, so it is only too old if the limit is 0 days.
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
        assert_eq!(
            find_move_fix(&mut editor)["title"],
            [title, warning].concat()
        );
    }
}
