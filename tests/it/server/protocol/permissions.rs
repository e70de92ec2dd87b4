//! Tests the limits on what a client and its settings can make the server run, write or reveal.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use gantrycd_support::example::Example;
use gantrycd_support::test_editor::{TestEditor, WHOLE_FILE};
use serde_json::{Value, json};

#[test]
fn editor_settings_that_name_a_program_to_run_or_a_file_to_read_are_ignored() {
    // This workspace has a single stack, `a`.
    let example = Example::with_backend_file();
    let mut editor = TestEditor::start(example.root());
    // Each case has settings that name a program or a file, and the key that the warning must
    // mention.
    for (settings, key) in [
        (json!({ "states": { "tool": "./a/run.sh" } }), "tool"),
        (
            json!({ "states": { "external": { "x": { "path": "../*.json" } } } }),
            "external",
        ),
        (
            json!({ "stack": { "a": { "var_files": ["../a.tfvars"] } } }),
            "stack",
        ),
    ] {
        editor.configure(json!({ "gantrycd": settings }));
        let [warning]: [String; 1] = editor.take_notices().try_into().unwrap();
        assert!(warning.starts_with("warning: "), "{warning}");
        assert!(
            warning.contains(key) && warning.contains("ignored"),
            "{warning}"
        );
    }
    editor.finish();
}

/// Returns the contents of everything under `root`, with `None` for a directory.
fn read_all_files(root: &Path) -> BTreeMap<PathBuf, Option<Vec<u8>>> {
    let entries = ignore::WalkBuilder::new(root)
        .standard_filters(false)
        .build();
    let paths = entries.map(|entry| entry.unwrap().into_path());
    paths
        .map(|path| (path.clone(), fs::read(path).ok()))
        .collect()
}

/// Runs a server command, and returns its result as JSON text.
fn execute(editor: &mut TestEditor, command: &str, argument: Value) -> String {
    editor
        .execute(command, json!([argument]))
        .unwrap()
        .to_string()
}

#[test]
fn ordinary_editing_session_neither_writes_to_the_workspace_nor_reveals_secrets() {
    const FILE: &str = "live/orders/database.tf";
    let example = Example::copy();
    // The example has a secret in its state, which no response may contain.
    let state = example.read("live/orders/terraform.tfstate");
    assert!(state.contains("not-a-real-secret"));
    let before = read_all_files(example.root());
    let mut editor = TestEditor::start(example.root());
    // Use a range of features, and collect all the responses in one string.
    let graph = execute(
        &mut editor,
        "gantrycd.showGraph",
        json!({ "format": "html", "open": false }),
    );
    editor.open(FILE);
    editor.prepend(FILE, "# gantrycd:ignore\n");
    let document = editor.document_params(FILE);
    editor.notify("textDocument/didSave", document);
    let mut responses = graph + &json!(editor.code_actions(FILE, WHOLE_FILE, None)).to_string();
    // Hover over every line, in a column that is inside the block type or argument name.
    for (line, _) in (0..).zip(example.read(FILE).lines()) {
        responses += &format!("{:?}", editor.hover(FILE, line, 3));
    }
    let subject = json!({ "subject": "aws_db_instance.orders" });
    responses += &execute(&mut editor, "gantrycd.explain", subject);
    responses += &execute(&mut editor, "gantrycd.status", json!({}));
    // This phrase shows that `explain` described the resource's entry in the state.
    assert!(responses.contains("decided by"), "{responses}");
    assert!(!responses.contains("not-a-real-secret"));
    // Timers must write nothing either.
    editor.advance(Duration::from_secs(60));
    assert!(read_all_files(example.root()) == before);
}
