//! Tests for the commands that a client can ask the server to execute, such as showing the graph of
//! the stacks in a copy of `tests/example`.

use std::path::Path;

use gantrycd_support::example::Example;
use gantrycd_support::test_editor::error_code::{INVALID_PARAMS, REQUEST_FAILED};
use gantrycd_support::test_editor::{TestEditor, uri};
use serde_json::{Value, json};

use super::{modern_capabilities, modern_editor};

fn start() -> (Example, TestEditor) {
    let example = Example::copy();
    let editor = modern_editor(&example).start();
    (example, editor)
}

fn graph_command(arguments: &Value) -> Value {
    json!({ "command": "gantrycd.showGraph", "arguments": [arguments] })
}

fn show_graph(editor: &mut TestEditor, arguments: &Value) -> Value {
    editor.request("workspace/executeCommand", graph_command(arguments))
}

#[test]
fn the_server_announces_its_commands() {
    let example = Example::empty();
    let editor = TestEditor::start(example.root());
    let commands = &editor.server_capabilities["executeCommandProvider"]["commands"];
    let all = [
        "gantrycd.explain",
        "gantrycd.showGraph",
        "gantrycd.refresh",
        "gantrycd.status",
        "gantrycd.openLink",
    ];
    assert_eq!(*commands, json!(all));
}

