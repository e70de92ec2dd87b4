//! The helpers shared by the tests in which an editor opens, edits and closes files in a copy of
//! `tests/example`.
//!
//! The example has two duplicates. `emulators/alice` and `emulators/bob` manage the same KMS alias,
//! and `live/account` and `live/legacy` the same bucket. In addition, the realm tag of `bob` is
//! malformed. `alice` sets its realm in `default_tags`, which don't apply to its autoscaling group.

mod diagnostics;
mod disk;
mod edits;
mod fixes;
mod hover;
mod initialization;
mod messages;
mod settings;

use gantrycd_support::example::Example;
use gantrycd_support::test_editor::{EditorBuilder, FileEvents, TestEditor};
use serde_json::{Value, json};

/// The diagnostics of the unmodified example. Each file is followed by its diagnostics as `SEVERITY
/// CODE RANGE`, and each diagnostic by its related locations. Ranges are zero-based.
const EXAMPLE_DIAGNOSTICS: &str = "\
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
/// The header of the resource in [`MAIN`] that is reported as a duplicate.
const KMS_ALIAS: &str = r#"resource "aws_kms_alias" "app""#;
/// A cursor, marked by `$0`, inside [`KMS_ALIAS`].
const IN_KMS_ALIAS: &str = r#"res$0ource "aws_kms_alias""#;
/// The file with the autoscaling group, which the realm in `default_tags` doesn't reach.
const WORKERS: &str = "emulators/alice/workers.tf";
const LEGACY_STATE: &str = "live/legacy/terraform.tfstate";
/// The bucket that two stacks manage.
const UPLOADS: &str = "arn:aws:s3:::example-shop-uploads-eu-west-1";
const IGNORE_COMMENT: &str = "# gantrycd:resource-identity: ignore=true\n";

/// The files of the two stacks that manage [`UPLOADS`].
const UPLOADS_FILES: [&str; 2] = ["live/account/storage.tf", "live/legacy/main.tf"];

/// The capabilities of a client that supports UTF-8 positions, versioned edits and the optional
/// parts of a diagnostic.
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

fn modern_editor(example: &Example) -> EditorBuilder {
    TestEditor::builder(example.root()).capabilities(modern_capabilities())
}

/// Starts an editor on a copy of the example, and discards the startup messages.
fn start(capabilities: Value) -> (Example, TestEditor) {
    let example = Example::copy();
    let mut editor = TestEditor::builder(example.root())
        .capabilities(capabilities)
        .start();
    editor.take_all();
    (example, editor)
}

/// Starts an editor on a copy of the example, in which `file_events` selects whether the client or
/// the server watches for changes on disk.
fn start_watching(file_events: FileEvents) -> (Example, TestEditor) {
    let example = Example::copy();
    let editor = modern_editor(&example).file_events(file_events).start();
    (example, editor)
}

/// Returns the part of [`EXAMPLE_DIAGNOSTICS`] that belongs to one file.
fn expected_diagnostics(file: &str) -> String {
    let lines = EXAMPLE_DIAGNOSTICS
        .lines()
        .skip_while(|it| *it != file)
        .skip(1);
    let lines = lines.take_while(|it| it.starts_with(' '));
    lines.map(|it| format!("{it}\n")).collect()
}

/// Returns [`EXAMPLE_DIAGNOSTICS`] without the diagnostics of these files.
fn example_diagnostics_without(files: &[&str]) -> String {
    EXAMPLE_DIAGNOSTICS
        .lines()
        .filter(|line| !line.starts_with(' ') && !files.contains(line))
        .map(|file| format!("{file}\n{}", expected_diagnostics(file)))
        .collect()
}

fn titles(actions: &[Value]) -> Vec<&str> {
    let titles = actions.iter().map(|it| it["title"].as_str().unwrap());
    titles.collect()
}

/// Builds a state file with one AWS resource. Both arguments are JSON members without the braces:
/// `resource` is like `"type": "aws_vpc", "name": "v"`, and `attributes` like `"arn": "…"`.
fn state(resource: &str, attributes: &str) -> String {
    let provider = r#""provider": "provider[\"registry.terraform.io/hashicorp/aws\"]""#;
    let instances = format!(r#""instances": [{{"attributes": {{{attributes}}}}}]"#);
    let resource = format!(r#"{{"mode": "managed", {resource}, {provider}, {instances}}}"#);
    format!(r#"{{"version": 4, "serial": 1, "lineage": "l", "resources": [{resource}]}}"#)
}

/// Returns the text and range of the hover at a snippet. The age of the state is removed from the
/// text, because it depends on how fast the test runs.
fn read_hover(editor: &mut TestEditor, file: &str, snippet: &str) -> (String, Value) {
    let (text, at) = editor
        .hover_at(file, snippet)
        .unwrap_or_else(|| panic!("no hover at {snippet:?} in {file}"));
    let text = match text.split_once(", cached ") {
        Some((before, age)) => [before, age.split_once(" ago").unwrap().1].concat(),
        None => text,
    };
    (text, at)
}
