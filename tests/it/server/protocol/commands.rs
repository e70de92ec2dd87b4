//! Tests for `workspace/executeCommand` with `gantrycd.showGraph`, which draws the dependencies
//! between stacks, and `gantrycd.openLink`, which opens a section of the manual.
//!
//! Most tests run on a copy of `tests/example`. In a quoted snippet, `$0` marks the cursor.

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
fn stack_graph_is_rendered_in_the_requested_format() {
    let (example, mut editor) = start();
    let prefixes = [
        ("html", "<!DOCTYPE html>\n"),
        ("svg", r#"<svg xmlns="http://www.w3.org/2000/svg" "#),
        ("dot", "digraph stacks {\n"),
        ("mermaid", "flowchart RL\n"),
        ("json", "{\n  \"coverage\": "),
    ];
    for (format, prefix) in prefixes {
        let response = show_graph(&mut editor, &json!({ "format": format, "open": false }));
        assert_eq!(response["format"], format);
        assert!(
            response["text"].as_str().unwrap().starts_with(prefix),
            "{response}"
        );
        assert_eq!(response["root"], uri(example.root()));
        // There are no fields besides `format`, `text` and `root`.
        assert_eq!(response.as_object().unwrap().len(), 3);
    }
    // HTML is the default.
    let without_arguments = json!({ "command": "gantrycd.showGraph" });
    let response = editor.request("workspace/executeCommand", without_arguments);
    assert_eq!(response["format"], "html");
    editor.finish();
}

#[test]
fn the_graph_can_be_limited_to_some_stacks() {
    let (example, mut editor) = start();
    // Requests the graph as JSON with these extra arguments, and returns the names of its stacks.
    let mut stacks = |arguments: Value| -> Vec<String> {
        let mut merged = json!({ "format": "json" });
        for (key, value) in arguments.as_object().unwrap() {
            merged[key] = value.clone();
        }
        let response = show_graph(&mut editor, &merged);
        let document: Value = serde_json::from_str(response["text"].as_str().unwrap()).unwrap();
        let stacks = document["stacks"].as_array().unwrap().iter();
        stacks
            .map(|it| it["name"].as_str().unwrap().to_owned())
            .collect()
    };
    let web_and_neighbors = ["live/account", "live/orders", "live/web"];
    assert_eq!(stacks(json!({ "stack": "live/web" })), web_and_neighbors);
    assert_eq!(
        stacks(json!({ "stack": "live/web", "depth": 0 })),
        ["live/web"]
    );
    // The only stack in this realm has no links to other stacks, so nothing is drawn.
    let isolated_realm = json!({ "realm": "localstack-alice" });
    assert_eq!(stacks(isolated_realm), [""; 0]);
    // `uri` only selects the workspace to draw.
    let uri = uri(&example.path("live/web/main.tf"));
    assert_eq!(
        stacks(json!({ "uri": uri, "stack": "live/web" })),
        web_and_neighbors
    );
    editor.finish();
}

#[test]
fn stack_graph_reflects_unsaved_changes() {
    let (_example, mut editor) = start();
    // Returns the `when` field of each duplicate in the graph. `now` means that several stacks
    // already manage the object.
    let duplicates = |editor: &mut TestEditor| -> Vec<String> {
        let params = graph_command(&json!({ "format": "json" }));
        let response = editor
            .request_at_once("workspace/executeCommand", params)
            .unwrap();
        let document: Value = serde_json::from_str(response["text"].as_str().unwrap()).unwrap();
        let duplicates = document["duplicates"].as_array().unwrap().iter();
        duplicates
            .map(|it| it["when"].as_str().unwrap().to_owned())
            .collect()
    };
    assert_eq!(duplicates(&mut editor), ["now", "now"]);
    // An unsaved ignore comment resolves one of the two duplicates.
    let file = "live/legacy/main.tf";
    editor.open(file);
    let comment = "# gantrycd:resource-identity: ignore=true\n";
    editor.edit_at(file, "$0resource ", comment);
    assert_eq!(duplicates(&mut editor), ["now"]);
}

#[test]
fn invalid_graph_arguments_are_refused() {
    let (_example, mut editor) = start();
    let mut refused = |params: Value| editor.request_error("workspace/executeCommand", params);
    // Malformed requests: an unknown command, format or argument, an invalid glob, and a negative
    // depth.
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
    // Well-formed requests for a stack, realm or file that the workspace doesn't have.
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

    // Without a workspace folder, there is nothing to draw.
    let empty = Example::empty();
    let mut editor = modern_editor(&empty).folders(&[]).start();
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
fn assert_private_graph_file(path: &str, cache: &Example) {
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
fn code_action_on_a_breaking_change_opens_the_relevant_section_of_the_manual() {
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
    // Request the code actions for the security group, which is the file's first block.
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
    // The server writes the section to its cache, and asks the client to show that file.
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
    // `recipe` must name a known section of the manual, and can't be a path.
    let unknown = editor.execute("gantrycd.openLink", json!([{ "recipe": "../other" }]));
    assert_eq!(unknown.unwrap_err()["code"], INVALID_PARAMS);
    editor.finish();
}

#[test]
fn show_graph_command_saves_a_file_and_asks_the_client_to_open_it() {
    let mut capabilities = modern_capabilities();
    capabilities["window"] = json!({ "showDocument": { "support": true } });
    let (_example, cache, mut editor) = start_with_cache(capabilities.clone());
    let response = show_graph(&mut editor, &json!({ "open": true }));
    let path = response["path"].as_str().unwrap().to_owned();
    assert_eq!(response, json!({ "path": path }));
    assert_private_graph_file(&path, &cache);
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
    let response = show_graph(&mut editor, &json!({ "open": true, "format": "mermaid" }));
    let path = response["path"].as_str().unwrap().to_owned();
    assert!(path.ends_with(".mmd"), "{path}");
    assert_private_graph_file(&path, &cache);
    editor.answer_question("window/showDocument", json!({ "success": false }));
    assert_path_is_shown(&mut editor, &path);
    editor.finish();
}

/// Checks that the user was told where the graph was saved.
#[track_caller]
fn assert_path_is_shown(editor: &mut TestEditor, path: &str) {
    let notice = format!("information: The stack graph was saved to {path}");
    assert_eq!(editor.take_notices(), [notice]);
}

#[test]
fn show_graph_command_reports_the_file_path_if_the_client_cannot_open_documents() {
    let (_example, cache, mut editor) = start_with_cache(modern_capabilities());
    let response = show_graph(&mut editor, &json!({ "open": true }));
    let path = response["path"].as_str().unwrap().to_owned();
    assert_private_graph_file(&path, &cache);
    assert_path_is_shown(&mut editor, &path);
    // A second request reuses the same file.
    let again = show_graph(&mut editor, &json!({ "open": true }));
    assert_eq!(again, response);
    assert_path_is_shown(&mut editor, &path);
    editor.finish();
}
