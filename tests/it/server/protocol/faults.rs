//! Tests that errors, panics and very large inputs don't affect other requests.

use std::fs;
use std::process::Stdio;
use std::thread;

use gantrycd_support::example::Example;
use gantrycd_support::test_editor::{EditorBuilder, TestEditor, server};
use gantrycd_support::tools;
use indoc::formatdoc;
use serde_json::json;

use super::{
    CODE, COMMENT, DIAGNOSTIC, TEXT, modern_capabilities, modern_editor, open_main,
    workspace_with_finding,
};

#[test]
fn cancelled_requests_are_answered_immediately() {
    let example = workspace_with_finding("main.tf");
    let mut editor = TestEditor::builder(example.root()).spawn();
    editor.request("initialize", editor.initialize_params());
    // the server analyses nothing before `initialized`, so all requests wait
    let at = editor.position_params("main.tf", 0, 3);
    let asked: Vec<_> = (0..200)
        .map(|_| editor.send_request("textDocument/hover", at.clone()))
        .collect();
    for id in &asked {
        editor.cancel(*id);
    }
    for id in &asked {
        assert_eq!(editor.answer(*id).unwrap_err()["code"], -32800);
    }
    // no request is answered twice
    editor.notify("initialized", json!({}));
    assert_eq!(editor.diagnostics("main.tf").to_string(), DIAGNOSTIC);
    editor.request("textDocument/hover", at);
    editor.finish();
}

#[test]
fn the_server_reads_edits_while_the_client_does_not_read() {
    const CHANGES: i64 = 5_000;
    let (_example, mut editor) = open_main();
    let at = editor.position_params("main.tf", 0, 3);
    // The editor reads nothing here, and the messages of the server do not fit into the pipe. A
    // server that waits would block this thread forever.
    let typing = thread::spawn(move || {
        for _ in 0..CHANGES {
            let version = editor.edit("main.tf", &[([0, 0, 0, 0], "\n")]);
            if version % 10 == 0 {
                editor.send_request("textDocument/completion", at.clone());
            }
        }
        editor
    });
    tools::wait_until("the server has read the edits", || typing.is_finished());
    let mut editor = typing.join().unwrap();

    assert_eq!(editor.take_answers().len(), 500);
    let last = editor.diagnostics("main.tf");
    assert_eq!(last.version, Some(CHANGES + 1));
    assert_eq!(
        last.to_string(),
        format!("  warning {CODE} {CHANGES}:2-{CHANGES}:41\n")
    );
    // The pipes and buffers hold fewer lists than this, on a machine of any speed.
    let count = last.update_count;
    assert!(
        count < 1_000,
        "the server kept {count} lists for the client"
    );
    editor.finish();
}

/// An editor whose server panics in a method of the protocol, or in `analysis`.
fn editor_with_panic(example: &Example, step: &str) -> EditorBuilder {
    let mut command = server();
    command.env("GANTRYCD_LS_PANIC", step).stderr(Stdio::null());
    modern_editor(example).command(command)
}

#[test]
fn a_panic_in_a_request_is_an_error_answer() {
    let example = workspace_with_finding("main.tf");
    let mut editor = editor_with_panic(&example, "textDocument/hover").start();
    assert_eq!(editor.diagnostics("main.tf").to_string(), DIAGNOSTIC);
    let at = editor.position_params("main.tf", 0, 3);
    for _ in 0..3 {
        assert_eq!(
            editor.request_error("textDocument/hover", at.clone()),
            -32603
        );
        assert_eq!(
            editor.take_log_line(),
            "error: textDocument/hover failed because of a bug in gantrycd-ls"
        );
        editor.request("textDocument/completion", at.clone());
    }
    editor.finish();
}

#[test]
fn after_a_panic_in_an_edit_the_saved_text_is_used() {
    let example = workspace_with_finding("main.tf");
    let mut editor = editor_with_panic(&example, "textDocument/didChange").start();
    assert_eq!(editor.diagnostics("main.tf").to_string(), DIAGNOSTIC);
    editor.open_with("main.tf", &format!("\n{TEXT}"));
    assert_eq!(editor.diagnostics("main.tf").version, Some(1));
    editor.edit("main.tf", &[([0, 0, 0, 0], "\n")]);
    let [failure, advice]: [String; 2] = editor.take_log().try_into().unwrap();
    assert!(failure.contains("didChange failed"), "{failure}");
    assert!(advice.contains("out of sync"), "{advice}");
    let pushed = editor.diagnostics("main.tf");
    assert_eq!(pushed.version, None);
    assert_eq!(pushed.to_string(), DIAGNOSTIC);
    editor.finish();
}

#[test]
fn a_failed_analysis_keeps_its_findings_and_says_so() {
    let example = workspace_with_finding("main.tf");
    let mut editor = editor_with_panic(&example, "analysis")
        .capabilities(json!({ "experimental": { "gantrycd": { "status": true } } }))
        .start();
    let read_counts = |editor: &mut TestEditor, has_failed: bool| {
        let status = editor.status();
        assert_eq!(status["loading"], false);
        assert_eq!(status["failure"].is_string(), has_failed, "{status}");
        ["stacks", "errors", "warnings"].map(|name| status[name].clone())
    };

    let before = read_counts(&mut editor, false);
    assert_ne!(before[1..], [0, 0]);
    editor.open_with("main.tf", &format!("# panic\n{TEXT}"));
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
    // The positions of the last analysis belong to another text.
    assert_eq!(editor.hover("main.tf", 0, 0), None);

    editor.edit("main.tf", &[([0, 2, 0, 7], "calm")]);
    assert_eq!(read_counts(&mut editor, false), before);
    let pushed = editor.diagnostics("main.tf");
    assert_eq!(pushed.version, Some(2));
    assert_eq!(pushed.to_string(), "  warning misplaced-ignore 1:2-1:41\n");
    editor.finish();
}

