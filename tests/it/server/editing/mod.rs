//! An editor that opens, edits and closes files of the example workspace.

mod diagnostics;
mod disk;
mod edits;
mod fixes;
mod hover;
mod initialization;
mod messages;
mod settings;

use std::collections::BTreeMap;

use gantrycd_support::client::{Client, FileDiagnostics, format_range};
use gantrycd_support::example::Example;
use serde_json::{Value, json};

/// All diagnostics of the example by file, each with its related locations.
const EXAMPLE: &str = "\
emulators/alice/main.tf
  error duplicate-identity 5:0-5:30
    emulators/bob/main.tf 5:0-5:30
emulators/alice/workers.tf
  information declaration-does-not-reach 6:0-6:42
    emulators/alice/providers.tf 21:44-21:60
emulators/bob/main.tf
  error duplicate-identity 5:0-5:30
    emulators/alice/main.tf 5:0-5:30
emulators/bob/providers.tf
  error malformed-realm 21:44-21:58
    emulators/bob/main.tf 0:0-0:28
    emulators/bob/workers.tf 0:0-0:40
    emulators/bob/main.tf 10:0-10:33
live/account/storage.tf
  error duplicate-identity 1:0-1:34
    live/legacy/main.tf 3:0-3:43
live/legacy/main.tf
  error duplicate-identity 3:0-3:43
    live/account/storage.tf 1:0-1:34
";

const MAIN: &str = "emulators/alice/main.tf";
const WORKERS: &str = "emulators/alice/workers.tf";
const LEGACY: &str = "live/legacy/terraform.tfstate";
const UPLOADS: &str = "arn:aws:s3:::example-shop-uploads-eu-west-1";
const COMMENT: &str = "# gantrycd:resource-identity: ignore=true\n";

/// The number of files with diagnostics in the example.
const FILES: usize = 6;

/// The capabilities of a modern client that does not watch files.
fn modern_capabilities() -> Value {
    json!({
        "general": { "positionEncodings": ["utf-8", "utf-16"] },
        "textDocument": {
            "publishDiagnostics": {
                "relatedInformation": true,
                "versionSupport": true,
                "codeDescriptionSupport": true,
                "tagSupport": { "valueSet": [1, 2] },
            },
        },
        "workspace": { "workspaceEdit": { "documentChanges": true } },
    })
}

/// A client that watches files for the server.
fn watching_capabilities() -> Value {
    let mut capabilities = modern_capabilities();
    capabilities["workspace"]["didChangeWatchedFiles"] = json!({ "dynamicRegistration": true });
    capabilities
}

/// Starts a client on a copy of the example, and receives all diagnostics.
fn start(capabilities: Value) -> (Example, Client) {
    let example = Example::copy();
    let watches = capabilities["workspace"]
        .get("didChangeWatchedFiles")
        .is_some();
    let mut client = Client::start(example.root(), capabilities);
    client.receive_all_diagnostics(FILES);
    if watches {
        client.answer_request("client/registerCapability");
    }
    (example, client)
}

fn format_files(all: &BTreeMap<String, FileDiagnostics>) -> String {
    let text = all.iter().map(|(file, it)| format!("{file}\n{it}"));
    text.collect()
}

/// The part of [`EXAMPLE`] about one file.
fn expected_diagnostics(file: &str) -> String {
    let lines = EXAMPLE.lines().skip_while(|it| *it != file).skip(1);
    let lines = lines.take_while(|it| it.starts_with(' '));
    lines.map(|it| format!("{it}\n")).collect()
}

fn titles(actions: &[Value]) -> Vec<&str> {
    let titles = actions.iter().map(|it| it["title"].as_str().unwrap());
    titles.collect()
}

/// A state with one resource.
fn state(resource: &str, attributes: &str) -> String {
    let provider = r#""provider": "provider[\"registry.terraform.io/hashicorp/aws\"]""#;
    let instances = format!(r#""instances": [{{"attributes": {{{attributes}}}}}]"#);
    let resource = format!(r#"{{"mode": "managed", {resource}, {provider}, {instances}}}"#);
    format!(r#"{{"version": 4, "serial": 1, "lineage": "l", "resources": [{resource}]}}"#)
}

/// The text of a hover and its range. The age of the state is left out, because it depends on the
/// speed of the test.
fn hover(client: &mut Client, file: &str, line: u32, character: u32) -> (String, String) {
    let (text, at) = client
        .hover(file, line, character)
        .unwrap_or_else(|| panic!("{file}:{line}:{character} has no hover"));
    let text = match text.split_once(", stored ") {
        Some((before, age)) => [before, age.split_once(" ago").unwrap().1].concat(),
        None => text,
    };
    (text, format_range(&at))
}

/// Replaces a file. The client reports the change if it watches files.
fn replace(
    client: &mut Client,
    example: &Example,
    file: &str,
    content: &str,
    client_watches: bool,
) {
    example.replace(file, content);
    if client_watches {
        client.disk_changed(file);
    }
}
