//! Tests backward compatibility with earlier releases: their language server's responses, their
//! cached GitHub variables, and the commands and settings of their editor plugins.
//!
//! `tests/released` stores what each release wrote to its cache (under `stored`), what its server
//! responded (under `server`) and what its plugins offered (under `editors`). A file is only stored
//! again when it changes, and `Release::that_changed` lists the releases that changed the given
//! paths.

use gantrycd_support::released::Release;
use gantrycd_support::test_editor::TestEditor;
use serde_json::{Value, json};

#[test]
fn responses_still_have_every_json_field_that_earlier_releases_sent() {
    for release in Release::that_changed(&["stored", "server"]) {
        assert_responses_have_released_fields(release);
    }
}

/// Starts today's server on a workspace whose stacks `a` and `b` manage the same objects, with the
/// state that the release cached for it. Checks that each response has all the fields that the
/// release sent.
fn assert_responses_have_released_fields(release: Release) {
    let workspace = release.mixed_workspace();
    // Returns the path of a response that the release sent.
    let recorded = |name: &str| format!("server/{name}.json");
    let mut editor = TestEditor::builder(workspace.root())
        .capabilities(json!({ "experimental": { "gantrycd": { "status": true } } }))
        .start();
    let new = editor.server_capabilities.clone();
    release.assert_has_fields(&new, &recorded("capabilities"));
    let old = release.read_json(&recorded("capabilities"));
    // These JSON pointers lead to lists that must still contain every released name.
    for list in [
        "/executeCommandProvider/commands",
        "/codeActionProvider/codeActionKinds",
    ] {
        let [old, new] = [&old, &new].map(|it| it.pointer(list).unwrap().as_array().unwrap());
        assert!(old.iter().all(|name| new.contains(name)), "{new:?}");
    }

    let status = editor.status();
    assert_ne!(
        status["errors"], 0,
        "the cached state should reveal duplicates"
    );
    release.assert_has_fields(&status, &recorded("notification"));
    release.assert_has_fields(
        &editor.request("gantrycd/tree", json!({})),
        &recorded("tree"),
    );
    for (name, argument) in [
        ("status", json!({})),
        ("explain", json!({ "subject": "a/aws_s3_bucket.files" })),
        ("showGraph", json!({ "format": "dot" })),
    ] {
        let response = editor.execute(&format!("gantrycd.{name}"), json!([argument]));
        release.assert_has_fields(&response.unwrap(), &recorded(name));
    }
}

#[test]
fn github_variables_cached_by_an_earlier_release_appear_in_the_hover() {
    const WORKFLOW: &str = ".github/workflows/apply.yml";
    for release in Release::that_changed(&["stored/github.json"]) {
        let workspace = release.mixed_workspace();
        // The remote identifies the GitHub repository that the variables belong to.
        workspace.write(
            ".git/config",
            "[remote \"origin\"]\nurl = git@github.com:acme/infra.git\n",
        );
        workspace.write(WORKFLOW, "jobs:\n  apply:\n    name: ${{ vars.REALM }}\n");
        let mut editor = TestEditor::start(workspace.root());
        editor.open(WORKFLOW);
        // Hover over `vars.REALM`, whose value in the release's cache is `a/b`.
        let (text, _) = editor.hover(WORKFLOW, 2, 21).expect(release.0);
        assert!(text.contains("a/b"), "{release:?}: {text}");
    }
}

/// Concatenates every release's copy of `editors/{file}`, which lists one command or setting per
/// line.
fn read_plugin_lists(file: &str) -> String {
    let path = format!("editors/{file}");
    let releases = Release::that_changed(&[&path]);
    releases.iter().map(|it| it.read(&path)).collect()
}

#[test]
fn vscode_extension_still_has_every_released_command_and_setting() {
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
fn neovim_plugin_still_has_every_released_command() {
    let source = include_str!("../../../editors/neovim/lua/gantrycd/commands.lua");
    for name in read_plugin_lists("neovim-commands.txt").lines() {
        assert!(source.contains(&format!("command('{name}',")), "{name}");
    }
}
