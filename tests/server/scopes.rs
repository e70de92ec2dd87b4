//! The quick fixes for `unknown-scope`, and edits of `scopes`.

use serde_json::json;

use crate::support::client::Client;
use crate::support::example::Example;

#[test]
fn the_fix_creates_the_settings_and_the_server_follows_them() {
    let workspace = Example::empty();
    for name in ["a", "b"] {
        let text = format!(
            "terraform {{\n  backend \"gcs\" {{ bucket = \"{name}\" }}\n}}\n\
             resource \"aws_iam_policy\" \"p\" {{ name = \"uploads\" }}\n"
        );
        workspace.write(&format!("{name}/main.tf"), text);
    }
    let resolves = json!({ "dataSupport": true, "resolveSupport": { "properties": ["edit"] } });
    let mut without_files = Client::start(
        workspace.root(),
        json!({ "textDocument": { "codeAction": resolves } }),
    );
    let offered = json!(without_files.code_actions("b/main.tf", [1, 3, 1, 3], None));
    assert!(!offered.to_string().contains("Declare"), "{offered}");

    let edits = json!({ "documentChanges": true, "resourceOperations": ["create"] });
    let capabilities = json!({ "workspace": { "workspaceEdit": edits } });
    let mut client = Client::start(workspace.root(), capabilities);
    let receive = |client: &mut Client, code: &str| {
        for _ in ["a", "b"] {
            client.receive(code, |it| it["params"]["diagnostics"][0]["code"] == code);
        }
    };
    receive(&mut client, "unknown-scope");
    client.open("b/main.tf");
    client.receive_diagnostics_of_version("b/main.tf", 1);

    let actions = client.code_actions("b/main.tf", [1, 3, 1, 3], None);
    assert_eq!(
        actions[0]["title"],
        "Declare that b has the same account as a"
    );
    let changes = &actions[0]["edit"]["documentChanges"];
    assert_eq!(changes[0]["kind"], "create");
    workspace.write(
        "gantrycd.hcl",
        changes[1]["edits"][0]["newText"].as_str().unwrap(),
    );
    client.disk_changed("gantrycd.hcl");
    receive(&mut client, "duplicate-identity");
    client.finish();
}
