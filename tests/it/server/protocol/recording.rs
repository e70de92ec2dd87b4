//! Tests for logging, recording and replaying a language server session.

use gantrycd_support::example::Example;
use gantrycd_support::test_editor::{TEST_SWITCH, server, uri};
use serde_json::{Value, json};

use super::{CODE, DIAGNOSTIC, TEXT, modern_editor, workspace_with_finding};

/// Records a session that edits non-ASCII text.
fn record(example: &Example, output: &Example, redact: bool) {
    let mut command = server();
    command.arg("--log").arg(output.path("log"));
    command.arg("--record").arg(output.path("record"));
    if redact {
        command.arg("--redact");
    }
    let mut editor = modern_editor(example).command(command).spawn();
    // As the first request, it has the id 1.
    editor
        .request_at_once("initialize", editor.initialize_params())
        .unwrap();
    editor.notify("initialized", json!({}));
    assert_eq!(editor.diagnostics("main.tf").to_string(), DIAGNOSTIC);
    editor.open_with(
        "main.tf",
        &format!("\u{feff}# hunter2 pässwörd 名 😀\r\n{TEXT}"),
    );
    assert_eq!(editor.diagnostics("main.tf").version, Some(1));
    // positions are UTF-16 units
    editor.edit("main.tf", &[([0, 21, 0, 23], "😀é"), ([0, 0, 0, 0], "\n")]);
    let pushed = editor.diagnostics("main.tf");
    assert_eq!(pushed.to_string(), "  warning misplaced-ignore 2:2-2:41\n");
    editor.connection.send(b"hunter2 is no message");
    editor.take_log_line();
    editor.hover("main.tf", 2, 3);
    editor.finish();
}

/// The messages of a server that replays the recording.
fn replay(output: &Example) -> Vec<Value> {
    let mut command = server();
    let command = command.arg("replay").arg(output.path("record"));
    let output = command.env(TEST_SWITCH, "1").output().unwrap();
    assert!(output.status.success(), "{output:?}");
    let text = String::from_utf8(output.stdout).unwrap();
    let lines = text.lines().map(|it| serde_json::from_str(it).unwrap());
    lines.collect()
}

fn is_log(message: &Value) -> bool {
    message["method"] == "window/logMessage"
}

#[test]
fn the_log_contains_methods_and_times_but_no_texts() {
    let example = workspace_with_finding("main.tf");
    let output = Example::empty();
    record(&example, &output, false);
    let log = output.read("log");
    for line in [
        "received initialize 1",
        "answered initialize 1 in ",
        "received textDocument/didChange",
        "handled textDocument/didChange in ",
        "sent textDocument/publishDiagnostics",
        "received 21 bytes that are not a valid message",
        "answered shutdown ",
        "received exit",
    ] {
        assert!(log.contains(line), "{line}:\n{log}");
    }
    for secret in ["hunter2", "locals", "main.tf", CODE] {
        assert!(!log.contains(secret), "{secret}:\n{log}");
    }
}

#[cfg(unix)]
#[test]
fn a_recording_has_the_texts_of_documents_and_is_private() {
    use std::os::unix::fs::PermissionsExt as _;
    let example = workspace_with_finding("main.tf");
    let output = Example::empty();
    record(&example, &output, false);
    assert!(output.read("record").contains("hunter2 pässwörd"));
    let permissions = output.path("record").metadata().unwrap().permissions();
    assert_eq!(permissions.mode() & 0o077, 0);
}

#[test]
fn a_recording_can_be_replayed() {
    let example = workspace_with_finding("main.tf");
    let output = Example::empty();
    record(&example, &output, false);
    let messages = replay(&output);
    let pushed = messages
        .iter()
        .rfind(|it| it["method"] == "textDocument/publishDiagnostics");
    let pushed = &pushed.unwrap()["params"];
    assert_eq!(pushed["uri"], uri(&example.path("main.tf")));
    assert_eq!(pushed["version"], 2);
    assert_eq!(pushed["diagnostics"][0]["code"], CODE);
    assert_eq!(
        messages.iter().filter(|it| is_log(it)).count(),
        1,
        "{messages:#?}"
    );
    let answers = messages.iter().filter(|it| it.get("result").is_some());
    assert_eq!(answers.count(), 3, "{messages:#?}");
}

#[test]
fn a_redacted_recording_contains_no_texts_and_can_be_replayed() {
    let example = workspace_with_finding("main.tf");
    let output = Example::empty();
    record(&example, &output, true);
    let record = output.read("record");
    for secret in ["hunter2", "locals", "gantrycd:", "pässwörd", "名"] {
        assert!(!record.contains(secret), "{secret}:\n{record}");
    }
    // one line is the answer to the registration of the watcher
    assert_eq!(record.lines().count(), 9, "{record}");
    let messages = replay(&output);
    let logs: Vec<_> = messages.iter().filter(|it| is_log(it)).collect();
    // about the invalid message, not about an edit
    assert_eq!(logs.len(), 1, "{logs:?}");
    let message = logs[0]["params"]["message"].as_str().unwrap();
    assert!(
        message.starts_with("a message cannot be decoded"),
        "{message}"
    );
}

#[test]
fn unreadable_and_unwritable_files_are_errors() {
    let example = Example::empty();
    for arguments in [
        ["--log", "no/such/directory"],
        ["--record", "no/such/directory"],
        ["replay", "no-such-file"],
    ] {
        let mut command = server();
        let command = command.args(arguments).current_dir(example.root());
        let output = command.output().unwrap();
        assert_eq!(output.status.code(), Some(2), "{arguments:?}");
        let error = String::from_utf8(output.stderr).unwrap();
        assert!(
            error.starts_with(&format!("error: {}: ", arguments[1])),
            "{error}"
        );
    }
    example.write("record", "{\"at\":0}\n");
    let mut command = server();
    let command = command
        .args(["replay", "record"])
        .current_dir(example.root());
    let error = String::from_utf8(command.output().unwrap().stderr).unwrap();
    let refused = "error: record: line 1 was not written by `--record`: ";
    assert!(error.starts_with(refused), "{error}");
}
