//! Tests for the `initialize` request and capability negotiation.
//!
//! Some tests use a copy of `tests/example`. There, `MAIN` has a KMS alias on line 6 that is a
//! duplicate of one in `emulators/bob`, and `IN_KMS_ALIAS` is a cursor on it.

use gantrycd_support::example::Example;
use gantrycd_support::test_editor::{TestEditor, error_code};
use serde_json::json;

use super::{IN_KMS_ALIAS, MAIN};

#[test]
fn position_encoding_is_utf_8_if_offered_and_utf_16_otherwise() {
    let cases = [
        (json!(["utf-8", "utf-16"]), "utf-8"),
        (json!(["utf-16", "utf-8"]), "utf-8"),
        (json!(["utf-16"]), "utf-16"),
        (json!(["utf-32"]), "utf-16"),
        (json!(null), "utf-16"),
    ];
    for (offered, agreed) in cases {
        let example = Example::empty();
        let capabilities = if offered.is_null() {
            json!({})
        } else {
            json!({ "general": { "positionEncodings": offered } })
        };
        let editor = TestEditor::builder(example.root())
            .capabilities(capabilities)
            .start();
        let server = &editor.server_capabilities;
        assert_eq!(server["positionEncoding"], agreed, "offered: {offered}");
        // The basic capabilities are the same for every client.
        assert_eq!(server["textDocumentSync"]["openClose"], true);
        assert_eq!(server["textDocumentSync"]["change"], 2, "incremental");
        assert_eq!(server["hoverProvider"], true);
        editor.finish();
    }
}

#[test]
fn requests_before_initialize_are_refused() {
    let example = Example::copy();
    let mut editor = TestEditor::builder(example.root()).spawn();
    let not_initialized = editor.request_error("textDocument/hover", json!({}));
    assert_eq!(not_initialized, error_code::SERVER_NOT_INITIALIZED);
    // The refusal doesn't keep the server from working afterward. It reports the duplicate on line
    // 6.
    editor.initialize(editor.initialize_params());
    assert_eq!(editor.problems(MAIN), ["6 error duplicate-identity"]);
    editor.finish();
}

#[test]
fn markdown_and_prepare_rename_are_turned_off_if_the_client_declines_them() {
    let capabilities = |formats: &[&str], supports_prepare_rename: bool| {
        json!({
            "hover": { "contentFormat": formats },
            "rename": { "prepareSupport": supports_prepare_rename },
        })
    };
    let example = Example::copy();
    // Each case has the client's capabilities, then the expected hover format and `renameProvider`.
    for (features, format, rename) in [
        (
            capabilities(&["plaintext"], false),
            "plaintext",
            json!(true),
        ),
        (
            capabilities(&["plaintext", "markdown"], true),
            "markdown",
            json!({ "prepareProvider": true }),
        ),
        // A client that mentions neither feature is assumed to support both.
        (json!({}), "markdown", json!({ "prepareProvider": true })),
    ] {
        let mut editor = TestEditor::builder(example.root())
            .capabilities(json!({ "textDocument": features }))
            .start();
        assert_eq!(editor.server_capabilities["renameProvider"], rename);
        editor.open(MAIN);
        let hover = editor.request("textDocument/hover", editor.params_at(MAIN, IN_KMS_ALIAS));
        assert_eq!(hover["contents"]["kind"], format);
        let text = hover["contents"]["value"].as_str().unwrap();
        assert!(text.contains("in stack `emulators/bob`"), "{text}");
        let has_markdown_link = text.contains("](file:");
        assert_eq!(has_markdown_link, format == "markdown", "{text}");
    }
}
