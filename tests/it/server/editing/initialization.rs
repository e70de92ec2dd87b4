//! The request `initialize`.

use gantrycd_support::client::Client;
use gantrycd_support::example::Example;
use serde_json::json;

use super::FILES;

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
        let mut client = Client::spawn(example.root());
        let capabilities = if offered.is_null() {
            json!({})
        } else {
            json!({ "general": { "positionEncodings": offered } })
        };
        let server = client.initialize(capabilities);
        assert_eq!(server["positionEncoding"], agreed, "offered: {offered}");
        assert_eq!(server["textDocumentSync"]["openClose"], true);
        assert_eq!(server["textDocumentSync"]["change"], 2, "incremental");
        assert_eq!(server["hoverProvider"], true);
        client.finish();
    }
}

#[test]
fn requests_before_initialize_are_refused() {
    let example = Example::copy();
    let mut client = Client::spawn(example.root());
    let not_initialized = client.request_error("textDocument/hover", json!({}));
    assert_eq!(not_initialized, -32002);
    client.initialize(json!({}));
    client.notify("initialized", json!({}));
    client.receive_all_diagnostics(FILES);
    client.finish();
}
