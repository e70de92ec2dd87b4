//! Errors, and very large inputs, that must not affect other requests.

use std::process::Stdio;

use gantrycd_support::client::{Client, server, uri};
use gantrycd_support::tools::can_run_slow;
use serde_json::json;

use super::{
    CODE, COMMENT, DIAGNOSTIC, TEXT, hover_params, modern_capabilities, open_main,
    workspace_with_finding,
};

#[test]
fn cancelled_requests_are_answered_immediately() {
    let example = workspace_with_finding("main.tf");
    let mut client = Client::spawn(example.root());
    client.initialize(modern_capabilities());
    // the server analyses nothing before `initialized`, so all requests wait
    let at = hover_params(&uri(&example.path("main.tf")), 0);
    let asked: Vec<_> = (0..200)
        .map(|_| client.send_request("textDocument/hover", at.clone()))
        .collect();
    for id in &asked {
        client.notify("$/cancelRequest", json!({ "id": id }));
    }
    for id in &asked {
        let answer = client.receive("an answer", |it| it["id"] == *id);
        assert_eq!(answer["error"]["code"], -32800, "{answer}");
    }
    // no request is answered twice
    client.notify("initialized", json!({}));
    assert_eq!(
        client.receive_diagnostics("main.tf").to_string(),
        DIAGNOSTIC
    );
    client.request("textDocument/hover", at);
    client.finish();
}

#[test]
fn the_server_reads_edits_while_the_client_does_not_read() {
    const CHANGES: i64 = 5_000;
    let (example, mut client) = open_main();
    let at = hover_params(&uri(&example.path("main.tf")), 0);
    client.stop_reading();
    let mut asked = Vec::new();
    for version in 2..CHANGES + 2 {
        client.edit("main.tf", version, &[([0, 0, 0, 0], "\n")]);
        if version % 10 == 0 {
            asked.push(client.send_request("textDocument/completion", at.clone()));
        }
    }
    // the server has read all messages, although its answers do not fit into the pipe
    client.continue_reading();
    for id in asked {
        client.receive("an answer", |it| it["id"] == id);
    }
    let mut pushes = 0;
    let last = loop {
        let pushed = client.receive_diagnostics("main.tf");
        pushes += 1;
        if pushed.version == Some(CHANGES + 1) {
            break pushed.to_string();
        }
    };
    let line = CHANGES;
    assert_eq!(last, format!("  warning {CODE} {line}:2-{line}:41\n"));
    assert!(
        pushes < 1_000,
        "the server kept {pushes} lists for the client"
    );
    client.finish();
}

#[test]
fn a_panic_in_a_request_is_an_error_answer() {
    let example = workspace_with_finding("main.tf");
    let mut command = server();
    let command = command.env("GANTRYCD_LS_PANIC", "textDocument/hover");
    let command = command.stderr(Stdio::null());
    let mut client = Client::run(command, example.root());
    client.initialize(modern_capabilities());
    client.notify("initialized", json!({}));
    assert_eq!(
        client.receive_diagnostics("main.tf").to_string(),
        DIAGNOSTIC
    );
    let at = hover_params(&uri(&example.path("main.tf")), 0);
    for _ in 0..3 {
        assert_eq!(
            client.request_error("textDocument/hover", at.clone()),
            -32603
        );
        assert_eq!(
            client.receive_log_message(),
            "textDocument/hover failed because of a bug in gantrycd-ls"
        );
        client.request("textDocument/completion", at.clone());
    }
    client.finish();
}

#[test]
fn after_a_panic_in_an_edit_the_saved_text_is_used() {
    let example = workspace_with_finding("main.tf");
    let mut command = server();
    let command = command.env("GANTRYCD_LS_PANIC", "textDocument/didChange");
    let command = command.stderr(Stdio::null());
    let mut client = Client::run(command, example.root());
    client.initialize(modern_capabilities());
    client.notify("initialized", json!({}));
    assert_eq!(
        client.receive_diagnostics("main.tf").to_string(),
        DIAGNOSTIC
    );
    client.open_with("main.tf", &format!("\n{TEXT}"));
    assert_eq!(client.receive_diagnostics("main.tf").version, Some(1));
    client.edit("main.tf", 2, &[([0, 0, 0, 0], "\n")]);
    let logged = [client.receive_log_message(), client.receive_log_message()].concat();
    assert!(logged.contains("didChange failed"), "{logged}");
    assert!(logged.contains("do not fit"), "{logged}");
    let pushed = client.receive_diagnostics("main.tf");
    assert_eq!(
        (pushed.version, pushed.to_string()),
        (None, DIAGNOSTIC.into())
    );
    client.finish();
}

