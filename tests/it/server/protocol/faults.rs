//! Tests the language server in unusual conditions: protocol errors, canceled requests, panics,
//! very large inputs and a client that stops reading. Two more tests cover a code action request
//! whose cursor misses the diagnostic, and the server's use of huge pages on Linux.
//!
//! The workspace's `main.tf` contains `TEXT_WITH_FINDING`, whose first line is a misplaced ignore
//! comment (`COMMENT`). As long as that finding (`DIAGNOSTIC`) is reported, the server is working.
//! Diagnostics have a `version` if they come from the open document, and none if they come from the
//! file on disk.

use std::fs;
use std::process::Stdio;
use std::thread;

use gantrycd_support::example::Example;
use gantrycd_support::test_editor::{EditorBuilder, TestEditor, error_code, server};
use gantrycd_support::tools;
use indoc::formatdoc;
use serde_json::json;

use super::{
    COMMENT, DIAGNOSTIC, FINDING_CODE, IN_COMMENT, TEXT_WITH_FINDING, diagnostic_moved_down,
    modern_capabilities, modern_editor, open_main_with_finding, workspace_with_finding,
};

#[test]
fn cancelled_requests_are_answered_immediately() {
    let example = workspace_with_finding("main.tf");
    let mut editor = TestEditor::builder(example.root()).spawn();
    editor.request("initialize", editor.initialize_params());
    // The server analyzes nothing before `initialized`, so all these requests stay pending.
    let cursor = editor.params_at("main.tf", IN_COMMENT);
    let request_ids: Vec<_> = (0..200)
        .map(|_| editor.send_request("textDocument/hover", cursor.clone()))
        .collect();
    for id in &request_ids {
        editor.cancel(*id);
    }
    for id in &request_ids {
        assert_eq!(
            editor.answer(*id).unwrap_err()["code"],
            error_code::REQUEST_CANCELLED
        );
    }
    // The test editor would panic if a canceled request were now answered a second time.
    editor.notify("initialized", json!({}));
    assert_eq!(editor.diagnostics("main.tf").to_string(), DIAGNOSTIC);
    editor.request("textDocument/hover", cursor);
    editor.finish();
}

#[test]
fn server_keeps_reading_edits_while_its_output_pipe_is_full() {
    const CHANGES: i64 = 5_000;
    let (_example, mut editor) = open_main_with_finding();
    let cursor = editor.params_at("main.tf", IN_COMMENT);
    // The editor reads nothing in this loop, so the server's output pipe fills up. If the server
    // blocked on writing, this thread would never finish.
    let typing = thread::spawn(move || {
        for _ in 0..CHANGES {
            let version = editor.prepend("main.tf", "\n");
            if version % 10 == 0 {
                editor.send_request("textDocument/completion", cursor.clone());
            }
        }
        editor
    });
    tools::wait_until("the server has read the edits", || typing.is_finished());
    let mut editor = typing.join().unwrap();

    // Every tenth edit was followed by a request.
    assert_eq!(editor.take_answers().len(), 500);
    let last = editor.diagnostics("main.tf");
    assert_eq!(last.version, Some(CHANGES + 1));
    assert_eq!(last.to_string(), diagnostic_moved_down(CHANGES as usize));
    // The server must drop outdated diagnostics instead of queuing them all. However fast the
    // machine is, the pipes and buffers hold fewer updates than this.
    let count = last.update_count;
    assert!(
        count < 1_000,
        "the server queued {count} diagnostic updates"
    );
    editor.finish();
}

/// Configures an editor whose server panics in `step`. That is either an LSP method, or `analysis`
/// to panic whenever an open document contains the word `panic`.
fn editor_with_panic(example: &Example, step: &str) -> EditorBuilder {
    let mut command = server();
    command.env("GANTRYCD_LS_PANIC", step).stderr(Stdio::null());
    modern_editor(example).command(command)
}

