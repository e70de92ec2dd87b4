//! Tests for completion of tag keys, realms and ignore comments in Terraform files. A *realm* is a
//! tag value that separates objects with the same ID, such as those in two emulators.
//!
//! Each test replaces the text of one file in a copy of `tests/example`. `$0` marks the cursor, and
//! two of them mark a range.

use gantrycd_support::example::Example;
use gantrycd_support::test_editor::{TestEditor, range};
use indoc::{formatdoc, indoc};
use serde_json::{Value, json};

const FILE: &str = "live/orders/queues.tf";
const REALM_KEY: &str = "gantrycd:resource-identity-realm";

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

fn item_labels(list: &Value) -> Vec<&str> {
    let items = list["items"].as_array().map_or(&[][..], |it| it);
    items
        .iter()
        .map(|it| it["label"].as_str().unwrap())
        .collect()
}

/// A queue that merges `local.common` into its tags, so that the keys of that local are tag keys.
const QUEUE_WITH_COMMON_TAGS: &str = indoc! {r#"
    resource "aws_sqs_queue" "q" {
      tags = merge(local.common, { Name = "q" })
    }
"#};

#[test]
fn tag_keys_are_completed_as_snippets_if_the_editor_supports_snippets() {
    let example = Example::copy();
    let item = json!({ "snippetSupport": true, "insertReplaceSupport": true });
    let mut editor = TestEditor::builder(example.root())
        .capabilities(completion_capabilities(item))
        .start();
    let triggers = &editor.server_capabilities["completionProvider"]["triggerCharacters"];
    assert_eq!(*triggers, json!(["\"", ":", "-", "."]));

    // The cursor is on line 4, counting from zero. Columns are in UTF-16 code units, so `gan` spans
    // 24 to 27 although `é😀` takes six bytes.
    let text = format!("{QUEUE_WITH_COMMON_TAGS}locals {{\n  common = {{ \"é😀\" = 1, gan$0tr");
    let found = complete(&mut editor, &text);
    assert_eq!(
        item_labels(&found),
        [REALM_KEY, "gantrycd:resource-identity"]
    );
    assert_eq!(found["isIncomplete"], false);
    let first = &found["items"][0];
    assert_eq!(first["insertTextFormat"], 2, "a snippet");
    assert_eq!(first["filterText"], REALM_KEY);
    let edit = &first["textEdit"];
    assert_eq!(edit["newText"], format!(r#""{REALM_KEY}" = "$1""#));
    // Inserting replaces `gan`, up to the cursor, while replacing covers all of `gantr`.
    assert_eq!(edit["insert"], range([4, 24, 4, 27]));
    assert_eq!(edit["replace"], range([4, 24, 4, 29]));
    // A key that is already in quotes is completed without a snippet.
    let text = formatdoc! {r#"
        {QUEUE_WITH_COMMON_TAGS}locals {{
          common = {{ "$0" }}
        }}
    "#};
    let found = complete(&mut editor, &text);
    assert_eq!(found["isIncomplete"], true);
    assert_eq!(found["items"][0]["insertTextFormat"], json!(null));
    assert_eq!(found["items"][0]["textEdit"]["newText"], REALM_KEY);
}

#[test]
fn tag_keys_are_completed_as_plain_text_if_the_editor_does_not_support_snippets() {
    let example = Example::copy();
    let mut editor = TestEditor::start(example.root());
    let text = formatdoc! {"
        {QUEUE_WITH_COMMON_TAGS}locals {{
          common = {{
            gan$0
          }}
        }}
    "};
    let found = complete(&mut editor, &text);
    let first = &found["items"][0];
    assert_eq!(first["insertTextFormat"], json!(null));
    let edit =
        json!({ "range": editor.range_at(FILE, "gan"), "newText": format!("\"{REALM_KEY}\" = ") });
    assert_eq!(first["textEdit"], edit);
}

#[test]
fn realms_are_completed_with_the_number_of_stacks_that_use_them() {
    let example = Example::copy();
    let mut editor = TestEditor::start(example.root());
    let with_realm = |value: &str| {
        formatdoc! {r#"
            {QUEUE_WITH_COMMON_TAGS}locals {{
              common = {{
                "{REALM_KEY}" = {value}
              }}
            }}
        "#}
    };
    // The stack `emulators/alice` uses this realm. The completion adds the missing closing quote.
    let found = complete(&mut editor, &with_realm("\"loc$0"));
    assert_eq!(item_labels(&found), ["localstack-alice"]);
    let only = &found["items"][0];
    assert_eq!(only["detail"], "used by 1 stack");
    let edit =
        json!({ "range": editor.range_at(FILE, "\"$0loc$0"), "newText": "localstack-alice\"" });
    assert_eq!(only["textEdit"], edit);
    // An unsaved edit changes the realm of `emulators/bob` from `localstack/bob` to the same one,
    // which is included in the count.
    let providers = example.read("emulators/bob/providers.tf");
    let corrected = providers.replace("localstack/bob", "localstack-alice");
    editor.open_with("emulators/bob/providers.tf", &corrected);
    let found = complete(&mut editor, &with_realm("\"$0\""));
    assert_eq!(found["items"][0]["detail"], "used by 2 stacks");
}

#[test]
fn ignore_comment_is_completed_only_directly_above_a_resource() {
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
        // A blank line separates the comment from the resource.
        indoc! {r#"
            # gantrycd:$0

            resource "aws_sqs_queue" "q" {}
        "#},
        // The cursor is in a value or an argument name that has nothing to do with tags.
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
        // This resource type doesn't support tags.
        indoc! {r#"
            resource "aws_kms_alias" "q" {
              tags = { gan$0 }
            }
        "#},
        // The key doesn't start like one of ours.
        indoc! {r#"
            resource "aws_sqs_queue" "q" {
              tags = {
                Na$0
              }
            }
        "#},
        // No resource uses this local as tags.
        "locals {\n  common = { \"gan$0\n}\n",
    ] {
        assert_eq!(complete(&mut editor, text), json!(null), "{text}");
    }
}
