//! Completion in Terraform files.

use gantrycd_support::client::{Client, range};
use gantrycd_support::example::Example;
use serde_json::{Value, json};

const FILE: &str = "live/orders/queues.tf";
const REALM: &str = "gantrycd:resource-identity-realm";

/// A client that supports these properties of completion items.
fn completion_capabilities(item: Value) -> Value {
    json!({ "textDocument": { "completion": { "completionItem": item } } })
}

/// Opens a text, and requests the completions at `|`.
fn complete(client: &mut Client, text: &str) -> Value {
    let before = text.split('|').next().unwrap();
    let line = before.matches('\n').count() as u32;
    let last = before.rsplit('\n').next().unwrap();
    let character = last.encode_utf16().count() as u32;
    client.open_with(FILE, &text.replacen('|', "", 1));
    let complete = client.complete(FILE, line, character);
    client.close(FILE);
    complete
}

fn item_labels(complete: &Value) -> Vec<&str> {
    let items = complete["items"].as_array().map_or(&[][..], |it| it);
    items
        .iter()
        .map(|it| it["label"].as_str().unwrap())
        .collect()
}

/// A queue that merges `local.common` into its tags.
const MERGED: &str =
    "resource \"aws_sqs_queue\" \"q\" {\n  tags = merge(local.common, { Name = \"q\" })\n}\n";

#[test]
fn tag_keys_are_snippets_if_the_editor_supports_them() {
    let example = Example::copy();
    let mut client = Client::spawn(example.root());
    let can = client.initialize(completion_capabilities(json!({
        "snippetSupport": true,
        "insertReplaceSupport": true,
    })));
    let triggers = &can["completionProvider"]["triggerCharacters"];
    assert_eq!(*triggers, json!(["\"", ":", "-", "."]));
    client.notify("initialized", json!({}));

    // positions are UTF-16 units, also after wide characters
    let text = format!("{MERGED}locals {{\n  common = {{ \"é😀\" = 1, gan|tr");
    let found = complete(&mut client, &text);
    assert_eq!(item_labels(&found), [REALM, "gantrycd:resource-identity"]);
    assert_eq!(found["isIncomplete"], false);
    let first = &found["items"][0];
    assert_eq!(first["insertTextFormat"], 2);
    assert_eq!(first["filterText"], REALM);
    let edit = &first["textEdit"];
    assert_eq!(edit["newText"], format!("\"{REALM}\" = \"$1\""));
    assert_eq!(edit["insert"], range([4, 24, 4, 27]));
    assert_eq!(edit["replace"], range([4, 24, 4, 29]));
    // a key inside of quotes is completed without a snippet
    let text = format!("{MERGED}locals {{\n  common = {{ \"|\" }}\n}}\n");
    let found = complete(&mut client, &text);
    assert_eq!(found["isIncomplete"], true);
    assert_eq!(found["items"][0]["insertTextFormat"], json!(null));
    assert_eq!(found["items"][0]["textEdit"]["newText"], REALM);
}

#[test]
fn tag_keys_are_plain_text_in_other_editors() {
    let example = Example::copy();
    let mut client = Client::start(example.root(), json!({}));
    let text = format!("{MERGED}locals {{\n  common = {{\n    gan|\n  }}\n}}\n");
    let found = complete(&mut client, &text);
    let first = &found["items"][0];
    assert_eq!(first["insertTextFormat"], json!(null));
    let edit = json!({ "range": range([5, 4, 5, 7]), "newText": format!("\"{REALM}\" = ") });
    assert_eq!(first["textEdit"], edit);
}

#[test]
fn realms_are_completed_with_the_number_of_stacks_that_use_them() {
    let example = Example::copy();
    let mut client = Client::start(example.root(), json!({}));
    // This duplicate appears when all states are loaded.
    client.receive_diagnostics("live/legacy/main.tf");
    let realm = |value: &str| {
        format!("{MERGED}locals {{\n  common = {{\n    \"{REALM}\" = {value}\n  }}\n}}\n")
    };
    let found = complete(&mut client, &realm("\"loc|"));
    assert_eq!(item_labels(&found), ["localstack-alice"]);
    let only = &found["items"][0];
    assert_eq!(only["detail"], "used by 1 stack");
    let edit = json!({ "range": range([5, 42, 5, 45]), "newText": "localstack-alice\"" });
    assert_eq!(only["textEdit"], edit);
    // unsaved changes in other stacks count
    let providers = example.read("emulators/bob/providers.tf");
    let mended = providers.replace("localstack/bob", "localstack-alice");
    client.open_with("emulators/bob/providers.tf", &mended);
    let found = complete(&mut client, &realm("\"|\""));
    assert_eq!(found["items"][0]["detail"], "used by 2 stacks");
}

#[test]
fn the_ignore_comment_is_completed_only_above_resources() {
    let example = Example::copy();
    let mut client = Client::start(example.root(), json!({}));
    let comment = "# gan|\nresource \"aws_sqs_queue\" \"q\" {}\n";
    let found = complete(&mut client, comment);
    assert_eq!(
        item_labels(&found),
        [
            "gantrycd:resource-identity: ignore=true",
            "gantrycd-ls: allow"
        ]
    );
    assert_eq!(found["items"][0]["textEdit"]["range"], range([0, 2, 0, 5]));
    for text in [
        "# gantrycd:|\n\nresource \"aws_sqs_queue\" \"q\" {}\n",
        "resource \"aws_sqs_queue\" \"q\" {\n  name = \"|\"\n}\n",
        "resource \"aws_sqs_queue\" \"q\" {\n  name-|\n}\n",
        "resource \"aws_kms_alias\" \"q\" {\n  tags = { gan| }\n}\n",
        "resource \"aws_sqs_queue\" \"q\" {\n  tags = {\n    Na|\n  }\n}\n",
        "locals {\n  common = { \"gan|\n}\n",
    ] {
        assert_eq!(complete(&mut client, text), json!(null), "{text}");
    }
}
