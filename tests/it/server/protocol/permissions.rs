//! The limits of what a client and its settings can make the server do.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use gantrycd_support::client::{Client, uri};
use gantrycd_support::example::Example;
use serde_json::{Value, json};

#[test]
fn editor_settings_cannot_name_a_program_or_a_file() {
    let example = Example::with_backend_file();
    let mut client = Client::start(example.root(), json!({}));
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
        client.configure(json!({ "gantrycd": settings }));
        let warning = client.receive_warning();
        assert!(
            warning.contains(key) && warning.contains("ignored"),
            "{warning}"
        );
    }
    client.finish();
}

fn read_all_files(root: &Path) -> BTreeMap<PathBuf, Option<Vec<u8>>> {
    let entries = ignore::WalkBuilder::new(root)
        .standard_filters(false)
        .build();
    let paths = entries.map(|entry| entry.unwrap().into_path());
    paths
        .map(|path| (path.clone(), fs::read(path).ok()))
        .collect()
}

fn execute(client: &mut Client, command: &str, argument: Value) -> String {
    let params = json!({ "command": command, "arguments": [argument] });
    client
        .request("workspace/executeCommand", params)
        .to_string()
}

#[test]
fn without_a_refresh_a_session_writes_nothing_and_sends_no_secret_of_a_state() {
    const FILE: &str = "live/orders/database.tf";
    let example = Example::copy();
    let state = example.read("live/orders/terraform.tfstate");
    assert!(state.contains("not-a-real-secret"));
    let before = read_all_files(example.root());
    let mut client = Client::start(example.root(), json!({}));
    // The graph waits until all states are read.
    let graph = execute(
        &mut client,
        "gantrycd.showGraph",
        json!({ "format": "html", "open": false }),
    );
    client.open(FILE);
    client.edit(FILE, 2, &[([0, 0, 0, 0], "# gantrycd:ignore\n")]);
    let document = json!({ "textDocument": { "uri": uri(&example.path(FILE)) } });
    client.notify("textDocument/didSave", document);
    let mut answers = graph + &json!(client.code_actions(FILE, [0, 0, 99, 0], None)).to_string();
    for (line, _) in (0..).zip(example.read(FILE).lines()) {
        answers += &format!("{:?}", client.hover(FILE, line, 3));
    }
    let subject = json!({ "subject": "aws_db_instance.orders" });
    answers += &execute(&mut client, "gantrycd.explain", subject);
    answers += &execute(&mut client, "gantrycd.status", json!({}));
    assert!(answers.contains("decided by"), "{answers}");
    assert!(!answers.contains("not-a-real-secret"));
    assert!(read_all_files(example.root()) == before);
}
