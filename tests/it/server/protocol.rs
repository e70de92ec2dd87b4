//! Tests the language server's protocol handling, especially when the client, the file system or
//! the server itself misbehaves.

mod commands;
mod documents;
mod ends;
mod faults;
mod outdated;
mod permissions;
mod pulled;
mod recording;
mod uris;
mod watching;

use gantrycd_support::example::Example;
use gantrycd_support::test_editor::{EditorBuilder, TestEditor};
use serde_json::{Value, json};

/// A file with one finding.
const TEXT: &str = "# gantrycd:resource-identity: ignore=true\nlocals {}\n";
const COMMENT: &str = "# gantrycd:resource-identity: ignore=true\n";
const DIAGNOSTIC: &str = "  warning misplaced-ignore 0:2-0:41\n";
const CODE: &str = "misplaced-ignore";

/// The capabilities of a modern client.
fn modern_capabilities() -> Value {
    json!({
        "textDocument": { "publishDiagnostics": { "versionSupport": true } },
        "workspace": { "workspaceEdit": { "documentChanges": true } },
    })
}

fn modern_editor(example: &Example) -> EditorBuilder {
    TestEditor::builder(example.root()).capabilities(modern_capabilities())
}

/// A workspace with one file, which has one finding.
fn workspace_with_finding(file: &str) -> Example {
    let example = Example::empty();
    example.write(file, TEXT);
    example
}

/// Starts an editor that has `main.tf` open, and takes the messages so far.
fn open_main() -> (Example, TestEditor) {
    let example = workspace_with_finding("main.tf");
    let mut editor = modern_editor(&example).start();
    assert_eq!(editor.diagnostics("main.tf").to_string(), DIAGNOSTIC);
    editor.open("main.tf");
    assert_eq!(editor.diagnostics("main.tf").version, Some(1));
    editor.take_all();
    (example, editor)
}