#[test]
fn a_failed_analysis_keeps_its_findings_and_says_so() {
    let example = workspace_with_finding("main.tf");
    let mut command = server();
    let command = command.env("GANTRYCD_LS_PANIC", "analysis");
    let mut client = Client::run(command.stderr(Stdio::null()), example.root());
    client.initialize(json!({ "experimental": { "gantrycd": { "status": true } } }));
    let receive_status = |client: &mut Client, has_failed: bool| loop {
        let message = client.receive("a status", |it| it["method"] == "gantrycd/status");
        let status = &message["params"];
        if status["loading"] == false && status["failure"].is_string() == has_failed {
            break ["stacks", "errors", "warnings"].map(|name| status[name].clone());
        }
    };

    client.notify("initialized", json!({}));
    let before = receive_status(&mut client, false);
    assert_ne!(before[1..], [0, 0]);
    client.open_with("main.tf", &format!("# panic\n{TEXT}"));
    assert_eq!(receive_status(&mut client, true), before);
    let message = client.receive("a message", |it| it["method"] == "window/showMessage");
    let message = message["params"]["message"].as_str().unwrap();
    assert!(message.starts_with("The analysis failed"), "{message}");
    assert_eq!(client.receive_log_message(), message);
    let document = json!({ "textDocument": { "uri": uri(&example.path("main.tf")) } });
    let report = client.request("textDocument/diagnostic", document);
    assert_eq!(report["items"].as_array().unwrap().len(), 1);
    // The positions of the last analysis belong to another text.
    assert_eq!(client.hover("main.tf", 0, 0), None);

    client.edit("main.tf", 2, &[([0, 2, 0, 7], "calm")]);
    assert_eq!(receive_status(&mut client, false), before);
    let pushed = client.receive_diagnostics_of_version("main.tf", 2);
    assert_eq!(pushed.to_string(), "  warning misplaced-ignore 1:2-1:41\n");
    client.finish();
}

