//! Tests backward compatibility with the capabilities, commands and requests that released versions
//! offered to editors, and with the commands and settings of their editor plugins.

use std::fs;

use gantrycd_support::released::{
    RELEASES_WITH_EDITORS, RELEASES_WITH_SERVER, assert_has_fields, read_json, released, stored_by,
};
use gantrycd_support::test_editor::TestEditor;
use serde_json::{Value, json};

#[test]
fn all_commands_and_requests_answer_with_their_fields() {
    for release in RELEASES_WITH_SERVER {
        assert_answers(release);
    }
}

fn assert_answers(release: &str) {
    let workspace = stored_by(release);
    let recorded = |name: &str| format!("{release}/server/{name}.json");
    let mut editor = TestEditor::builder(workspace.root())
        .capabilities(json!({ "experimental": { "gantrycd": { "status": true } } }))
        .start();
    let new = editor.server_capabilities.clone();
    assert_has_fields(&new, &recorded("capabilities"));
    let old = read_json(&recorded("capabilities"));
    for list in [
        "/executeCommandProvider/commands",
        "/codeActionProvider/codeActionKinds",
    ] {
        let [old, new] = [&old, &new].map(|it| it.pointer(list).unwrap().as_array().unwrap());
        assert!(old.iter().all(|name| new.contains(name)), "{new:?}");
    }

    let status = editor.status();
    assert_ne!(status["errors"], 0);
    assert_has_fields(&status, &recorded("notification"));
    assert_has_fields(
        &editor.request("gantrycd/tree", json!({})),
        &recorded("tree"),
    );
    for (name, argument) in [
        ("status", json!({})),
        ("explain", json!({ "subject": "a/aws_s3_bucket.files" })),
        ("showGraph", json!({ "format": "dot" })),
    ] {
        let answer = editor.execute(&format!("gantrycd.{name}"), json!([argument]));
        assert_has_fields(&answer.unwrap(), &recorded(name));
    }
}

#[test]
fn the_stored_variables_of_github_are_shown() {
    const WORKFLOW: &str = ".github/workflows/apply.yml";
    for release in [
        "344ec98", "1aa028a", "8bb9138", "5e8e99f", "8ba7de5", "16be018", "7d8fcae", "c967cdc",
    ] {
        let workspace = stored_by(release);
        workspace.write(
            ".git/config",
            "[remote \"origin\"]\nurl = git@github.com:acme/infra.git\n",
        );
        workspace.write(WORKFLOW, "jobs:\n  apply:\n    name: ${{ vars.REALM }}\n");
        let mut editor = TestEditor::start(workspace.root());
        editor.open(WORKFLOW);
        let (text, _) = editor.hover(WORKFLOW, 2, 21).expect(release);
        assert!(text.contains("a/b"), "{release}: {text}");
    }
}

/// Joins one list in `editors` of all releases. Each line has one name.
fn read_plugin_lists(file: &str) -> String {
    RELEASES_WITH_EDITORS
        .map(|release| fs::read_to_string(released(&format!("{release}/editors/{file}"))).unwrap())
        .concat()
}

#[test]
fn all_commands_and_settings_of_vscode_remain() {
    let manifest = include_str!("../../../editors/vscode/package.json");
    let manifest: Value = manifest.parse().unwrap();
    let commands = manifest["contributes"]["commands"].as_array().unwrap();
    for id in read_plugin_lists("vscode-commands.txt").lines() {
        let exists = commands.iter().any(|command| command["command"] == id);
        assert!(exists, "{id}");
    }
    let settings = &manifest["contributes"]["configuration"]["properties"];
    for key in read_plugin_lists("vscode-settings.txt").lines() {
        assert!(settings.get(key).is_some(), "{key}");
    }
}

#[test]
fn all_commands_of_neovim_remain() {
    let source = include_str!("../../../editors/neovim/lua/gantrycd/commands.lua");
    for name in read_plugin_lists("neovim-commands.txt").lines() {
        assert!(source.contains(&format!("command('{name}',")), "{name}");
    }
}
