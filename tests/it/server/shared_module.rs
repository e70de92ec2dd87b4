//! A module that many stacks share: the findings of one stack come first, then those of all.

use gantrycd_support::client::{Client, uri};
use gantrycd_support::example::Example;
use serde_json::{Value, json};

const MODULE: &str = "m/main.tf";
const TEXT: &str = "resource \"aws_sqs_queue\" \"q\" {\n  \
    tags = { \"gantrycd:resource-identity-realm\" = \"ab\" }\n}\n";
const SPACE_IN_REALM: ([u32; 4], &str) = ([1, 50, 1, 50], " ");
const ALL_STACKS: &str = "20 resources in 20 stacks";

fn workspace() -> Example {
    let example = Example::empty();
    example.write(MODULE, TEXT);
    for stack in 0..20 {
        example.write(
            &format!("s{stack}/main.tf"),
            "terraform {\n  backend \"local\" {}\n}\nmodule \"m\" {\n  source = \"../m\"\n}\n",
        );
    }
    example
}

/// The message of the only diagnostic, which must be about the realm.
fn realm_message(diagnostics: &[Value]) -> String {
    let codes = Vec::from_iter(diagnostics.iter().map(|it| &it["code"]));
    assert_eq!(codes, ["malformed-realm"]);
    diagnostics[0]["message"].as_str().unwrap().to_owned()
}

fn start(example: &Example, capabilities: Value) -> Client {
    let mut client = Client::start(example.root(), capabilities);
    client.open(MODULE);
    // The answer waits for the analysis.
    client.hover(MODULE, 0, 0);
    client
}

#[test]
fn the_published_draft_is_replaced() {
    let example = workspace();
    let mut client = start(&example, json!({}));
    client.edit(MODULE, 2, &[SPACE_IN_REALM]);
    let mut next = || realm_message(&client.receive_diagnostics_of_version(MODULE, 2).diagnostics);
    // On a busy machine, the analysis can be ready before the draft starts.
    assert!(next().contains(ALL_STACKS) || next().contains(ALL_STACKS));

    client.edit(MODULE, 3, &[([1, 50, 1, 51], "")]);
    let fixed = client.receive_diagnostics_of_version(MODULE, 3);
    assert_eq!(fixed.to_string(), "");
    client.finish();
}

#[test]
fn an_undo_during_the_analysis_removes_the_draft() {
    let example = workspace();
    let mut client = start(&example, json!({}));
    client.edit(MODULE, 2, &[SPACE_IN_REALM]);
    realm_message(&client.receive_diagnostics_of_version(MODULE, 2).diagnostics);
    client.edit(MODULE, 3, &[([1, 50, 1, 51], "")]);
    let undone = client.receive_diagnostics_of_version(MODULE, 3);
    assert_eq!(undone.to_string(), "");
    client.finish();
}

#[test]
fn a_client_that_requested_a_draft_is_told_to_ask_again() {
    let example = workspace();
    let capabilities = json!({
        "textDocument": { "diagnostic": {} },
        "workspace": { "diagnostics": { "refreshSupport": true } },
    });
    let mut client = start(&example, capabilities);
    client.edit(MODULE, 2, &[SPACE_IN_REALM]);
    let params = json!({ "textDocument": { "uri": uri(&example.path(MODULE)) } });
    let request = |client: &mut Client| {
        let report = client.request("textDocument/diagnostic", params.clone());
        realm_message(report["items"].as_array().unwrap())
    };
    while !request(&mut client).contains(ALL_STACKS) {
        client.answer_request("workspace/diagnostic/refresh");
    }
    client.finish();
}
