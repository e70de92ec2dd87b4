//! Answers before the stacks are planned. The server waits for an hour before these plans.

use gantrycd_support::client::{Client, server};
use gantrycd_support::example::Example;
use serde_json::{Value, json};

const MODULE: &str = "m/main.tf";
const STACK: &str = "s0/main.tf";
const QUEUE: &str = r#"resource "aws_sqs_queue" "q" {
  tags = {}
}
locals {
  name = "old"
}
"#;
const START_OF_KEY: ([u32; 4], &str) = ([1, 10, 1, 10], "\"gantrycd:\"");
const TAGS: [&str; 2] = [
    "gantrycd:resource-identity-realm",
    "gantrycd:resource-identity",
];

fn workspace(stacks: usize) -> Example {
    let example = Example::empty();
    example.write(MODULE, QUEUE);
    for stack in 0..stacks {
        let root =
            "terraform {\n  backend \"local\" {}\n}\nmodule \"m\" {\n  source = \"../m\"\n}\n";
        example.write(&format!("s{stack}/main.tf"), format!("{QUEUE}{root}"));
    }
    example
}

fn start(example: &Example, durations: &[(&str, &str)]) -> Client {
    let mut server = server();
    for (name, milliseconds) in durations {
        server.env(format!("GANTRYCD_LS_TEST_{name}_MS"), milliseconds);
    }
    let mut client = Client::run(&mut server, example.root());
    client.initialize(json!({}));
    client.notify("initialized", json!({}));
    client
}

fn start_and_hold_edits(example: &Example) -> Client {
    let mut client = start(example, &[("SHARED_PLANS", "3600000")]);
    client.open(MODULE);
    // The answer waits for the first analysis.
    client.all_diagnostics();
    client
}

fn labels(list: Value) -> Vec<Value> {
    Vec::from_iter(
        list["items"]
            .as_array()
            .unwrap()
            .iter()
            .map(|it| it["label"].clone()),
    )
}

/// The line and the code of each diagnostic.
fn receive(client: &mut Client, file: &str, version: i64) -> Vec<String> {
    let list = client.receive_diagnostics_of_version(file, version);
    let describe = |it: &Value| {
        format!(
            "{} {}",
            it["range"]["start"]["line"],
            it["code"].as_str().unwrap()
        )
    };
    list.diagnostics.iter().map(describe).collect()
}

fn with_realm(realm: &str) -> String {
    QUEUE.replace("{}", &format!("{{ \"{}\" = \"{realm}\" }}", TAGS[0]))
}

#[test]
fn a_key_in_a_module_of_300_stacks_delays_neither_completion_nor_values() {
    let example = workspace(300);
    let mut client = start_and_hold_edits(&example);
    client.edit(MODULE, 2, &[([4, 10, 4, 13], "new")]);
    assert!(client.hover(MODULE, 4, 3).unwrap().0.contains("\"new\""));
    for file in [MODULE, STACK] {
        client.open(file);
        client.edit(file, 3, &[START_OF_KEY]);
        assert_eq!(labels(client.complete(file, 1, 20)), TAGS);
    }
}

#[test]
fn the_first_start_delays_no_completion() {
    let example = workspace(300);
    let state = r#"{"version": 4, "serial": 1, "lineage": "x", "resources": []}"#;
    example.write("s1/terraform.tfstate", state);
    let mut client = start(&example, &[("FIRST_PLANS", "3600000"), ("LOADING", "0")]);
    for file in [STACK, MODULE, "s1/main.tf"] {
        client.open(file);
        client.edit(file, 2, &[START_OF_KEY]);
        assert_eq!(labels(client.complete(file, 1, 20)), TAGS);
    }
    let file = "s2/main.tf";
    client.open(file);
    client.edit(file, 2, &[([0, 0, 6, 0], &with_realm("a b"))]);
    assert_eq!(receive(&mut client, file, 2), ["1 malformed-realm"]);
    assert!(client.hover(file, 4, 3).unwrap().0.contains("\"old\""));
}

#[test]
fn a_value_follows_the_disk_and_a_closed_document() {
    let (example, other) = (workspace(16), "m/other.tf");
    let text = |value| format!("locals {{\n  other = \"{value}\"\n}}\n");
    example.write(other, text("first"));
    let mut client = start_and_hold_edits(&example);
    client.edit(MODULE, 2, &[([4, 9, 4, 14], "local.other")]);
    let value = |client: &mut Client| client.hover(MODULE, 4, 17).unwrap().0;
    assert!(value(&mut client).contains("first"));
    example.write(other, text("second"));
    client.disk_changed(other);
    assert!(value(&mut client).contains("second"));
    client.open_with(other, &text("unsaved"));
    assert!(value(&mut client).contains("unsaved"));
    client.close(other);
    assert!(value(&mut client).contains("second"));
}

#[test]
fn the_realm_from_before_the_key_is_not_offered() {
    let example = workspace(16);
    // Only the realm of an identity counts.
    let with_id =
        |realm| with_realm(realm).replace("\" }", &format!("\", \"{}\" = \"id\" }}", TAGS[1]));
    example.write(MODULE, with_id("li"));
    example.write(
        "other/main.tf",
        with_id("live") + "terraform {\n  backend \"local\" {}\n}\n",
    );
    let mut client = start_and_hold_edits(&example);
    client.edit(MODULE, 2, &[([1, 51, 1, 51], "v")]);
    assert_eq!(labels(client.complete(MODULE, 1, 52)), ["live"]);
}

#[test]
fn one_stack_checks_the_edit_and_other_findings_move() {
    let example = workspace(16);
    let shared = format!(
        "resource \"aws_sqs_queue\" \"shared\" {{\n  tags = {{ \"{}\" = \"one\" }}\n}}\n",
        TAGS[1]
    );
    example.write(MODULE, format!("{QUEUE}{shared}"));
    let mut client = start_and_hold_edits(&example);
    client.edit(
        MODULE,
        2,
        &[([0, 0, 6, 0], &format!("# é\n{}", with_realm("a b")))],
    );
    let mut lines = receive(&mut client, MODULE, 2);
    lines.dedup();
    assert_eq!(lines, ["2 malformed-realm", "7 duplicate-identity"]);
}
