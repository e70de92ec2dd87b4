//! Tests for completion of tag keys, realms and ignore comments in Terraform files.

use gantrycd_support::example::Example;
use gantrycd_support::test_editor::{TestEditor, range};
use indoc::{formatdoc, indoc};
use serde_json::{Value, json};

const FILE: &str = "live/orders/queues.tf";
const REALM: &str = "gantrycd:resource-identity-realm";

/// Builds the capabilities of a client with this `completionItem` support.
fn completion_capabilities(item: Value) -> Value {
    json!({ "textDocument": { "completion": { "completionItem": item } } })
}

/// Reopens [`FILE`] with this text, and requests completions at its `$0` marker.
fn complete(editor: &mut TestEditor, text: &str) -> Value {
    editor.close(FILE);
    editor.open_with(FILE, &text.replace("$0", ""));
    editor.complete_at(FILE, text)
}

fn item_labels(complete: &Value) -> Vec<&str> {
    let items = complete["items"].as_array().map_or(&[][..], |it| it);
    items
        .iter()
        .map(|it| it["label"].as_str().unwrap())
        .collect()
}

/// A queue that merges `local.common` into its tags.
const MERGED: &str = indoc! {r#"
    resource "aws_sqs_queue" "q" {
      tags = merge(local.common, { Name = "q" })
    }
"#};

#[test]
fn tag_keys_are_snippets_if_the_editor_supports_them() {
    let example = Example::copy();
    let item = json!({ "snippetSupport": true, "insertReplaceSupport": true });
    let mut editor = TestEditor::builder(example.root())
        .capabilities(completion_capabilities(item))
        .start();
    let triggers = &editor.server_capabilities["completionProvider"]["triggerCharacters"];
    assert_eq!(*triggers, json!(["\"", ":", "-", "."]));

    // Positions are in UTF-16 code units, so `gan` spans columns 24 to 27 although `é😀` takes six
    // bytes.
    let text = format!("{MERGED}locals {{\n  common = {{ \"é😀\" = 1, gan$0tr");
    let found = complete(&mut editor, &text);
    assert_eq!(item_labels(&found), [REALM, "gantrycd:resource-identity"]);
    assert_eq!(found["isIncomplete"], false);
    let first = &found["items"][0];
    assert_eq!(first["insertTextFormat"], 2, "a snippet");
    assert_eq!(first["filterText"], REALM);
    let edit = &first["textEdit"];
    assert_eq!(edit["newText"], format!(r#""{REALM}" = "$1""#));
    assert_eq!(edit["insert"], range([4, 24, 4, 27]));
    assert_eq!(edit["replace"], range([4, 24, 4, 29]));
    // A key that is already in quotes is completed without a snippet.
    let text = formatdoc! {r#"
        {MERGED}locals {{
          common = {{ "$0" }}
        }}
    "#};
    let found = complete(&mut editor, &text);
    assert_eq!(found["isIncomplete"], true);
    assert_eq!(found["items"][0]["insertTextFormat"], json!(null));
    assert_eq!(found["items"][0]["textEdit"]["newText"], REALM);
}

#[test]
fn tag_keys_are_plain_text_in_other_editors() {
    let example = Example::copy();
    let mut editor = TestEditor::start(example.root());
    let text = formatdoc! {"
        {MERGED}locals {{
          common = {{
            gan$0
          }}
        }}
    "};
    let found = complete(&mut editor, &text);
    let first = &found["items"][0];
    assert_eq!(first["insertTextFormat"], json!(null));
    let edit =
        json!({ "range": editor.range_at(FILE, "gan"), "newText": format!("\"{REALM}\" = ") });
    assert_eq!(first["textEdit"], edit);
}

#[test]
fn realms_are_completed_with_the_number_of_stacks_that_use_them() {
    let example = Example::copy();
    let mut editor = TestEditor::start(example.root());
    let realm = |value: &str| {
        formatdoc! {r#"
            {MERGED}locals {{
              common = {{
                "{REALM}" = {value}
              }}
            }}
        "#}
    };
    let found = complete(&mut editor, &realm("\"loc$0"));
    assert_eq!(item_labels(&found), ["localstack-alice"]);
    let only = &found["items"][0];
    assert_eq!(only["detail"], "used by 1 stack");
    let edit =
        json!({ "range": editor.range_at(FILE, "\"$0loc$0"), "newText": "localstack-alice\"" });
    assert_eq!(only["textEdit"], edit);
    // Unsaved changes in other stacks are included in the count.
    let providers = example.read("emulators/bob/providers.tf");
    let corrected = providers.replace("localstack/bob", "localstack-alice");
    editor.open_with("emulators/bob/providers.tf", &corrected);
    let found = complete(&mut editor, &realm("\"$0\""));
    assert_eq!(found["items"][0]["detail"], "used by 2 stacks");
}

#[test]
fn the_ignore_comment_is_completed_only_above_resources() {
    let example = Example::copy();
    let mut editor = TestEditor::start(example.root());
    let comment = "# gan$0\nresource \"aws_sqs_queue\" \"q\" {}\n";
    let found = complete(&mut editor, comment);
    assert_eq!(
        item_labels(&found),
        [
            "gantrycd:resource-identity: ignore=true",
            "gantrycd-ls: allow"
        ]
    );
    assert_eq!(
        found["items"][0]["textEdit"]["range"],
        editor.range_at(FILE, "gan")
    );
    // Nothing is offered in these places.
    for text in [
        indoc! {r#"
            # gantrycd:$0

            resource "aws_sqs_queue" "q" {}
        "#},
        indoc! {r#"
            resource "aws_sqs_queue" "q" {
              name = "$0"
            }
        "#},
        indoc! {r#"
            resource "aws_sqs_queue" "q" {
              name-$0
            }
        "#},
        indoc! {r#"
            resource "aws_kms_alias" "q" {
              tags = { gan$0 }
            }
        "#},
        indoc! {r#"
            resource "aws_sqs_queue" "q" {
              tags = {
                Na$0
              }
            }
        "#},
        "locals {\n  common = { \"gan$0\n}\n",
    ] {
        assert_eq!(complete(&mut editor, text), json!(null), "{text}");
    }
}
