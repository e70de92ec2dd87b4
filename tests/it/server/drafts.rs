//! Tests for the responses that the server can give before all stacks have been planned. The tests
//! pause planning to observe them.

use std::time::Duration;

use gantrycd_support::example::Example;
use gantrycd_support::test_editor::{FileEvents, Hold, TestEditor};
use indoc::{formatdoc, indoc};
use serde_json::Value;

const MODULE: &str = "m/main.tf";
const STACK: &str = "s0/main.tf";
const QUEUE: &str = indoc! {r#"
    resource "aws_sqs_queue" "q" {
      tags = {}
    }
    locals {
      name = "old"
    }
"#};
const START_OF_KEY: ([u32; 4], &str) = ([1, 10, 1, 10], "\"gantrycd:\"");
const TAGS: [&str; 2] = [
    "gantrycd:resource-identity-realm",
    "gantrycd:resource-identity",
];

fn workspace(stacks: usize) -> Example {
    let example = Example::empty();
    example.write(MODULE, QUEUE);
    for stack in 0..stacks {
        let root = indoc! {r#"
            terraform {
              backend "local" {}
            }
            module "m" {
              source = "../m"
            }
        "#};
        example.write(&format!("s{stack}/main.tf"), format!("{QUEUE}{root}"));
    }
    example
}

fn start_and_hold_edits(example: &Example) -> TestEditor {
    let mut editor = TestEditor::builder(example.root())
        .file_events(FileEvents::Manual)
        .start();
    editor.open(MODULE);
    editor.hold(Hold::Plans);
    editor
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

fn with_realm(realm: &str) -> String {
    QUEUE.replace("{}", &format!(r#"{{ "{}" = "{realm}" }}"#, TAGS[0]))
}

#[test]
fn a_key_in_a_module_of_300_stacks_delays_neither_completion_nor_values() {
    let example = workspace(300);
    let mut editor = start_and_hold_edits(&example);
    editor.edit(MODULE, &[([4, 10, 4, 13], "new")]);
    assert!(editor.hover(MODULE, 4, 3).unwrap().0.contains("\"new\""));
    editor.open(STACK);
    for file in [MODULE, STACK] {
        editor.edit(file, &[START_OF_KEY]);
        assert_eq!(labels(editor.complete(file, 1, 20)), TAGS);
    }
}

#[test]
fn the_first_start_delays_no_completion() {
    let example = workspace(300);
    let state = r#"{"version": 4, "serial": 1, "lineage": "x", "resources": []}"#;
    example.write("s1/terraform.tfstate", state);
    let mut editor = TestEditor::builder(example.root())
        .file_events(FileEvents::Manual)
        .hold(Hold::Plans)
        .start();
    for file in [STACK, MODULE, "s1/main.tf"] {
        editor.open(file);
        editor.edit(file, &[START_OF_KEY]);
        assert_eq!(labels(editor.complete(file, 1, 20)), TAGS);
    }
    let file = "s2/main.tf";
    editor.open(file);
    editor.edit(file, &[([0, 0, 6, 0], &with_realm("a b"))]);
    let hover = editor.send_request("textDocument/hover", editor.position_params(file, 4, 3));

    // A quick analysis would know more, so findings wait for 50 ms, and the hover for a second.
    editor.advance(Duration::from_millis(49));
    assert!(editor.problems(file).is_empty());
    editor.advance(Duration::from_millis(1));
    assert_eq!(editor.problems(file), ["2 error malformed-realm"]);
    assert_eq!(editor.diagnostics(file).version, Some(2));
    editor.advance(Duration::from_millis(949));
    assert!(!editor.is_answered(hover));
    editor.advance(Duration::from_millis(1));
    let text = &editor.answer(hover).unwrap()["contents"]["value"];
    assert!(text.as_str().unwrap().contains("\"old\""), "{text}");
}

#[test]
fn a_value_follows_the_disk_and_a_closed_document() {
    let (example, other) = (workspace(16), "m/other.tf");
    let text = |value| {
        formatdoc! {r#"
            locals {{
              other = "{value}"
            }}
        "#}
    };
    example.write(other, text("first"));
    let mut editor = start_and_hold_edits(&example);
    editor.edit(MODULE, &[([4, 9, 4, 14], "local.other")]);
    let value = |editor: &mut TestEditor| editor.hover(MODULE, 4, 17).unwrap().0;
    assert!(value(&mut editor).contains("first"));
    example.write(other, text("second"));
    editor.report_files(&[other]);
    assert!(value(&mut editor).contains("second"));
    editor.open_with(other, &text("unsaved"));
    assert!(value(&mut editor).contains("unsaved"));
    editor.close(other);
    assert!(value(&mut editor).contains("second"));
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
        with_id("live")
            + indoc! {r#"
                terraform {
                  backend "local" {}
                }
            "#},
    );
    let mut editor = start_and_hold_edits(&example);
    editor.edit(MODULE, &[([1, 51, 1, 51], "v")]);
    assert_eq!(labels(editor.complete(MODULE, 1, 52)), ["live"]);
}

#[test]
fn one_stack_checks_the_edit_and_other_findings_move() {
    let example = workspace(16);
    let shared = formatdoc! {r#"
        resource "aws_sqs_queue" "shared" {{
          tags = {{ "{}" = "one" }}
        }}
    "#, TAGS[1]};
    example.write(MODULE, format!("{QUEUE}{shared}"));
    let mut editor = start_and_hold_edits(&example);
    assert_eq!(editor.problems(MODULE), ["7 hint duplicate-identity"]);
    editor.edit(
        MODULE,
        &[([0, 0, 6, 0], &format!("# é\n{}", with_realm("a b")))],
    );
    assert_eq!(editor.diagnostics(MODULE).version, Some(2));
    assert_eq!(
        editor.problems(MODULE),
        ["3 error malformed-realm", "8 hint duplicate-identity"]
    );
}

#[test]
fn the_first_findings_need_only_the_states_of_the_open_stacks() {
    let example = workspace(30);
    let state = r#"{"version": 4, "serial": 1, "lineage": "x", "resources": []}"#;
    for stack in 0..15 {
        example.write(&format!("s{}/terraform.tfstate", 2 * stack), state);
        example.write(&format!(".gantrycd/state/s{}.json", 2 * stack + 1), state);
    }
    example.write("s2/terraform.tfstate.d/prod/terraform.tfstate", state);
    example.write(".gantrycd/state/s1@prod.json", state);
    let mut editor = TestEditor::builder(example.root())
        .file_events(FileEvents::Manual)
        .hold(Hold::Plans)
        .hold(Hold::Git)
        .start();
    editor.advance(Duration::from_millis(50));
    for (file, states) in [(STACK, 1), ("s1/main.tf", 3), ("s2/main.tf", 5)] {
        editor.open(file);
        editor.edit(file, &[([0, 0, 6, 0], &with_realm("a b"))]);
        assert_eq!(editor.problems(file), ["2 error malformed-realm"]);
        assert_eq!(editor.count_work("loaded states"), states);
    }
    editor.release(Hold::Plans);
    assert_eq!(editor.count_work("loaded states"), 5 + 32);
    assert_eq!(editor.problems(STACK), ["2 error malformed-realm"]);
}

#[test]
fn a_malformed_realm_in_a_module_does_not_wait_for_the_first_analysis() {
    let example = workspace(300);
    // Another caller might pass this map to a type that takes tags.
    let route = format!(
        "resource \"aws_route\" \"r\" {{ tags = {{ \"{}\" = \"a\" }} }}\n",
        TAGS[0]
    );
    example.write(MODULE, with_realm("a b") + &route);
    let mut editor = TestEditor::builder(example.root())
        .hold(Hold::Plans)
        .start();
    editor.open(MODULE);
    editor.advance(Duration::from_secs(1));
    assert_eq!(editor.problems(MODULE), ["2 error malformed-realm"]);
    editor.release(Hold::Plans);
    assert_eq!(editor.problems(MODULE).len(), 2);
}