#[test]
fn graph_is_rendered_in_the_requested_format() {
    let (example, mut editor) = start();
    let begins = [
        ("html", "<!DOCTYPE html>\n"),
        ("svg", r#"<svg xmlns="http://www.w3.org/2000/svg" "#),
        ("dot", "digraph stacks {\n"),
        ("mermaid", "flowchart RL\n"),
        ("json", "{\n  \"coverage\": "),
    ];
    for (format, begin) in begins {
        let answer = show_graph(&mut editor, &json!({ "format": format, "open": false }));
        assert_eq!(answer["format"], format);
        assert!(
            answer["text"].as_str().unwrap().starts_with(begin),
            "{answer}"
        );
        assert_eq!(answer["root"], uri(example.root()));
        assert_eq!(answer.as_object().unwrap().len(), 3);
    }
    // HTML is the default.
    let nothing = json!({ "command": "gantrycd.showGraph" });
    let answer = editor.request("workspace/executeCommand", nothing);
    assert_eq!(answer["format"], "html");
    editor.finish();
}

#[test]
fn the_graph_can_be_limited_to_some_stacks() {
    let (example, mut editor) = start();
    let mut stacks = |arguments: Value| -> Vec<String> {
        let mut asked = json!({ "format": "json" });
        for (key, value) in arguments.as_object().unwrap() {
            asked[key] = value.clone();
        }
        let answer = show_graph(&mut editor, &asked);
        let document: Value = serde_json::from_str(answer["text"].as_str().unwrap()).unwrap();
        let stacks = document["stacks"].as_array().unwrap().iter();
        stacks
            .map(|it| it["name"].as_str().unwrap().to_owned())
            .collect()
    };
    let near = ["live/account", "live/orders", "live/web"];
    assert_eq!(stacks(json!({ "stack": "live/web" })), near);
    assert_eq!(
        stacks(json!({ "stack": "live/web", "depth": 0 })),
        ["live/web"]
    );
    let alone = json!({ "realm": "localstack-alice" });
    assert_eq!(stacks(alone), [""; 0]);
    let uri = uri(&example.path("live/web/main.tf"));
    assert_eq!(stacks(json!({ "uri": uri, "stack": "live/web" })), near);
    editor.finish();
}

#[test]
fn graph_reflects_unsaved_changes() {
    let (_example, mut editor) = start();
    // Lists when each duplicate in the graph exists.
    let groups = |editor: &mut TestEditor| -> Vec<String> {
        let params = graph_command(&json!({ "format": "json" }));
        let answer = editor
            .request_at_once("workspace/executeCommand", params)
            .unwrap();
        let document: Value = serde_json::from_str(answer["text"].as_str().unwrap()).unwrap();
        let groups = document["duplicates"].as_array().unwrap().iter();
        groups
            .map(|it| it["when"].as_str().unwrap().to_owned())
            .collect()
    };
    assert_eq!(groups(&mut editor), ["now", "now"]);
    let file = "live/legacy/main.tf";
    editor.open(file);
    let comment = "# gantrycd:resource-identity: ignore=true\n";
    editor.edit_at(file, "$0resource ", comment);
    assert_eq!(groups(&mut editor), ["now"]);
}

#[test]
fn invalid_graph_arguments_are_refused() {
    let (_example, mut editor) = start();
    let mut refused = |params: Value| editor.request_error("workspace/executeCommand", params);
    assert_eq!(
        refused(json!({ "command": "gantrycd.other" })),
        INVALID_PARAMS
    );
    assert_eq!(
        refused(graph_command(&json!({ "format": "png" }))),
        INVALID_PARAMS
    );
    assert_eq!(
        refused(graph_command(&json!({ "stacks": "*" }))),
        INVALID_PARAMS
    );
    assert_eq!(
        refused(graph_command(&json!({ "stack": "[" }))),
        INVALID_PARAMS
    );
    assert_eq!(
        refused(graph_command(&json!({ "depth": -1 }))),
        INVALID_PARAMS
    );
    assert_eq!(
        refused(graph_command(&json!({ "stack": "missing" }))),
        REQUEST_FAILED
    );
    assert_eq!(
        refused(graph_command(&json!({ "realm": "other" }))),
        REQUEST_FAILED
    );
    assert_eq!(
        refused(graph_command(&json!({ "uri": "file:///elsewhere/a.tf" }))),
        REQUEST_FAILED
    );
    editor.finish();

    let nowhere = Example::empty();
    let mut editor = modern_editor(&nowhere).folders(&[]).start();
    assert_eq!(
        editor.request_error("workspace/executeCommand", graph_command(&json!({}))),
        REQUEST_FAILED
    );
    editor.finish();
}

/// Starts an editor on the example with an empty cache directory. Returns the workspace, the cache
/// and the editor.
fn start_with_cache(capabilities: Value) -> (Example, Example, TestEditor) {
    let example = Example::copy();
    let cache = Example::empty();
    let editor = TestEditor::builder(example.root())
        .capabilities(capabilities)
        .env("XDG_CACHE_HOME", cache.root())
        .leave_open("window/showDocument")
        .start();
    (example, cache, editor)
}

/// Checks that `path` is a rendered graph in the cache that only its owner can read.
#[track_caller]
fn check_page(path: &str, cache: &Example) {
    assert!(
        Path::new(path).starts_with(cache.path("gantrycd-ls")),
        "{path}"
    );
    let page = std::fs::read_to_string(path).unwrap();
    assert!(page.contains("live/account"), "{path}");
    #[cfg(unix)]
    {
        use std::os::unix::fs::PermissionsExt as _;
        let mode = std::fs::metadata(path).unwrap().permissions().mode();
        assert_eq!(mode & 0o777, 0o600, "other users can read it");
    }
}

#[test]
fn quick_fix_opens_the_manual_section_that_the_help_text_refers_to() {
    let mut capabilities = modern_capabilities();
    capabilities["window"] = json!({ "showDocument": { "support": true } });
    let (example, cache, mut editor) = start_with_cache(capabilities);
    // Changing the description replaces the security group, which breaks another stack.
    let file = "live/web/security.tf";
    editor.open_with(
        file,
        &example
            .read(file)
            .replacen("description = \"", "description = \"new ", 1),
    );
    let [last_line, ..] = editor.locate(file, "\n}\n$0");
    let first_block = [0, 0, last_line, 0];
    let actions = editor.code_actions(file, first_block, None);
    let mut commands = actions.iter().map(|it| &it["command"]);
    let open = commands
        .find(|it| it["command"] == "gantrycd.openLink")
        .unwrap();
    editor
        .execute("gantrycd.openLink", open["arguments"].clone())
        .unwrap();
    let request = editor.answer_question("window/showDocument", json!({ "success": true }));
    let page = format!(
        "gantrycd-ls/{}/if-the-edit-may-be-applied.md",
        env!("CARGO_PKG_VERSION")
    );
    assert_eq!(request["uri"], uri(&cache.path(&page)));
    assert!(
        cache
            .read(&page)
            .starts_with("# If the edit may be applied")
    );
    let unknown = editor.execute("gantrycd.openLink", json!([{ "recipe": "../other" }]));
    assert_eq!(unknown.unwrap_err()["code"], INVALID_PARAMS);
    editor.finish();
}

#[test]
fn client_is_asked_to_open_the_saved_graph() {
    let mut capabilities = modern_capabilities();
    capabilities["window"] = json!({ "showDocument": { "support": true } });
    let (_example, cache, mut editor) = start_with_cache(capabilities.clone());
    let answer = show_graph(&mut editor, &json!({ "open": true }));
    let path = answer["path"].as_str().unwrap().to_owned();
    assert_eq!(answer, json!({ "path": path }));
    check_page(&path, &cache);
    let shown = json!({ "success": true });
    let request = editor.answer_question("window/showDocument", shown);
    let uri = uri(Path::new(&path));
    assert_eq!(
        request,
        json!({ "uri": uri, "external": true, "takeFocus": true })
    );
    assert_eq!(editor.take_notices(), [""; 0]);
    editor.finish();

    // If the client fails to open the file, the user is shown its path.
    let (_example, cache, mut editor) = start_with_cache(capabilities);
    let answer = show_graph(&mut editor, &json!({ "open": true, "format": "mermaid" }));
    let path = answer["path"].as_str().unwrap().to_owned();
    assert!(path.ends_with(".mmd"), "{path}");
    check_page(&path, &cache);
    editor.answer_question("window/showDocument", json!({ "success": false }));
    expect_message(&mut editor, &path);
    editor.finish();
}

/// Checks that the user was told where the graph was saved.
#[track_caller]
fn expect_message(editor: &mut TestEditor, path: &str) {
    let notice = format!("information: The stack graph was saved to {path}");
    assert_eq!(editor.take_notices(), [notice]);
}

#[test]
fn graph_path_is_shown_if_the_client_cannot_open_documents() {
    let (_example, cache, mut editor) = start_with_cache(modern_capabilities());
    let answer = show_graph(&mut editor, &json!({ "open": true }));
    let path = answer["path"].as_str().unwrap().to_owned();
    check_page(&path, &cache);
    expect_message(&mut editor, &path);
    // A second request reuses the same file.
    let again = show_graph(&mut editor, &json!({ "open": true }));
    assert_eq!(again, answer);
    expect_message(&mut editor, &path);
    editor.finish();
}
