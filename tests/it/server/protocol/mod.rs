//! The language server when its client, the disk or the server itself misbehaves.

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

use gantrycd_support::client::Client;
use gantrycd_support::example::Example;
use serde_json::{Value, json};

/// A file with one finding.
const TEXT: &str = "# gantrycd:resource-identity: ignore=true\nlocals {}\n";
const COMMENT: &str = "# gantrycd:resource-identity: ignore=true\n";
const DIAGNOSTIC: &str = "  warning misplaced-ignore 0:2-0:41\n";
const CODE: &str = "misplaced-ignore";

/// The capabilities of a modern client that does not watch files.
fn modern_capabilities() -> Value {
    json!({
        "textDocument": { "publishDiagnostics": { "versionSupport": true } },
        "workspace": { "workspaceEdit": { "documentChanges": true } },
    })
}

/// A client that watches files for the server.
fn watching_capabilities() -> Value {
    let mut capabilities = modern_capabilities();
    capabilities["workspace"]["didChangeWatchedFiles"] = json!({ "dynamicRegistration": true });
    capabilities
}

/// A workspace with one file, which has one finding.
fn workspace_with_finding(file: &str) -> Example {
    let example = Example::empty();
    example.write(file, TEXT);
    example
}

/// Starts a client that has `main.tf` open, and receives its diagnostics.
fn open_main() -> (Example, Client) {
    let example = workspace_with_finding("main.tf");
    let mut client = Client::start(example.root(), modern_capabilities());
    assert_eq!(
        client.receive_diagnostics("main.tf").to_string(),
        DIAGNOSTIC
    );
    client.open("main.tf");
    assert_eq!(client.receive_diagnostics("main.tf").version, Some(1));
    (example, client)
}

fn hover_params(uri: &str, line: u32) -> Value {
    json!({
        "textDocument": { "uri": uri },
        "position": { "line": line, "character": 3 },
    })
}
