//! Tests for logging (`--log`), recording (`--record`) and replaying a language server session.
//!
//! The workspace's `main.tf` is `TEXT_WITH_FINDING`: a misplaced ignore comment, reported as
//! `DIAGNOSTIC`, followed by `locals {}`.

use gantrycd_support::example::Example;
use gantrycd_support::test_editor::{FILE_START, TEST_SWITCH, server, uri};
use serde_json::{Value, json};

use super::{
    DIAGNOSTIC, FINDING_CODE, IN_COMMENT, TEXT_WITH_FINDING, diagnostic_moved_down, modern_editor,
    workspace_with_finding,
};

/// Runs a session that edits non-ASCII text and sends one invalid message, both containing the
/// secret `hunter2`. Writes the files `log` and `record` to `output`.
fn record(example: &Example, output: &Example, extra_arguments: &[&str]) {
    let mut command = server();
    command.arg("--log").arg(output.path("log"));
    command.arg("--record").arg(output.path("record"));
    command.args(extra_arguments);
    let mut editor = modern_editor(example).command(command).spawn();
    // `request` would first send a request of its own. Avoid that, so that `initialize` has the ID
    // 1 in the log.
    editor
        .request_at_once("initialize", editor.initialize_params())
        .unwrap();
    editor.notify("initialized", json!({}));
    assert_eq!(editor.diagnostics("main.tf").to_string(), DIAGNOSTIC);
    editor.open_with(
        "main.tf",
        &format!("\u{feff}# hunter2 pässwörd 名 😀\r\n{TEXT_WITH_FINDING}"),
    );
    assert_eq!(editor.diagnostics("main.tf").version, Some(1));
    // Replace the emoji, which takes two UTF-16 code units, and add a line in the same message.
    let emoji = editor.locate("main.tf", "😀");
    editor.edit("main.tf", &[(emoji, "😀é"), (FILE_START, "\n")]);
    let published = editor.diagnostics("main.tf");
    assert_eq!(published.to_string(), diagnostic_moved_down(2));
    editor.connection.send(b"hunter2 is no message");
    editor.take_log_line();
    editor.hover_at("main.tf", IN_COMMENT);
    editor.finish();
}

/// Replays the recording in `output`, and returns the messages that the server sent.
fn replay(output: &Example) -> Vec<Value> {
    let mut command = server();
    let command = command.arg("replay").arg(output.path("record"));
    // `TEST_SWITCH` freezes the server's clock, as it was during the recorded session.
    let output = command.env(TEST_SWITCH, "1").output().unwrap();
    assert!(output.status.success(), "{output:?}");
    let text = String::from_utf8(output.stdout).unwrap();
    let lines = text.lines().map(|it| serde_json::from_str(it).unwrap());
    lines.collect()
}

fn is_log_message(message: &Value) -> bool {
    message["method"] == "window/logMessage"
}

#[test]
fn log_contains_methods_and_timings_but_no_document_content() {
    let example = workspace_with_finding("main.tf");
    let output = Example::empty();
    record(&example, &output, &[]);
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
    for secret in ["hunter2", "locals", "main.tf", FINDING_CODE] {
        assert!(!log.contains(secret), "{secret}:\n{log}");
    }
}

#[cfg(unix)]
#[test]
fn session_recording_contains_document_content_and_is_readable_only_by_its_owner() {
    use std::os::unix::fs::PermissionsExt as _;
    let example = workspace_with_finding("main.tf");
    let output = Example::empty();
    record(&example, &output, &[]);
    assert!(output.read("record").contains("hunter2 pässwörd"));
    let permissions = output.path("record").metadata().unwrap().permissions();
    assert_eq!(permissions.mode() & 0o077, 0);
}

#[test]
fn replaying_a_recording_reproduces_its_diagnostics_and_responses() {
    let example = workspace_with_finding("main.tf");
    let output = Example::empty();
    record(&example, &output, &[]);
    let messages = replay(&output);
    let published = messages
        .iter()
        .rfind(|it| it["method"] == "textDocument/publishDiagnostics");
    let published = &published.unwrap()["params"];
    assert_eq!(published["uri"], uri(&example.path("main.tf")));
    assert_eq!(published["version"], 2);
    assert_eq!(published["diagnostics"][0]["code"], FINDING_CODE);
    // Only the invalid message is logged.
    assert_eq!(
        messages.iter().filter(|it| is_log_message(it)).count(),
        1,
        "{messages:#?}"
    );
    // These respond to `initialize`, the hover and `shutdown`.
    let responses = messages.iter().filter(|it| it.get("result").is_some());
    assert_eq!(responses.count(), 3, "{messages:#?}");
}

#[test]
fn redacted_recording_omits_document_content_and_can_be_replayed() {
    let example = workspace_with_finding("main.tf");
    let output = Example::empty();
    record(&example, &output, &["--redact"]);
    let record = output.read("record");
    for secret in ["hunter2", "locals", "gantrycd:", "pässwörd", "名"] {
        assert!(!record.contains(secret), "{secret}:\n{record}");
    }
    // There is one line per client message, including the response to the file watcher's
    // registration.
    assert_eq!(record.lines().count(), 9, "{record}");
    let messages = replay(&output);
    let logs: Vec<_> = messages.iter().filter(|it| is_log_message(it)).collect();
    // Only the invalid message is logged, so the edits still fit the redacted text.
    assert_eq!(logs.len(), 1, "{logs:?}");
    let message = logs[0]["params"]["message"].as_str().unwrap();
    assert!(
        message.starts_with("a message cannot be decoded"),
        "{message}"
    );
}

#[test]
fn unusable_log_or_recording_file_is_reported_as_an_error() {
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
    // This file exists, but isn't a recording.
    example.write("record", "{\"at\":0}\n");
    let mut command = server();
    let command = command
        .args(["replay", "record"])
        .current_dir(example.root());
    let error = String::from_utf8(command.output().unwrap().stderr).unwrap();
    let refused = "error: record: line 1 was not written by `--record`: ";
    assert!(error.starts_with(refused), "{error}");
}