#[test]
fn a_request_for_actions_names_the_diagnostics_of_its_line() {
    let example = workspace_with_finding("main.tf");
    let support = json!({ "dataSupport": true, "resolveSupport": { "properties": ["edit"] } });
    let mut capabilities = modern_capabilities();
    capabilities["textDocument"]["codeAction"] = support;
    let mut editor = TestEditor::builder(example.root())
        .capabilities(capabilities)
        .start();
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
    let actions = editor.code_actions_with("main.tf", [1, 0, 1, 0], context.clone());
    assert_eq!(actions[0]["title"], r#"Change the realm to "a-b""#);
    let resolved = editor.request("codeAction/resolve", actions[0].clone());
    assert!(resolved["edit"].is_object(), "{resolved}");

    context["diagnostics"] = json!([]);
    let actions = editor.code_actions_with("main.tf", [1, 0, 1, 0], context);
    assert!(actions.is_empty(), "{actions:?}");
    editor.finish();
}

#[test]
fn invalid_headers_are_logged_and_skipped() {
    let (_example, mut editor) = open_main();
    for frame in [
        "Content-Length: many\r\n\r\n",
        "Content-Type: none\r\n\r\n",
        "\r\n",
        "\n\n",
        "no header at all\r\n\r\n",
        "Content-Length: -1\r\n\r\n",
    ] {
        editor.connection.write(frame.as_bytes());
        let count = if frame == "\n\n" { 2 } else { 1 };
        let line = "error: a message without a valid Content-Length was ignored";
        assert_eq!(editor.take_log(), vec![line; count], "{frame:?}");
    }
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
    editor.edit("main.tf", &[([0, 0, 0, 0], "\n")]);
    assert_eq!(editor.diagnostics("main.tf").version, Some(2));
    editor.finish();
}

#[test]
fn unexpected_answers_are_ignored() {
    let (_example, mut editor) = open_main();
    for answer in [
        json!({ "jsonrpc": "2.0", "id": 777, "result": null }),
        json!({ "jsonrpc": "2.0", "id": null, "result": 1 }),
        json!({ "jsonrpc": "2.0", "id": "x", "error": { "code": 1, "message": "" } }),
    ] {
        editor.connection.send(answer.to_string().as_bytes());
    }
    editor.assert_silent();
    editor.edit("main.tf", &[([0, 0, 0, 0], "\n")]);
    assert_eq!(editor.diagnostics("main.tf").version, Some(2));
    editor.finish();
}

#[test]
fn deeply_nested_text_is_analyzed() {
    let (_example, mut editor) = open_main();
    let deep = 10_000;
    for (open, close) in [
        ("[", "]"),
        ("{a=", "}"),
        ("(", ")"),
        ("\"${", "}\""),
        ("b {\n", "}\n"),
    ] {
        for close in ["", close] {
            let nested = [open.repeat(deep), close.repeat(deep)].concat();
            let text = formatdoc! {r#"
                {TEXT}resource "a" "b" {{
                  x = {nested}
                }}
            "#};
            editor.open_with("main.tf", &text);
            assert_eq!(editor.diagnostics("main.tf").version, Some(1));
            let pushed = editor.diagnostics("main.tf").to_string();
            assert!(pushed.contains(CODE), "{open}{close}: {pushed}");
            editor.close("main.tf");
            assert_eq!(editor.diagnostics("main.tf").version, None);
        }
    }
    editor.finish();
}

#[test]
#[ignore = "slow"]
fn a_text_of_50_megabytes_is_analysed() {
    // realistic large files contain data in a string
    let line = format!("    {}\n", "0123456789abcdef".repeat(1 << 12));
    let data = line.repeat(50_000_000 / line.len());
    let large = formatdoc! {"
        {TEXT}locals {{
          data = <<EOT
        {data}EOT
        }}
    "};
    let example = workspace_with_finding("large.tf");
    example.write("large.tf", &large);
    let mut editor = modern_editor(&example).start();
    assert_eq!(editor.diagnostics("large.tf").to_string(), DIAGNOSTIC);
    editor.open_with("large.tf", &large[COMMENT.len()..]);
    assert_eq!(editor.diagnostics("large.tf").to_string(), "");
    editor.finish();
}

#[test]
fn unknown_dollar_requests_are_refused_and_such_notifications_are_ignored() {
    let (_example, mut editor) = open_main();
    editor.notify("$/unknown", json!({}));
    assert_eq!(editor.request_error("$/unknown", json!({})), -32601);
    editor.assert_silent();
    editor.finish();
}

#[test]
fn the_message_after_a_wrong_length_is_handled() {
    let (_example, mut editor) = open_main();
    for (version, length, log_count) in [(2, 5, 2), (3, 40, 1), (4, 1_000_000, 1)] {
        let body = r#"{"jsonrpc":"2.0","method":"a"}"#;
        editor
            .connection
            .write(format!("Content-Length: {length}\r\n\r\n{body}").as_bytes());
        editor.edit("main.tf", &[([0, 0, 0, 0], "\n")]);
        assert_eq!(editor.diagnostics("main.tf").version, Some(version));
        let log = editor.take_log();
        assert_eq!(log.len(), log_count, "{log:?}");
        assert!(log.iter().all(|it| it.starts_with("error: a message ")));
    }
    editor.finish();
}

#[cfg(target_os = "linux")]
#[test]
fn the_server_never_waits_for_huge_pages() {
    let (_example, editor) = open_main();
    let process = editor.connection.process_id();
    let status = fs::read_to_string(format!("/proc/{process}/status")).unwrap();
    assert!(!status.contains("THP_enabled:\t1"), "{status}");
    editor.finish();
}
