//! Stored modules in the server.

use gantrycd_support::client::Client;
use serde_json::json;

use super::{BUCKET, Shop};

/// Two stacks create one bucket through a remote module.
fn start() -> Option<(Shop, Client)> {
    let shop = Shop::with_opentofu()?;
    shop.publish("m", "v1", &[("main.tf", BUCKET)]);
    for name in ["a", "b"] {
        shop.stack(name, "github.com/acme/m?ref=v1", "name = \"logs\"");
    }
    let mut client = Client::run(&mut shop.gantrycd_ls(), shop.workspace.root());
    client.initialize_with(&[""], json!({}), json!(null));
    client.notify("initialized", json!({}));
    client.open("a/main.tf");
    // The answer comes after the first analysis.
    client.hover("a/main.tf", 0, 0);
    client.receive_advice_to_fetch();
    Some((shop, client))
}

fn wait_for_duplicate(client: &mut Client) {
    let is_duplicate = |text: String| text.contains("duplicate-identity 0:0-0:10");
    for file in ["a/main.tf", "b/main.tf"] {
        while !is_duplicate(client.receive_diagnostics(file).to_string()) {}
    }
}

#[test]
fn the_refresh_of_an_editor_downloads_modules() {
    let Some((_shop, mut client)) = start() else {
        return;
    };
    let command = json!({ "command": "gantrycd.refresh", "arguments": [] });
    let result = client.request("workspace/executeCommand", command);
    let summary = "0 of 2 stacks refreshed, 2 without a state yet; 1 module package downloaded";
    assert_eq!(result["summary"], summary);
    assert_eq!(result["modules"], json!({ "downloaded": 1, "failed": [] }));
    client.receive("the summary", |it| it["method"] == "window/showMessage");
    wait_for_duplicate(&mut client);
    client.finish();
}

#[test]
fn the_server_notices_the_packages_of_another_process() {
    let Some((shop, mut client)) = start() else {
        return;
    };
    shop.refresh("1 module package downloaded");
    wait_for_duplicate(&mut client);
    client.finish();
}
