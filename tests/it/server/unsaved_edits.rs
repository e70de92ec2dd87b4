//! The fix "Finish the move" edits a file that the user does not see.

use std::time::Duration;

use gantrycd_support::client::{Client, uri};
use gantrycd_support::example::Example;
use gantrycd_support::terraform::write_files;
use serde_json::{Value, json};

const OLD: &str = "split/old/main.tf";
const NEW: &str = "split/new/main.tf";
const TABLE: &str = "resource \"aws_dynamodb_table\" \"carts\" { name = \"carts\" }\n";
const WARNING: &str =
    "gantrycd: split/old/main.tf is changed too, but not saved. Save it before any apply.";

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

fn find_fix(client: &mut Client) -> Value {
    client.open(NEW);
    client.receive_diagnostics(NEW);
    let mut actions = client.code_actions(NEW, [0; 4], None).into_iter();
    let is_fix = |action: &Value| action["title"].as_str().unwrap().starts_with("Finish");
    actions.find(is_fix).unwrap()
}

/// Applies the fix to the new stack, and leaves the other file closed. Returns the new text.
fn take_fix(client: &mut Client, workspace: &Example) -> String {
    let fix = find_fix(client);
    apply_to_file(client, workspace, &fix, NEW)
}

fn apply_to_file(client: &mut Client, workspace: &Example, fix: &Value, file: &str) -> String {
    let edit = &fix["edit"]["changes"][uri(&workspace.path(file))][0];
    let added = edit["newText"].as_str().unwrap();
    let text = format!("{}{added}\n", workspace.read(file).trim_end());
    client.edit(file, 2, &[([0, 0, 99, 0], &text)]);
    text
}

fn save(client: &mut Client, workspace: &Example, text: &str) {
    workspace.write(NEW, text);
    let document = json!({ "uri": uri(&workspace.path(NEW)) });
    client.notify("textDocument/didSave", json!({ "textDocument": document }));
}

fn start_saving_client(workspace: &Example) -> Client {
    let capabilities = json!({ "experimental": { "gantrycd": { "saveFiles": true } } });
    Client::start(workspace.root(), capabilities)
}

#[test]
fn the_other_file_is_named_after_the_fix_and_after_the_save() {
    let workspace = paste();
    let mut client = Client::start(workspace.root(), json!({}));
    let text = take_fix(&mut client, &workspace);
    assert_eq!(client.receive_warning(), WARNING);
    save(&mut client, &workspace, &text);
    assert_eq!(client.receive_warning(), WARNING);
}

#[test]
fn an_open_file_is_named_when_its_edit_arrives_after_the_pause() {
    let workspace = paste();
    let mut command = gantrycd_support::client::server();
    command.env("GANTRYCD_LS_TEST_SAVE_MS", "0");
    let mut client = Client::run(&mut command, workspace.root());
    client.initialize(json!({}));
    client.notify("initialized", json!({}));
    client.open(OLD);
    let fix = find_fix(&mut client);
    apply_to_file(&mut client, &workspace, &fix, NEW);
    while let Some(message) = client.next(Duration::from_millis(200)) {
        assert_ne!(message["params"]["message"], WARNING);
    }
    apply_to_file(&mut client, &workspace, &fix, OLD);
    assert_eq!(client.receive_warning(), WARNING);
}

#[test]
fn a_client_that_offers_it_saves_the_other_file() {
    let workspace = paste();
    let mut client = start_saving_client(&workspace);
    let text = take_fix(&mut client, &workspace);
    save(&mut client, &workspace, &text);
    let request = client.receive("the files", |it| it["method"] == "gantrycd/saveFiles");
    assert_eq!(
        request["params"]["uris"],
        json!([uri(&workspace.path(OLD))])
    );
}

#[test]
fn no_file_is_saved_after_an_undo() {
    let workspace = paste();
    let mut client = start_saving_client(&workspace);
    take_fix(&mut client, &workspace);
    assert_eq!(client.receive_warning(), WARNING);
    let text = workspace.read(NEW);
    client.edit(NEW, 3, &[([0, 0, 99, 0], &text)]);
    save(&mut client, &workspace, &text);
    let next = client.receive("a reaction", |message| {
        message["method"] == "gantrycd/saveFiles" || message["method"] == "window/showMessage"
    });
    assert_eq!(next["params"]["message"], WARNING);
}

#[test]
fn the_title_warns_of_an_old_copy() {
    let workspace = paste();
    let state = "split/old/terraform.tfstate";
    let mut import = gantrycd_support::client::server();
    import.current_dir(workspace.root());
    workspace.write("gantrycd.hcl", "");
    gantrycd_support::tools::run(import.args(["import-state", "split/old", state]));
    workspace.remove(state);
    let title = "Finish the move of 1 resource from split/old to split/new";
    for (days, warning) in [
        (7, ""),
        (
            0,
            " (fetch the states first: the state of split/old is older than 0 days)",
        ),
    ] {
        let settings = json!({ "states": { "max_age_days": days } });
        let mut client = Client::start_with(workspace.root(), json!({}), settings);
        assert_eq!(find_fix(&mut client)["title"], [title, warning].concat());
    }
}
