//! Tests for shutdown, and for invalid, canceled and concurrent messages. As LSP specifies, the
//! server exits with 0 after a `shutdown` request, and with 1 without one.
//!
//! The tests use a copy of `tests/example`, and most send a hover request. In the example, `MAIN`
//! is `emulators/alice/main.tf`, whose `KMS_ALIAS` is a duplicate of the alias in `emulators/bob`.

use gantrycd_support::example::Example;
use gantrycd_support::test_editor::{Hold, TestEditor, error_code};
use serde_json::json;

use super::{KMS_ALIAS, MAIN, modern_capabilities, read_hover, start};

#[test]
fn requests_after_shutdown_are_refused() {
    let (_example, mut editor) = start(modern_capabilities());
    assert!(editor.request("shutdown", json!(null)).is_null());
    assert_eq!(
        editor.request_error("textDocument/hover", json!({})),
        error_code::INVALID_REQUEST
    );
    editor.notify("exit", json!(null));
    assert_eq!(editor.connection.wait_for_exit(), Some(0));
}

#[test]
fn the_server_exits_when_its_input_closes() {
    let (_example, mut editor) = start(modern_capabilities());
    editor.connection.close_input();
    assert_eq!(editor.connection.wait_for_exit(), Some(1));

    // The same happens before `initialize`.
    let example = Example::empty();
    let mut editor = TestEditor::builder(example.root()).spawn();
    editor.connection.close_input();
    assert_eq!(editor.connection.wait_for_exit(), Some(1));
}

#[test]
fn pending_requests_do_not_delay_the_exit() {
    for closes_input in [true, false] {
        let example = Example::copy();
        let mut editor = TestEditor::builder(example.root()).spawn();
        editor.request("initialize", editor.initialize_params());
        // The server analyzes nothing before `initialized`, so this request stays pending.
        let params = editor.params_at(MAIN, KMS_ALIAS);
        let pending = editor.send_request("textDocument/hover", params);
        assert!(!editor.is_answered(pending));
        if closes_input {
            editor.connection.close_input();
        } else {
            editor.notify("exit", json!(null));
            let cancelled = editor.wait_for_answer(pending);
            assert_eq!(cancelled["error"]["code"], error_code::REQUEST_CANCELLED);
        }
        assert_eq!(editor.connection.wait_for_exit(), Some(1));
    }
}

#[test]
fn server_keeps_working_after_invalid_or_unknown_messages() {
    let (_example, mut editor) = start(modern_capabilities());
    for body in [
        &b"{ this is no JSON"[..],
        b"",
        b"\xff\xfe\x00",
        // These are valid JSON, but not messages.
        b"[]",
        b"\"exit\"",
        // Deep nesting must not overflow the stack.
        "[".repeat(100_000).as_bytes(),
    ] {
        editor.connection.send(body);
        let message = editor.take_log_line();
        assert!(
            message.starts_with("error: a message cannot be decoded: "),
            "{message}"
        );
    }
    // An unknown or malformed request receives an error response.
    assert_eq!(
        editor.request_error("gantrycd/noSuchThing", json!({})),
        error_code::METHOD_NOT_FOUND
    );
    assert_eq!(
        editor.request_error("textDocument/hover", json!({ "position": 1 })),
        error_code::INVALID_PARAMS
    );
    // An unknown or malformed notification is dropped, and the server keeps working.
    editor.notify("$/noSuchThing", json!({}));
    editor.notify("textDocument/didOpen", json!({ "textDocument": 1 }));
    assert!(editor.hover_at(MAIN, KMS_ALIAS).is_some());
    editor.assert_silent();
    editor.finish();
}

#[test]
fn cancelled_request_receives_exactly_one_response() {
    let (_example, mut editor) = start(modern_capabilities());
    let params = editor.params_at(MAIN, KMS_ALIAS);
    // Keep the hover pending: it waits until the server has read the changed file, and
    // `Hold::Pauses` stops the debounce delay before that read from ending.
    editor.hold(Hold::Pauses);
    editor.report_files(&[MAIN]);
    let waiting = editor.send_request("textDocument/hover", params.clone());
    assert!(!editor.is_answered(waiting));
    editor.cancel(waiting);
    assert_eq!(
        editor.answer(waiting).unwrap_err()["code"],
        error_code::REQUEST_CANCELLED
    );
    editor.release(Hold::Pauses);

    // Canceling an answered request must not cause a second response. The test editor would panic
    // on one.
    let answered = editor.send_request("textDocument/hover", params);
    assert!(editor.answer(answered).unwrap().is_object());
    editor.cancel(answered);
    assert!(editor.hover_at(MAIN, KMS_ALIAS).is_some());
    editor.finish();
}

#[test]
fn many_parallel_requests_are_answered() {
    let (_example, mut editor) = start(modern_capabilities());
    editor.open(MAIN);
    let mut request_ids = Vec::new();
    for _ in 0..100 {
        let params = editor.params_at(MAIN, KMS_ALIAS);
        request_ids.push(editor.send_request("textDocument/hover", params));
    }
    for id in request_ids {
        let answer = editor.answer(id).unwrap();
        assert!(answer.is_object(), "{answer}");
    }
    editor.finish();
}

#[test]
fn results_match_the_final_text_after_many_quick_edits() {
    let (_example, mut editor) = start(modern_capabilities());
    editor.open(MAIN);
    // Versions 2 to 60 each add a line, moving the duplicate from line 5 to line 64.
    for _ in 2..=60 {
        editor.prepend(MAIN, "\n");
    }
    let published = editor.diagnostics(MAIN);
    assert_eq!(published.version, Some(60));
    assert!(
        published
            .to_string()
            .contains("duplicate-identity 64:0-64:30"),
        "{published}"
    );
    let (_, at) = read_hover(&mut editor, MAIN, KMS_ALIAS);
    assert_eq!(at, editor.range_at(MAIN, KMS_ALIAS));
    let actions = editor.code_actions_at(MAIN, &format!("$0{KMS_ALIAS}"));
    let document = &actions[0]["edit"]["documentChanges"][0]["textDocument"];
    assert_eq!(document["version"], 60);
    let other_side = editor.diagnostics("emulators/bob/main.tf").to_string();
    assert!(other_side.contains("emulators/alice/main.tf 64:0-64:30"));
    editor.finish();
}