#[test]
fn panic_in_a_request_handler_returns_an_internal_error() {
    let example = workspace_with_finding("main.tf");
    let mut editor = editor_with_panic(&example, "textDocument/hover").start();
    assert_eq!(editor.diagnostics("main.tf").to_string(), DIAGNOSTIC);
    let cursor = editor.params_at("main.tf", IN_COMMENT);
    for _ in 0..3 {
        assert_eq!(
            editor.request_error("textDocument/hover", cursor.clone()),
            error_code::INTERNAL_ERROR
        );
        assert_eq!(
            editor.take_log_line(),
            "error: textDocument/hover failed because of a bug in gantrycd-ls"
        );
        editor.request("textDocument/completion", cursor.clone());
    }
    editor.finish();
}

#[test]
fn panic_during_an_edit_makes_the_server_fall_back_to_the_file_on_disk() {
    let example = workspace_with_finding("main.tf");
    let mut editor = editor_with_panic(&example, "textDocument/didChange").start();
    assert_eq!(editor.diagnostics("main.tf").to_string(), DIAGNOSTIC);
    editor.open_with("main.tf", &format!("\n{TEXT_WITH_FINDING}"));
    assert_eq!(editor.diagnostics("main.tf").version, Some(1));
    editor.prepend("main.tf", "\n");
    let [failure, advice]: [String; 2] = editor.take_log().try_into().unwrap();
    assert!(failure.contains("didChange failed"), "{failure}");
    assert!(advice.contains("out of sync"), "{advice}");
    let published = editor.diagnostics("main.tf");
    assert_eq!(published.version, None);
    assert_eq!(published.to_string(), DIAGNOSTIC);
    editor.finish();
}

#[test]
fn failed_analysis_is_reported_and_the_previous_findings_are_kept() {
    let example = workspace_with_finding("main.tf");
    let mut editor = editor_with_panic(&example, "analysis")
        .capabilities(json!({ "experimental": { "gantrycd": { "status": true } } }))
        .start();
    // Checks whether the status reports a failure, and returns its numbers of stacks, errors and
    // warnings.
    let read_counts = |editor: &mut TestEditor, has_failed: bool| {
        let status = editor.status();
        assert_eq!(status["loading"], false);
        assert_eq!(status["failure"].is_string(), has_failed, "{status}");
        ["stacks", "errors", "warnings"].map(|name| status[name].clone())
    };

    let before = read_counts(&mut editor, false);
    // There must be an error or a warning, or the test would prove nothing.
    assert_ne!(before[1..], [0, 0], "there are no findings to keep");
    editor.open_with("main.tf", &format!("# panic\n{TEXT_WITH_FINDING}"));
    assert_eq!(read_counts(&mut editor, true), before);
    let message = editor.take_log_line();
    assert!(
        message.starts_with("error: The analysis failed"),
        "{message}"
    );
    assert_eq!(editor.take_notices(), [message]);
    let document = editor.document_params("main.tf");
    let report = editor.request("textDocument/diagnostic", document);
    assert_eq!(report["items"].as_array().unwrap().len(), 1);
    // There is no hover, because the last successful analysis was of a different text.
    assert_eq!(editor.hover_at("main.tf", "$0# panic"), None);

    editor.replace("main.tf", "panic", "calm");
    assert_eq!(read_counts(&mut editor, false), before);
    let published = editor.diagnostics("main.tf");
    assert_eq!(published.version, Some(2));
    assert_eq!(published.to_string(), diagnostic_moved_down(1));
    editor.finish();
}

