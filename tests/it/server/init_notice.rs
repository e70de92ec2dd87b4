//! The editor points to `init`.

use gantrycd_support::client::Client;
use gantrycd_support::example::Example;
use serde_json::json;

#[test]
fn the_server_recommends_init_if_it_finds_backend_files() {
    let workspace = Example::empty();
    workspace.write("net/main.tf", "terraform {\n  backend \"s3\" {}\n}\n");
    workspace.write("net/prod.conf", "bucket = \"b\"\nkey = \"k\"\n");
    let mut client = Client::start(workspace.root(), json!({}));
    let shown = client.receive("a notice", |it| it["method"] == "window/showMessage");
    assert_eq!(shown["params"]["type"], 3);
    let message = shown["params"]["message"].as_str().unwrap();
    assert!(message.contains("Run `gantrycd-ls init`"), "{message}");
    client.finish();
}