#[test]
fn a_request_for_actions_names_the_diagnostics_of_its_line() {
    let example = workspace_with_finding("main.tf");
    let support = json!({ "dataSupport": true, "resolveSupport": { "properties": ["edit"] } });
    let mut capabilities = modern_capabilities();
    capabilities["textDocument"]["codeAction"] = support;
    let mut client = Client::start(example.root(), capabilities);
    let line = r#"  tags = { "gantrycd:resource-identity-realm" = "a/b" }"#;
    let text = format!("resource \"aws_vpc\" \"v\" {{\n{line}\n}}\n");
    client.open_with("main.tf", &text);
    client.receive_diagnostics_of_version("main.tf", 1);
    let document = json!({ "textDocument": { "uri": uri(&example.path("main.tf")) } });
    let report = client.request("textDocument/diagnostic", document);
    let mut context = json!({ "diagnostics": report["items"] });
    let actions = client.code_actions_with("main.tf", [1, 0, 1, 0], context.clone());
    assert_eq!(actions[0]["title"], r#"Write "a-b""#);
    let resolved = client.request("codeAction/resolve", actions[0].clone());
    assert!(resolved["edit"].is_object(), "{resolved}");

    context["diagnostics"] = json!([]);
    let actions = client.code_actions_with("main.tf", [1, 0, 1, 0], context);
    assert!(actions.is_empty(), "{actions:?}");
    client.finish();
}

#[test]
fn invalid_headers_are_logged_and_skipped() {
    let (_example, mut client) = open_main();
    for frame in [
        "Content-Length: many\r\n\r\n",
        "Content-Type: none\r\n\r\n",
        "\r\n",
        "\n\n",
        "no header at all\r\n\r\n",
        "Content-Length: -1\r\n\r\n",
    ] {
        client.write(frame.as_bytes());
        let logged = client.receive_log_message();
        assert!(logged.starts_with("a message without a valid "), "{logged}");
        if frame == "\n\n" {
            client.receive_log_message();
        }
    }
    for header in ["content-length:2", "X: y\r\nContent-Length :  2"] {
        client.write(format!("{header}\r\n\r\n{{}}").as_bytes());
        let logged = client.receive_log_message();
        assert!(
            logged.starts_with("a message cannot be decoded: "),
            "{logged}"
        );
    }
    client.edit("main.tf", 2, &[([0, 0, 0, 0], "\n")]);
    assert_eq!(client.receive_diagnostics("main.tf").version, Some(2));
    client.finish();
}

#[test]
fn unexpected_answers_are_ignored() {
    let (_example, mut client) = open_main();
    for answer in [
        json!({ "jsonrpc": "2.0", "id": 777, "result": null }),
        json!({ "jsonrpc": "2.0", "id": null, "result": 1 }),
        json!({ "jsonrpc": "2.0", "id": "x", "error": { "code": 1, "message": "" } }),
    ] {
        client.send(answer.to_string().as_bytes());
    }
    client.edit("main.tf", 2, &[([0, 0, 0, 0], "\n")]);
    assert_eq!(client.receive_diagnostics("main.tf").version, Some(2));
    client.finish();
}

#[test]
fn deeply_nested_text_is_analysed() {
    let (_example, mut client) = open_main();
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
            let text = format!("{TEXT}resource \"a\" \"b\" {{\n  x = {nested}\n}}\n");
            client.open_with("main.tf", &text);
            let pushed = client.receive_diagnostics("main.tf").to_string();
            assert!(pushed.contains(CODE), "{open}{close}: {pushed}");
            client.close("main.tf");
            client.receive_diagnostics("main.tf");
        }
    }
    client.finish();
}

#[test]
fn a_text_of_50_megabytes_is_analysed() {
    if !can_run_slow("a_text_of_50_megabytes_is_analysed") {
        return;
    }
    // realistic large files contain data in a string
    let line = format!("    {}\n", "0123456789abcdef".repeat(1 << 12));
    let data = line.repeat(50_000_000 / line.len());
    let large = format!("{TEXT}locals {{\n  data = <<EOT\n{data}EOT\n}}\n");
    let example = workspace_with_finding("large.tf");
    example.write("large.tf", &large);
    let mut client = Client::start(example.root(), modern_capabilities());
    assert_eq!(
        client.receive_diagnostics("large.tf").to_string(),
        DIAGNOSTIC
    );
    client.open_with("large.tf", &large[COMMENT.len()..]);
    assert_eq!(client.receive_diagnostics("large.tf").to_string(), "");
    client.finish();
}

#[test]
fn unknown_dollar_requests_are_refused_and_such_notifications_are_ignored() {
    let (_example, mut client) = open_main();
    client.notify("$/unknown", json!({}));
    assert_eq!(client.request_error("$/unknown", json!({})), -32601);
    client.finish();
}

#[test]
fn the_message_after_a_wrong_length_is_handled() {
    let (_example, mut client) = open_main();
    for (version, length, log_count) in [(2, 5, 2), (3, 40, 1), (4, 1_000_000, 1)] {
        let body = r#"{"jsonrpc":"2.0","method":"a"}"#;
        client.write(format!("Content-Length: {length}\r\n\r\n{body}").as_bytes());
        client.edit("main.tf", version, &[([0, 0, 0, 0], "\n")]);
        assert_eq!(client.receive_diagnostics("main.tf").version, Some(version));
        for _ in 0..log_count {
            assert!(client.receive_log_message().starts_with("a message "));
        }
    }
    client.finish();
}

#[cfg(target_os = "linux")]
#[test]
fn the_server_never_waits_for_huge_pages() {
    let (_example, client) = open_main();
    let status = std::fs::read_to_string(format!("/proc/{}/status", client.process())).unwrap();
    assert!(!status.contains("THP_enabled:\t1"), "{status}");
    client.finish();
}
