//! Tests for completion of tag keys, realms and ignore comments in Terraform files.

use gantrycd_support::example::Example;
use gantrycd_support::test_editor::{TestEditor, range};
use indoc::{formatdoc, indoc};
use serde_json::{Value, json};

const FILE: &str = "live/orders/queues.tf";
const REALM: &str = "gantrycd:resource-identity-realm";

/// A client that supports these properties of completion items.
fn completion_capabilities(item: Value) -> Value {
    json!({ "textDocument": { "completion": { "completionItem": item } } })
}

/// Opens a text, and requests the completions at `|`.
fn complete(editor: &mut TestEditor, text: &str) -> Value {
    let before = text.split('|').next().unwrap();
    let line = before.matches('\n').count() as u32;
    let last = before.rsplit('\n').next().unwrap();
    let character = last.encode_utf16().count() as u32;
    editor.open_with(FILE, &text.replacen('|', "", 1));
    let complete = editor.complete(FILE, line, character);
    editor.close(FILE);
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

    // positions are UTF-16 units, also after wide characters
    let text = format!("{MERGED}locals {{\n  common = {{ \"é😀\" = 1, gan|tr");
    let found = complete(&mut editor, &text);
    assert_eq!(item_labels(&found), [REALM, "gantrycd:resource-identity"]);
    assert_eq!(found["isIncomplete"], false);
    let first = &found["items"][0];
    assert_eq!(first["insertTextFormat"], 2);
    assert_eq!(first["filterText"], REALM);
    let edit = &first["textEdit"];
    assert_eq!(edit["newText"], format!(r#""{REALM}" = "$1""#));
    assert_eq!(edit["insert"], range([4, 24, 4, 27]));
    assert_eq!(edit["replace"], range([4, 24, 4, 29]));
    // a key inside of quotes is completed without a snippet
    let text = formatdoc! {r#"
        {MERGED}locals {{
          common = {{ "|" }}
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
            gan|
          }}
        }}
    "};
    let found = complete(&mut editor, &text);
    let first = &found["items"][0];
    assert_eq!(first["insertTextFormat"], json!(null));
    let edit = json!({ "range": range([5, 4, 5, 7]), "newText": format!("\"{REALM}\" = ") });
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
    let found = complete(&mut editor, &realm("\"loc|"));
    assert_eq!(item_labels(&found), ["localstack-alice"]);
    let only = &found["items"][0];
    assert_eq!(only["detail"], "used by 1 stack");
    let edit = json!({ "range": range([5, 42, 5, 45]), "newText": "localstack-alice\"" });
    assert_eq!(only["textEdit"], edit);
    // unsaved changes in other stacks count
    let providers = example.read("emulators/bob/providers.tf");
    let mended = providers.replace("localstack/bob", "localstack-alice");
    editor.open_with("emulators/bob/providers.tf", &mended);
    let found = complete(&mut editor, &realm("\"|\""));
    assert_eq!(found["items"][0]["detail"], "used by 2 stacks");
}

#[test]
fn the_ignore_comment_is_completed_only_above_resources() {
    let example = Example::copy();
    let mut editor = TestEditor::start(example.root());
    let comment = "# gan|\nresource \"aws_sqs_queue\" \"q\" {}\n";
    let found = complete(&mut editor, comment);
    assert_eq!(
        item_labels(&found),
        [
            "gantrycd:resource-identity: ignore=true",
            "gantrycd-ls: allow"
        ]
    );
    assert_eq!(found["items"][0]["textEdit"]["range"], range([0, 2, 0, 5]));
    for text in [
        indoc! {r#"
            # gantrycd:|

            resource "aws_sqs_queue" "q" {}
        "#},
        indoc! {r#"
            resource "aws_sqs_queue" "q" {
              name = "|"
            }
        "#},
        indoc! {r#"
            resource "aws_sqs_queue" "q" {
              name-|
            }
        "#},
        indoc! {r#"
            resource "aws_kms_alias" "q" {
              tags = { gan| }
            }
        "#},
        indoc! {r#"
            resource "aws_sqs_queue" "q" {
              tags = {
                Na|
              }
            }
        "#},
        "locals {\n  common = { \"gan|\n}\n",
    ] {
        assert_eq!(complete(&mut editor, text), json!(null), "{text}");
    }
}
