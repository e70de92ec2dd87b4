//! Tests the limits on what a client and its settings can make the server run, write or reveal.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use gantrycd_support::example::Example;
use gantrycd_support::test_editor::{TestEditor, WHOLE_FILE};
use serde_json::{Value, json};

#[test]
fn editor_settings_cannot_name_a_program_or_a_file() {
    let example = Example::with_backend_file();
    let mut editor = TestEditor::start(example.root());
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
fn session_without_a_refresh_writes_no_files_and_leaks_no_state_secrets() {
    const FILE: &str = "live/orders/database.tf";
    let example = Example::copy();
    let state = example.read("live/orders/terraform.tfstate");
    assert!(state.contains("not-a-real-secret"));
    let before = read_all_files(example.root());
    let mut editor = TestEditor::start(example.root());
    let graph = execute(
        &mut editor,
        "gantrycd.showGraph",
        json!({ "format": "html", "open": false }),
    );
    editor.open(FILE);
    editor.prepend(FILE, "# gantrycd:ignore\n");
    let document = editor.document_params(FILE);
    editor.notify("textDocument/didSave", document);
    let mut answers = graph + &json!(editor.code_actions(FILE, WHOLE_FILE, None)).to_string();
    // Hover over every line, in a column that is inside the block type or argument name.
    for (line, _) in (0..).zip(example.read(FILE).lines()) {
        answers += &format!("{:?}", editor.hover(FILE, line, 3));
    }
    let subject = json!({ "subject": "aws_db_instance.orders" });
    answers += &execute(&mut editor, "gantrycd.explain", subject);
    answers += &execute(&mut editor, "gantrycd.status", json!({}));
    assert!(answers.contains("decided by"), "{answers}");
    assert!(!answers.contains("not-a-real-secret"));
    // Timers must write nothing either.
    editor.advance(Duration::from_secs(60));
    assert!(read_all_files(example.root()) == before);
}
