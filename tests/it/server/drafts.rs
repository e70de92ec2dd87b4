//! Tests for *drafts*: quick responses that the language server computes from a few stacks, before
//! it has planned (evaluated) them all. The tests pause planning with `Hold::Plans`, so any
//! response during that time is a draft. An edit only uses drafts if it affects at least 16 stacks.
//!
//! `$0` marks the cursor, and `editor.problems` returns `LINE SEVERITY CODE`.

use std::time::Duration;

use gantrycd_support::example::Example;
use gantrycd_support::test_editor::{FileEvents, Hold, TestEditor};
use indoc::{formatdoc, indoc};
use serde_json::Value;

const MODULE: &str = "m/main.tf";
const STACK: &str = "s0/main.tf";
const QUEUE_AND_LOCAL: &str = indoc! {r#"
    resource "aws_sqs_queue" "q" {
      tags = {}
    }
    locals {
      name = "old"
    }
"#};

const REALM_KEY: &str = "gantrycd:resource-identity-realm";
const ID_KEY: &str = "gantrycd:resource-identity";

/// Creates [`MODULE`] and this many stacks, `s0`, `s1` and so on, that call it. The module and each
/// stack contain [`QUEUE_AND_LOCAL`].
fn workspace(stacks: usize) -> Example {
    let example = Example::empty();
    example.write(MODULE, QUEUE_AND_LOCAL);
    for stack in 0..stacks {
        let root = indoc! {r#"
            terraform {
              backend "local" {}
            }
            module "m" {
              source = "../m"
            }
        "#};
        example.write(
            &format!("s{stack}/main.tf"),
            format!("{QUEUE_AND_LOCAL}{root}"),
        );
    }
    example
}

/// Finishes the first analysis and opens the module, then pauses planning for later edits.
fn start_and_pause_planning(example: &Example) -> TestEditor {
    let mut editor = TestEditor::builder(example.root())
        .file_events(FileEvents::Manual)
        .start();
    editor.open(MODULE);
    editor.hold(Hold::Plans);
    editor
}

/// Returns the labels in a completion list.
fn labels(list: Value) -> Vec<Value> {
    Vec::from_iter(
        list["items"]
            .as_array()
            .unwrap()
            .iter()
            .map(|it| it["label"].clone()),
    )
}

/// Types the start of a tag key into the queue's empty tags, and returns the labels offered there.
fn complete_tag_key(editor: &mut TestEditor, file: &str) -> Vec<Value> {
    editor.edit_at(file, "tags = {$0}", r#""gantrycd:""#);
    labels(editor.complete_at(file, r#""gantrycd:$0""#))
}

/// Returns [`QUEUE_AND_LOCAL`] with a realm tag in the queue's `tags`. A realm that contains a
/// space is malformed.
fn with_realm(realm: &str) -> String {
    QUEUE_AND_LOCAL.replace("{}", &format!(r#"{{ "{REALM_KEY}" = "{realm}" }}"#))
}

#[test]
fn editing_a_module_shared_by_300_stacks_does_not_delay_completion_or_hover() {
    let example = workspace(300);
    let mut editor = start_and_pause_planning(&example);
    // Change the local `name` to `"new"`, which the hover on it must show.
    editor.replace(MODULE, "old", "new");
    let (hover, _) = editor.hover_at(MODULE, "n$0ame").unwrap();
    assert!(hover.contains("\"new\""));
    editor.open(STACK);
    for file in [MODULE, STACK] {
        assert_eq!(complete_tag_key(&mut editor, file), [REALM_KEY, ID_KEY]);
    }
}

#[test]
fn resource_hover_does_not_wait_for_all_callers_of_an_edited_module() {
    let example = workspace(30);
    let with_id = |id| QUEUE_AND_LOCAL.replace("{}", &format!(r#"{{ "{ID_KEY}" = "{id}" }}"#));
    example.write(MODULE, with_id("first"));
    let mut editor = start_and_pause_planning(&example);
    editor.replace(MODULE, "first", "second");
    // A value could differ in the stacks that haven't been planned.
    let at = editor.params_at(MODULE, "ta$0gs");
    let value = editor.send_request("textDocument/hover", at);
    for cursor in ["aws_sqs$0_queue", "resource-$0identity", "sec$0ond"] {
        let at = editor.params_at(MODULE, cursor);
        let hover = editor.send_request("textDocument/hover", at);
        // A quick analysis would give a better hover, so the server waits briefly.
        editor.advance(Duration::from_millis(99));
        assert!(!editor.is_answered(hover));
        editor.advance(Duration::from_millis(1));
        let early = editor.answer(hover).unwrap()["contents"]["value"].to_string();
        assert!(early.contains("`second`"), "{early}");
        // Only some of the stacks that share the identity are planned, so they aren't counted.
        assert!(early.contains("still being analyzed"), "{early}");
        assert!(!early.contains("Shared by"), "{early}");
    }
    assert!(!editor.is_answered(value));

    editor.release(Hold::Plans);
    assert!(editor.answer(value).unwrap().is_object());
    let (complete, _) = editor.hover_at(MODULE, "aws_sqs$0_queue").unwrap();
    assert!(complete.contains("Shared by 30 stacks"), "{complete}");
    assert!(!complete.contains("still being analyzed"), "{complete}");
}

#[test]
fn editor_features_respond_before_the_first_full_analysis_finishes() {
    let example = workspace(300);
    let state = r#"{"version": 4, "serial": 1, "lineage": "x", "resources": []}"#;
    example.write("s1/terraform.tfstate", state);
    let mut editor = TestEditor::builder(example.root())
        .file_events(FileEvents::Manual)
        .hold(Hold::Plans)
        .start();
    // Completion responds at once in a stack without state, in a module, and in a stack with state.
    for file in [STACK, MODULE, "s1/main.tf"] {
        editor.open(file);
        assert_eq!(complete_tag_key(&mut editor, file), [REALM_KEY, ID_KEY]);
    }

    // Introduce a malformed realm, and request a hover without waiting for the response.
    let file = "s2/main.tf";
    editor.open(file);
    editor.replace(file, QUEUE_AND_LOCAL, &with_realm("a b"));
    let hover = editor.send_request("textDocument/hover", editor.params_at(file, "n$0ame"));

    assert_eq!(editor.problems(file), ["2 error malformed-realm"]);
    // The diagnostics are for the edited document, whose version is 2.
    assert_eq!(editor.diagnostics(file).version, Some(2));
    // The full analysis gives a better hover, so the server waits a second for it.
    editor.advance(Duration::from_millis(999));
    assert!(!editor.is_answered(hover));
    editor.advance(Duration::from_millis(1));
    let text = &editor.answer(hover).unwrap()["contents"]["value"];
    assert!(text.as_str().unwrap().contains("\"old\""), "{text}");
}

#[test]
fn hover_reflects_changes_to_other_files_while_analysis_is_still_running() {
    let example = workspace(16);
    let other_file = "m/other.tf";
    let text = |value| {
        formatdoc! {r#"
            locals {{
              other = "{value}"
            }}
        "#}
    };
    example.write(other_file, text("first"));
    let mut editor = start_and_pause_planning(&example);
    editor.replace(MODULE, r#""old""#, "local.other");
    let hover_text = |editor: &mut TestEditor| editor.hover_at(MODULE, "local.ot$0her").unwrap().0;
    assert!(hover_text(&mut editor).contains("first"));
    example.write(other_file, text("second"));
    editor.report_files(&[other_file]);
    assert!(hover_text(&mut editor).contains("second"));
    editor.open_with(other_file, &text("unsaved"));
    assert!(hover_text(&mut editor).contains("unsaved"));
    editor.close(other_file);
    assert!(hover_text(&mut editor).contains("second"));
}

#[test]
fn realm_completion_does_not_offer_the_half_typed_value_itself() {
    let example = workspace(16);
    // A realm is only offered if a resource with an identity uses it, so the queue's tags become
    // `{ REALM_KEY = realm, ID_KEY = "id" }`.
    let with_id =
        |realm| with_realm(realm).replace("\" }", &format!("\", \"{ID_KEY}\" = \"id\" }}"));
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
    let mut editor = start_and_pause_planning(&example);
    // Extend the module's realm from `li` to `liv`. The last full analysis still has `li` as a
    // realm in use, but only `live`, from the stack `other`, may be offered.
    editor.edit_at(MODULE, "\"li$0\"", "v");
    assert_eq!(labels(editor.complete_at(MODULE, "\"liv$0\"")), ["live"]);
}

#[test]
fn edit_updates_diagnostics_and_their_positions_while_analysis_is_still_running() {
    let example = workspace(16);
    // Every stack that calls the module gives this queue the same identity, so it is a duplicate.
    let shared = formatdoc! {r#"
        resource "aws_sqs_queue" "shared" {{
          tags = {{ "{ID_KEY}" = "one" }}
        }}
    "#};
    example.write(MODULE, format!("{QUEUE_AND_LOCAL}{shared}"));
    let mut editor = start_and_pause_planning(&example);
    assert_eq!(editor.problems(MODULE), ["7 hint duplicate-identity"]);
    // Add a malformed realm, and a comment that moves the duplicate down a line.
    editor.replace(
        MODULE,
        QUEUE_AND_LOCAL,
        &format!("# é\n{}", with_realm("a b")),
    );
    assert_eq!(editor.diagnostics(MODULE).version, Some(2));
    assert_eq!(
        editor.problems(MODULE),
        ["3 error malformed-realm", "8 hint duplicate-identity"]
    );
}

#[test]
fn diagnostics_before_the_first_full_analysis_load_no_state() {
    let example = workspace(30);
    let state = r#"{"version": 4, "serial": 1, "lineage": "x", "resources": []}"#;
    // Half of the stacks have local state, and the other half cached state. `s1` and `s2` also have
    // a second Terraform workspace, which makes 32 state files in all.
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
    for file in [STACK, "s1/main.tf", "s2/main.tf"] {
        editor.open(file);
        editor.replace(file, QUEUE_AND_LOCAL, &with_realm("a b"));
        assert_eq!(editor.problems(file), ["2 error malformed-realm"]);
        assert_eq!(editor.count_work("loaded states"), 0);
    }
    editor.release(Hold::Plans);
    assert_eq!(editor.count_work("loaded states"), 32);
    assert_eq!(editor.problems(STACK), ["2 error malformed-realm"]);
}

#[test]
fn mistakes_in_tags_are_reported_before_the_first_analysis_unless_a_caller_matters() {
    let example = workspace(300);
    let route =
        format!("resource \"aws_route\" \"r\" {{ tags = {{ \"{REALM_KEY}\" = \"a\" }} }}\n");
    example.write(MODULE, with_realm("a b") + &route);
    example.write("s0/route.tf", &route);
    let mut editor = TestEditor::builder(example.root())
        .hold(Hold::Plans)
        .start();
    editor.open(MODULE);
    editor.open("s0/route.tf");
    assert_eq!(
        editor.problems("s0/route.tf"),
        ["1 warning untaggable-type"]
    );
    // A caller of the module could lock a provider version in which routes take tags.
    assert_eq!(editor.problems(MODULE), ["2 error malformed-realm"]);
    editor.release(Hold::Plans);
    assert_eq!(
        editor.problems("s0/route.tf"),
        ["1 warning untaggable-type"]
    );
    assert_eq!(editor.problems(MODULE).len(), 2);
}
