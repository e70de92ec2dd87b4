//! Outputs that other stacks read: findings, lenses, references, completion and fixes.

use serde_json::{Value, json};

use crate::support::client::{Client, range, uri};
use crate::support::example::Example;

const OUTPUTS: &str = "net/outputs.tf";
const READER: &str = "app/main.tf";

const SOURCE: &str = r#"
terraform {
  backend "local" {}
}
data "terraform_remote_state" "net" {
  backend = "local"
  config  = { path = "../net/terraform.tfstate" }
}
locals { net = data.terraform_remote_state.net.outputs }
"#;

/// `app` needs the output `vpc` of `net`, and `web` reads it with a fallback.
fn workspace() -> Example {
    let example = Example::empty();
    example.write("net/main.tf", "terraform {\n  backend \"local\" {}\n}\n");
    example.write(
        OUTPUTS,
        "output \"unread\" { description = \"Spare.\" }\noutput \"vpc\" { value = 1 }\n",
    );
    example.write("app/source.tf", SOURCE);
    example.write(READER, "locals { a = local.net.vpc }\n");
    example.write("web/source.tf", SOURCE);
    example.write("web/main.tf", "locals { a = try(local.net[\"vpc\"], 1) }\n");
    example
}

#[test]
fn an_output_has_a_lens_and_references() {
    let example = workspace();
    let mut client = Client::start(example.root(), json!({}));
    client.open(OUTPUTS);
    client.open(READER);
    let reads = json!([
        { "uri": uri(&example.path(READER)), "range": range([0, 23, 0, 26]) },
        { "uri": uri(&example.path("web/main.tf")), "range": range([0, 28, 0, 31]) },
    ]);
    let document = json!({ "textDocument": { "uri": uri(&example.path(OUTPUTS)) } });
    let lenses = client.request("textDocument/codeLens", document);
    assert_eq!(lenses.as_array().unwrap().len(), 1);
    let lens = client.request("codeLens/resolve", lenses[0].clone());
    assert_eq!(lens["range"], range([1, 0, 1, 12]));
    assert_eq!(lens["command"]["title"], "read by 2 stacks");
    assert_eq!(lens["command"]["arguments"][2], reads);
    for (file, line, character) in [(OUTPUTS, 1, 9), (READER, 0, 24)] {
        let params = json!({
            "textDocument": { "uri": uri(&example.path(file)) },
            "position": { "line": line, "character": character },
            "context": { "includeDeclaration": false },
        });
        assert_eq!(client.request("textDocument/references", params), reads);
    }
}

#[test]
fn the_outputs_of_the_owner_are_completed() {
    let example = workspace();
    let mut client = Client::start(example.root(), json!({}));
    for (value, is_completed) in [
        ("data.terraform_remote_state.net.outputs.|", true),
        ("local.alias.|", true),
        ("local.net.v|p", true),
        ("local.net[\"|\"]", true),
        ("lookup(local.net, \"|\", 1)", true),
        ("\"a-${local.net.|}\"", true),
        ("[for net in [local.net] : net.|]", true),
        ("upper(local.net.|", true),
        ("[\"a-${local.net.|", true),
        ("local.net.vpc.|", false),
        ("local.|", false),
        ("1 # local.net.|", false),
    ] {
        let text = format!(
            "locals {{\n  a = {}\n  alias = local.net\n}}\n",
            value.replace('|', "")
        );
        client.open_with(READER, &text);
        let found = client.complete(READER, 1, 6 + value.find('|').unwrap() as u32);
        client.close(READER);
        let items = found["items"].as_array().into_iter().flatten();
        let labels: Vec<_> = items.map(|item| &item["label"]).collect();
        assert_eq!(
            labels,
            ["unread", "vpc"].repeat(is_completed.into()),
            "{value}"
        );
        assert_eq!(found.to_string().contains("Spare."), is_completed);
    }
}

/// Waits until a file has this number of diagnostics.
fn wait_for_diagnostics(client: &mut Client, file: &str, count: usize) -> Value {
    let mut message = client.receive(file, |message| {
        let params = &message["params"];
        params["uri"]
            .as_str()
            .is_some_and(|uri| uri.ends_with(file))
            && params["diagnostics"].as_array().map(Vec::len) == Some(count)
    });
    message["params"]["diagnostics"].take()
}

#[test]
fn a_renamed_output_is_marked_in_its_file_and_a_fix_updates_the_readers() {
    for (has_state, code) in [(true, "breaks-reader"), (false, "missing-output")] {
        let example = workspace();
        if has_state {
            let state =
                json!({ "version": 4, "lineage": "l", "outputs": { "vpc": {} }, "resources": [] });
            example.write("net/terraform.tfstate", state.to_string());
        }
        let mut client = Client::start(example.root(), json!({}));
        client.open(OUTPUTS);
        // The answer shows that the server has analysed the old text.
        client.hover(OUTPUTS, 0, 0);
        client.edit(OUTPUTS, 2, &[([1, 8, 1, 11], "network")]);
        let found = &wait_for_diagnostics(&mut client, OUTPUTS, 1)[0];
        assert_eq!(found["code"], code);
        assert_eq!(found["range"]["start"]["line"], 1);
        assert!(
            found["message"]
                .as_str()
                .unwrap()
                .contains("breaks app: it removes the output vpc")
        );
        assert_eq!(
            wait_for_diagnostics(&mut client, READER, 1)[0]["range"],
            range([0, 23, 0, 26])
        );

        let fix = &client.code_actions(OUTPUTS, [1, 15, 1, 15], None)[0];
        assert_eq!(
            fix["title"],
            "Update the readers of vpc to network (apply net first)"
        );
        let edits = json!({
            uri(&example.path(READER)): [{ "range": range([0, 23, 0, 26]), "newText": "network" }],
            uri(&example.path("web/main.tf")): [{ "range": range([0, 28, 0, 31]), "newText": "network" }],
        });
        assert_eq!(fix["edit"]["changes"], edits);
        client.open_with(READER, "locals { a = local.net.network }\n");
        wait_for_diagnostics(&mut client, READER, 0);
        assert!(client.code_actions(OUTPUTS, [1, 0, 1, 15], None).is_empty());
    }
}
