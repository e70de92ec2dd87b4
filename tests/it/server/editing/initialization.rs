//! Tests for the `initialize` request and capability negotiation.

use gantrycd_support::example::Example;
use gantrycd_support::test_editor::{TestEditor, error_code};
use serde_json::json;

use super::{IN_KMS_ALIAS, MAIN};

#[test]
fn the_server_chooses_a_position_encoding_that_the_client_supports() {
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
    editor.initialize(editor.initialize_params());
    assert_eq!(editor.problems(MAIN), ["6 error duplicate-identity"]);
    editor.finish();
}

#[test]
fn markdown_and_prepare_rename_are_turned_off_if_the_client_declines_them() {
    let describe = |formats: &[&str], prepares: bool| {
        json!({
            "hover": { "contentFormat": formats },
            "rename": { "prepareSupport": prepares },
        })
    };
    let example = Example::copy();
    // Each case has the client's capabilities, then the expected hover format and `renameProvider`.
    for (features, format, rename) in [
        (describe(&["plaintext"], false), "plaintext", json!(true)),
        (
            describe(&["plaintext", "markdown"], true),
            "markdown",
            json!({ "prepareProvider": true }),
        ),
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
        assert_eq!(text.contains("](file:"), format == "markdown", "{text}");
    }
}