#[test]
fn quick_fix_for_a_diagnostic_away_from_the_cursor_is_offered_only_if_the_request_lists_it() {
    let example = workspace_with_finding("main.tf");
    let support = json!({ "dataSupport": true, "resolveSupport": { "properties": ["edit"] } });
    let mut capabilities = modern_capabilities();
    capabilities["textDocument"]["codeAction"] = support;
    let mut editor = TestEditor::builder(example.root())
        .capabilities(capabilities)
        .start();
    // The slash makes this realm malformed. The cursor will be at the start of the line, outside
    // the range of the finding.
    let line = r#"  tags = { "gantrycd:resource-identity-realm" = "a/b" }"#;
    let text = formatdoc! {r#"
        resource "aws_vpc" "v" {{
          {line}
        }}
    "#};
    editor.open_with("main.tf", &text);
    let document = editor.document_params("main.tf");
    let report = editor.request("textDocument/diagnostic", document);
    let mut context = json!({ "diagnostics": report["items"] });
    let line_start = editor.locate("main.tf", "{\n$0");
    let actions = editor.code_actions_with("main.tf", line_start, context.clone());
    assert_eq!(actions[0]["title"], r#"Change the realm to "a-b""#);
    let resolved = editor.request("codeAction/resolve", actions[0].clone());
    assert!(resolved["edit"].is_object(), "{resolved}");

    context["diagnostics"] = json!([]);
    let actions = editor.code_actions_with("main.tf", line_start, context);
    assert!(actions.is_empty(), "{actions:?}");
    editor.finish();
}

#[test]
fn invalid_headers_are_logged_and_skipped() {
    let (_example, mut editor) = open_main_with_finding();
    for frame in [
        "Content-Length: many\r\n\r\n",
        "Content-Type: none\r\n\r\n",
        "\r\n",
        "\n\n",
        "no header cursor all\r\n\r\n",
        "Content-Length: -1\r\n\r\n",
    ] {
        editor.connection.write(frame.as_bytes());
        // Each blank line ends a header, so two blank lines are two invalid messages.
        let count = if frame == "\n\n" { 2 } else { 1 };
        let line = "error: a message without a valid Content-Length was ignored";
        assert_eq!(editor.take_log(), vec![line; count], "{frame:?}");
    }
    // These headers are unusual but accepted, so it's the body `{}` that is rejected.
    for header in ["content-length:2", "X: y\r\nContent-Length :  2"] {
        editor
            .connection
            .write(format!("{header}\r\n\r\n{{}}").as_bytes());
        let logged = editor.take_log_line();
        assert!(
            logged.starts_with("error: a message cannot be decoded: "),
            "{logged}"
        );
    }
    editor.prepend("main.tf", "\n");
    assert_eq!(editor.diagnostics("main.tf").version, Some(2));
    editor.finish();
}

#[test]
fn responses_to_unknown_requests_are_ignored() {
    let (_example, mut editor) = open_main_with_finding();
    for response in [
        json!({ "jsonrpc": "2.0", "id": 777, "result": null }),
        json!({ "jsonrpc": "2.0", "id": null, "result": 1 }),
        json!({ "jsonrpc": "2.0", "id": "x", "error": { "code": 1, "message": "" } }),
    ] {
        editor.connection.send(response.to_string().as_bytes());
    }
    editor.assert_silent();
    editor.prepend("main.tf", "\n");
    assert_eq!(editor.diagnostics("main.tf").version, Some(2));
    editor.finish();
}

#[test]
fn deeply_nested_hcl_does_not_prevent_a_file_from_being_analyzed() {
    let (_example, mut editor) = open_main_with_finding();
    let depth = tools::full_or(10_000, 1_000);
    for (open, close) in [
        ("[", "]"),
        ("{a=", "}"),
        ("(", ")"),
        ("\"${", "}\""),
        ("b {\n", "}\n"),
    ] {
        // Try it both unclosed and properly closed.
        for close in ["", close] {
            let nested = [open.repeat(depth), close.repeat(depth)].concat();
            let text = formatdoc! {r#"
                {TEXT_WITH_FINDING}resource "a" "b" {{
                  x = {nested}
                }}
            "#};
            editor.open_with("main.tf", &text);
            assert_eq!(editor.diagnostics("main.tf").version, Some(1));
            let published = editor.diagnostics("main.tf").to_string();
            assert!(
                published.contains(FINDING_CODE),
                "{open}{close}: {published}"
            );
            editor.close("main.tf");
            assert_eq!(editor.diagnostics("main.tf").version, None);
        }
    }
    editor.finish();
}

#[test]
#[ignore = "slow"]
fn file_of_50_megabytes_is_analyzed() {
    // Real files of this size consist mostly of data in a string.
    let line = format!("    {}\n", "0123456789abcdef".repeat(1 << 12));
    let data = line.repeat(50_000_000 / line.len());
    let large = formatdoc! {"
        {TEXT_WITH_FINDING}locals {{
          data = <<EOT
        {data}EOT
        }}
    "};
    let example = workspace_with_finding("large.tf");
    example.write("large.tf", &large);
    let mut editor = modern_editor(&example).start();
    assert_eq!(editor.diagnostics("large.tf").to_string(), DIAGNOSTIC);
    // Removing the comment resolves the finding.
    editor.open_with("large.tf", &large[COMMENT.len()..]);
    assert_eq!(editor.diagnostics("large.tf").to_string(), "");
    editor.finish();
}

#[test]
fn unknown_method_is_refused_in_a_request_but_ignored_in_a_notification() {
    let (_example, mut editor) = open_main_with_finding();
    // LSP lets a server ignore notifications that start with `$/`, but not requests.
    editor.notify("$/unknown", json!({}));
    assert_eq!(
        editor.request_error("$/unknown", json!({})),
        error_code::METHOD_NOT_FOUND
    );
    editor.assert_silent();
    editor.finish();
}

#[test]
fn server_recovers_after_a_message_with_the_wrong_content_length() {
    let (_example, mut editor) = open_main_with_finding();
    // Each case has the version of the valid edit that follows the message, the message's
    // `Content-Length`, and the number of errors logged. The body is 30 bytes long. A length that
    // is too short logs two errors: one for the truncated body and one for the leftover bytes.
    for (version, length, log_count) in [(2, 5, 2), (3, 40, 1), (4, 1_000_000, 1)] {
        let body = r#"{"jsonrpc":"2.0","method":"a"}"#;
        editor
            .connection
            .write(format!("Content-Length: {length}\r\n\r\n{body}").as_bytes());
        editor.prepend("main.tf", "\n");
        assert_eq!(editor.diagnostics("main.tf").version, Some(version));
        let log = editor.take_log();
        assert_eq!(log.len(), log_count, "{log:?}");
        assert!(log.iter().all(|it| it.starts_with("error: a message ")));
    }
    editor.finish();
}

/// With huge pages, a keystroke could have to wait for the kernel to compact memory.
#[cfg(target_os = "linux")]
#[test]
fn server_disables_transparent_huge_pages() {
    let (_example, editor) = open_main_with_finding();
    let process = editor.connection.process_id();
    let status = fs::read_to_string(format!("/proc/{process}/status")).unwrap();
    // `THP_enabled` is 1 unless the process has opted out.
    assert!(!status.contains("THP_enabled:\t1"), "{status}");
    editor.finish();
}

#[test]
fn server_starts_despite_a_process_id_argument_and_unknown_enumeration_values() {
    let example = workspace_with_finding("main.tf");
    let mut command = server();
    command.args(["--stdio", "--clientProcessId=1"]);
    let mut editor = TestEditor::builder(example.root()).command(command).spawn();
    let mut params = editor.initialize_params();
    params["trace"] = json!("compact");
    params["capabilities"]["textDocument"]["hover"]["contentFormat"] = json!(["html", "markdown"]);
    params["capabilities"]["workspace"]["workspaceEdit"]["resourceOperations"] = json!(["copy"]);
    editor.initialize(params);
    assert_eq!(editor.problems("main.tf"), ["1 warning misplaced-ignore"]);
}
