//! Tests the language server's protocol handling, especially when the client, the file system or
//! the server itself misbehaves.
//!
//! This file holds the fixtures that the submodules share. Most tests use a workspace with a single
//! finding, and check that the server still reports it in the right place.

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

/// A file with exactly one finding: the ignore comment on its first line precedes no resource.
const TEXT_WITH_FINDING: &str = "# gantrycd:resource-identity: ignore=true\nlocals {}\n";
/// The first line of [`TEXT_WITH_FINDING`].
const COMMENT: &str = "# gantrycd:resource-identity: ignore=true\n";
/// A snippet of [`COMMENT`], in which `$0` marks the cursor.
const IN_COMMENT: &str = "# g$0antrycd:";
/// The finding in [`TEXT_WITH_FINDING`], formatted as `SEVERITY CODE START-END`. Each position is a
/// zero-based `LINE:COLUMN`.
const DIAGNOSTIC: &str = "  warning misplaced-ignore 0:2-0:41\n";
const FINDING_CODE: &str = "misplaced-ignore";

/// Returns [`DIAGNOSTIC`] as it appears after this many lines were inserted above it.
fn diagnostic_moved_down(lines: usize) -> String {
    format!("  warning {FINDING_CODE} {lines}:2-{lines}:41\n")
}

/// The capabilities of a client that supports versioned diagnostics and edits.
fn modern_capabilities() -> Value {
    json!({
        "textDocument": { "publishDiagnostics": { "versionSupport": true } },
        "workspace": { "workspaceEdit": { "documentChanges": true } },
    })
}

/// Configures an editor with [`modern_capabilities`].
fn modern_editor(example: &Example) -> EditorBuilder {
    TestEditor::builder(example.root()).capabilities(modern_capabilities())
}

/// Creates a workspace whose only file contains [`TEXT_WITH_FINDING`].
fn workspace_with_finding(file: &str) -> Example {
    let example = Example::empty();
    example.write(file, TEXT_WITH_FINDING);
    example
}

/// Starts an editor with [`TEXT_WITH_FINDING`] open as `main.tf`, and discards the messages so far.
fn open_main_with_finding() -> (Example, TestEditor) {
    let example = workspace_with_finding("main.tf");
    let mut editor = modern_editor(&example).start();
    assert_eq!(editor.diagnostics("main.tf").to_string(), DIAGNOSTIC);
    editor.open("main.tf");
    // Diagnostics carry a version only while the server uses the open document.
    assert_eq!(editor.diagnostics("main.tf").version, Some(1));
    editor.take_all();
    (example, editor)
}
