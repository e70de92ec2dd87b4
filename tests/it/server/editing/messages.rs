//! Shutdown, and invalid, cancelled or parallel messages.

use gantrycd_support::client::{Client, uri};
use gantrycd_support::example::Example;
use serde_json::json;

use super::{MAIN, hover, modern_capabilities, start};

#[test]
fn requests_after_shutdown_are_refused() {
    let (_example, mut client) = start(modern_capabilities());
    assert!(client.request("shutdown", json!(null)).is_null());
    assert_eq!(
        client.request_error("textDocument/hover", json!({})),
        -32600
    );
    client.notify("exit", json!(null));
    assert_eq!(client.wait_for_exit(), Some(0));
}

#[test]
fn the_server_exits_when_its_input_closes() {
    let (_example, mut client) = start(modern_capabilities());
    client.close_input();
    assert_eq!(client.wait_for_exit(), Some(1));

    let example = Example::empty();
    let mut client = Client::spawn(example.root());
    client.close_input();
    assert_eq!(client.wait_for_exit(), Some(1));
}

#[test]
fn pending_requests_do_not_delay_the_exit() {
    for hangs_up in [true, false] {
        let example = Example::copy();
        let mut client = Client::spawn(example.root());
        client.initialize(modern_capabilities());
        // the server analyses nothing before `initialized`, so the request waits
        let at = json!({ "line": 5, "character": 0 });
        let document = json!({ "uri": uri(&example.path(MAIN)) });
        let params = json!({ "textDocument": document, "position": at });
        let asked = client.send_request("textDocument/hover", params);
        if hangs_up {
            client.close_input()
        } else {
            client.notify("exit", json!(null));
            let cancelled = client.receive("the answer", |it| it["id"] == asked);
            assert_eq!(cancelled["error"]["code"], -32800);
        }
        assert_eq!(client.wait_for_exit(), Some(1));
    }
}

#[test]
fn invalid_messages_are_logged_and_skipped() {
    let (_example, mut client) = start(modern_capabilities());
    for body in [
        &b"{ this is no JSON"[..],
        b"",
        b"\xff\xfe\x00",
        b"[]",
        b"\"exit\"",
        "[".repeat(100_000).as_bytes(),
    ] {
        client.send(body);
        let message = client.receive_log_message();
        assert!(
            message.starts_with("a message cannot be decoded: "),
            "{message}"
        );
    }
    assert_eq!(
        client.request_error("gantrycd/noSuchThing", json!({})),
        -32601
    );
    assert_eq!(
        client.request_error("textDocument/hover", json!({ "position": 1 })),
        -32602
    );
    client.notify("$/noSuchThing", json!({}));
    client.notify("textDocument/didOpen", json!({ "textDocument": 1 }));
    assert!(client.hover(MAIN, 5, 0).is_some());
    client.finish();
}

#[test]
fn a_request_can_be_cancelled() {
    let (example, mut client) = start(modern_capabilities());
    let at = json!({ "line": 5, "character": 0 });
    let document = json!({ "uri": uri(&example.path(MAIN)) });
    let params = json!({ "textDocument": document, "position": at });
    let asked = client.send_request("textDocument/hover", params);
    client.notify("$/cancelRequest", json!({ "id": asked }));
    // the answer may have been sent before
    let answer = client.receive("an answer", |it| it["id"] == asked);
    assert!(answer.get("result").is_some() || answer["error"]["code"] == -32800);
    assert!(client.hover(MAIN, 5, 0).is_some());
    client.finish();
}

#[test]
fn many_parallel_requests_are_answered() {
    let (example, mut client) = start(modern_capabilities());
    client.open(MAIN);
    client.receive_diagnostics(MAIN);
    let mut asked = Vec::new();
    for _ in 0..100 {
        let at = json!({ "line": 5, "character": 0 });
        let document = json!({ "uri": uri(&example.path(MAIN)) });
        let params = json!({ "textDocument": document, "position": at });
        asked.push(client.send_request("textDocument/hover", params));
    }
    for id in asked {
        let answer = client.receive("an answer", |it| it["id"] == id);
        assert!(answer["result"].is_object(), "{answer}");
    }
    client.finish();
}

#[test]
fn after_many_quick_edits_the_result_is_that_of_the_last_text() {
    let (_example, mut client) = start(modern_capabilities());
    client.open(MAIN);
    client.receive_diagnostics(MAIN);
    for version in 2..=60 {
        client.edit(MAIN, version, &[([0, 0, 0, 0], "\n")]);
    }
    let pushed = client.receive_diagnostics_of_version(MAIN, 60).to_string();
    assert!(pushed.contains("duplicate-identity 64:0-64:30"), "{pushed}");
    let (_, at) = hover(&mut client, MAIN, 64, 0);
    assert_eq!(at, "64:0-64:30");
    let actions = client.code_actions(MAIN, [64, 0, 64, 0], None);
    let document = &actions[0]["edit"]["documentChanges"][0]["textDocument"];
    assert_eq!(document["version"], 60);
    // the other file with the duplicate got several updates
    while !client
        .receive_diagnostics("emulators/bob/main.tf")
        .to_string()
        .contains("emulators/alice/main.tf 64:0-64:30")
    {}
    client.finish();
}
