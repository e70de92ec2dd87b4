//! Tests for three of our LSP extensions, mostly on a copy of `tests/example`: the
//! `gantrycd/status` notification with the workspace's totals, the `gantrycd/tree` request that
//! fills the editor's sidebar, and the `gantrycd.explain` command that describes a resource.
//!
//! The example has eight stacks and two duplicates (objects that more than one stack manages). One
//! is a bucket in both `live/legacy` and `live/account`. In a quoted snippet, `$0` marks the
//! cursor.

use gantrycd_support::example::Example;
use gantrycd_support::test_editor::{TestEditor, error_code, uri};
use indoc::{formatdoc, indoc};
use serde_json::{Value, json};

const LEGACY: &str = "live/legacy/main.tf";

/// The block in [`LEGACY`] for a bucket that stack `live/account` also manages.
const BUCKET: &str = indoc! {r#"
    resource "aws_s3_bucket" "customer_uploads" {
      bucket = "example-shop-uploads-eu-west-1"

      tags = {
        Name = "customer-uploads"
      }
    }
"#};
/// Excludes the resource below it from the comparison, which resolves its duplicate.
const IGNORE_COMMENT: &str = "# gantrycd:resource-identity: ignore=true\n";

const FILES_WITH_DIAGNOSTICS: usize = 6;

/// The capabilities of a client that asks for `gantrycd/status` notifications.
fn status_capabilities() -> Value {
    json!({ "experimental": { "gantrycd": { "status": true } } })
}

/// Starts an editor on a copy of the example.
fn start(capabilities: Value) -> (Example, TestEditor) {
    let example = Example::copy();
    let mut editor = TestEditor::builder(example.root())
        .capabilities(capabilities)
        .start();
    assert_eq!(editor.all_diagnostics().len(), FILES_WITH_DIAGNOSTICS);
    (example, editor)
}

/// Returns the children of the tree node with this ID, or the top-level nodes for `None`.
fn request_tree(editor: &mut TestEditor, node: Option<&Value>) -> Vec<Value> {
    let params = node.map_or_else(|| json!({}), |it| json!({ "node": it }));
    let items = editor.request("gantrycd/tree", params);
    items.as_array().unwrap().clone()
}

/// Returns the child of `node` that has this label.
fn find_node(editor: &mut TestEditor, node: Option<&Value>, label: &str) -> Value {
    let items = request_tree(editor, node);
    let found = items.iter().find(|it| it["label"] == label);
    found
        .unwrap_or_else(|| panic!("no {label} in {items:#?}"))
        .clone()
}

// ------------------------------------------------------------------------------------------------
// The status

#[test]
fn status_notification_reports_the_number_of_stacks_and_findings() {
    let (example, mut editor) = start(status_capabilities());
    let mut status = editor.status();
    let state_times = ["live/web", "live/account", "emulators/bob"].map(|it| {
        let state = example.path(&format!("{it}/terraform.tfstate"));
        let written = std::fs::metadata(state).unwrap().modified().unwrap();
        let since = written.duration_since(std::time::UNIX_EPOCH).unwrap();
        since.as_secs()
    });
    // `oldestState` is the Unix time of the oldest state file. `take` leaves null in this and the
    // other fields that the final comparison should skip.
    let oldest = status["oldestState"].take().as_u64().unwrap();
    // All state files were copied at nearly the same time, so any of them may be the oldest.
    assert!(
        state_times.iter().any(|it| it.abs_diff(oldest) <= 5),
        "{oldest}"
    );
    // `tree` is an opaque value that changes whenever the sidebar needs to be reloaded.
    status["tree"].take();
    // `gaps` lists the reasons why only 45 of the 50 resources were checked for duplicates.
    let gaps = status["coverage"]["gaps"].take();
    assert_eq!(
        gaps[0],
        "Invalid gantrycd tag (stack `emulators/bob`), so 3 resources weren't compared"
    );
    assert_eq!(
        status,
        json!({
            "stacks": 8, "duplicates": 2, "oldestState": null, "unreadable": 0, "loading": false,
            "errors": 5, "warnings": 0, "tree": null,
            "coverage": { "compared": 45, "total": 50, "stacksWithoutState": 0, "gaps": null },
            // No organization index is configured.
            "index": { "state": "off", "since": null, "answered_at": null },
        })
    );
    editor.finish();
}

#[test]
fn status_notification_is_only_sent_to_clients_that_ask_for_it() {
    let (_example, mut editor) = start(json!({ "experimental": { "gantrycd": {} } }));
    assert_eq!(editor.status(), Value::Null);
    editor.finish();
}

#[test]
fn edits_and_changed_files_update_the_counts_in_the_status_notification() {
    let (example, mut editor) = start(status_capabilities());
    let before = editor.status();
    assert_eq!(before["errors"], 5);
    editor.open(LEGACY);
    editor.edit_at(LEGACY, "$0resource ", IGNORE_COMMENT);
    let after = editor.status();
    // The resolved duplicate had an error in each of its two stacks.
    assert_eq!(after["errors"], 3);
    assert_eq!(after["duplicates"], 1);
    // A new `tree` value tells the client to reload the sidebar.
    assert_ne!(after["tree"], before["tree"]);

    // Truncate a state file, so that it can no longer be parsed.
    example.write("live/web/terraform.tfstate", r#"{ "version": 4,"#);
    let after = editor.status();
    assert_eq!(after["unreadable"], 1);
    assert_eq!(
        after["stacks"], 8,
        "`live/web` should keep its last readable state"
    );
    assert_eq!(after["warnings"], 1);
}

#[test]
fn breaking_change_is_shown_in_the_status_notification_and_at_the_top_of_the_sidebar() {
    let (_example, mut editor) = start(status_capabilities());
    assert_eq!(editor.status()["errors"], 5);
    editor.open(LEGACY);
    // Deleting the block would destroy a bucket that `live/account` still manages. The protocol
    // calls such a breaking change a "harm".
    editor.replace(LEGACY, BUCKET, "");
    assert_eq!(editor.status()["harm"], "1 deletion");
    let first = &request_tree(&mut editor, None)[0];
    assert_eq!(
        [&first["kind"], &first["description"]],
        ["harms", "1 deletion"]
    );
    let harm = &request_tree(&mut editor, Some(&first["id"]))[0];
    assert_eq!(harm["label"], "live/legacy: bucket customer_uploads");
    assert_eq!(
        harm["description"],
        "The next apply destroys a bucket managed by stack `live/account` \
         (`aws_s3_bucket.customer_uploads` was deleted)"
    );

    // This block keeps the bucket, so the change no longer breaks anything.
    let removed_block = indoc! {"
        removed {
          from = aws_s3_bucket.customer_uploads
          lifecycle {
            destroy = false
          }
        }
    "};
    editor.edit_at(LEGACY, "$0\nresource ", removed_block);
    assert_eq!(editor.status().get("harm"), None);
    assert_eq!(request_tree(&mut editor, None)[0]["kind"], "duplicates");
}

#[test]
fn changing_an_unrelated_file_sends_no_status_notification() {
    let (example, mut editor) = start(status_capabilities());
    assert_eq!(editor.status()["errors"], 5);
    editor.take_all();
    example.write("README.md", "# Stacks\n");
    assert_eq!(editor.take_all(), [Value::Null; 0]);
    editor.finish();
}

// ------------------------------------------------------------------------------------------------
// The tree

#[test]
fn sidebar_tree_request_returns_the_children_of_a_node() {
    let (example, mut editor) = start(json!({}));
    let top = request_tree(&mut editor, None);
    let labels: Vec<_> = top.iter().map(|it| it["label"].as_str().unwrap()).collect();
    // "Compared" lists what could not be checked.
    assert_eq!(labels, ["Duplicates", "Stacks", "Compared"]);
    assert_eq!(top[0]["isOpen"], true);

    let bucket = find_node(&mut editor, Some(&top[0]["id"]), "aws_s3_bucket");
    // A duplicate's children are the resources that manage the object.
    let resources = request_tree(&mut editor, Some(&bucket["id"]));
    let legacy = &resources[1];
    let header = editor.range_at(LEGACY, r#"resource "aws_s3_bucket" "customer_uploads""#);
    assert_eq!(
        *legacy,
        json!({
            "id": null,
            "label": "aws_s3_bucket.customer_uploads",
            "description": "live/legacy",
            "tooltip": "`aws_s3_bucket.customer_uploads` in stack `live/legacy`\n\
                        arn:aws:s3:::example-shop-uploads-eu-west-1",
            "kind": "duplicate-resource",
            "location": { "uri": uri(&example.path(LEGACY)), "range": header },
            "hasChildren": false,
            "isOpen": false,
        })
    );
    editor.finish();
}

#[test]
fn sidebar_tree_nodes_keep_their_ids_after_an_edit() {
    let (_example, mut editor) = start(json!({}));
    let top = request_tree(&mut editor, None);
    // `top[1]` is the "Stacks" node. Follow it to the duplicates of `live/legacy`.
    let stack = find_node(&mut editor, Some(&top[1]["id"]), "live/legacy");
    let duplicates = find_node(&mut editor, Some(&stack["id"]), "Duplicates");
    assert_eq!(request_tree(&mut editor, Some(&duplicates["id"])).len(), 1);

    editor.open(LEGACY);
    // Once the duplicate is resolved, its parent's ID is still accepted but has no children.
    editor.edit_at(LEGACY, "$0resource ", IGNORE_COMMENT);
    assert_eq!(
        request_tree(&mut editor, Some(&duplicates["id"])),
        [json!(null); 0]
    );
    assert_eq!(
        find_node(&mut editor, Some(&top[1]["id"]), "live/legacy"),
        stack
    );
    for file in [LEGACY, "live/account/storage.tf"] {
        assert_eq!(editor.problems(file), [""; 0]);
    }
    editor.finish();
}

#[test]
fn several_workspace_folders_share_one_sidebar_tree() {
    let example = Example::copy();
    let mut editor = TestEditor::builder(example.root())
        .folders(&["emulators", "live"])
        .start();
    assert_eq!(editor.all_diagnostics().len(), FILES_WITH_DIAGNOSTICS);
    let top = request_tree(&mut editor, None);
    let kinds = Vec::from_iter(top.iter().map(|it| &it["kind"]));
    // These are the nodes labeled "Duplicates", "Stacks" and "Compared".
    assert_eq!(kinds, ["duplicates", "stacks", "gaps"]);
    for stack in ["live/web", "emulators/bob"] {
        assert_eq!(
            find_node(&mut editor, Some(&top[1]["id"]), stack)["kind"],
            "stack"
        );
    }
    editor.finish();
}

#[test]
fn sidebar_tree_request_with_a_malformed_node_id_is_refused() {
    let (_example, mut editor) = start(json!({}));
    for node in ["", "live/web", "{}", r#"{"root":"/","node":{"stack":1}}"#] {
        let response = editor.try_request("gantrycd/tree", json!({ "node": node }));
        assert_eq!(
            response.unwrap_err()["code"],
            error_code::INVALID_PARAMS,
            "{node}"
        );
    }
    // A node ID is a JSON string. One that is well-formed but unknown just has no children.
    let elsewhere = json!(r#"{"root":"/nowhere","node":"duplicates"}"#);
    assert_eq!(
        request_tree(&mut editor, Some(&elsewhere)),
        [json!(null); 0]
    );
    editor.finish();
}

// ------------------------------------------------------------------------------------------------
// Explanations

#[test]
fn explain_command_accepts_a_cursor_position_or_a_resource_address() {
    let (example, mut editor) = start(json!({}));
    let by_position = json!([{
        "uri": uri(&example.path(LEGACY)),
        "position": editor.params_at(LEGACY, "b$0ucket = ")["position"],
    }]);
    let by_address = json!([{ "subject": "live/legacy/aws_s3_bucket.customer_uploads" }]);
    for arguments in [by_position, by_address] {
        let response = editor.execute("gantrycd.explain", arguments).unwrap();
        assert_eq!(response["title"], "aws_s3_bucket.customer_uploads");
        assert_eq!(response["root"], uri(example.root()));
        let text = response["text"].as_str().unwrap();
        assert!(
            text.starts_with("`aws_s3_bucket.customer_uploads` in stack `live/legacy`\n──"),
            "{text}"
        );
        assert!(text.contains("live/legacy/main.tf:4:1"), "{text}");
        assert!(text.contains("duplicate-identity"), "no finding in {text}");
        assert!(!text.contains('\u{1b}'), "the text contains ANSI colors");
    }
    editor.finish();
}

#[test]
fn explain_command_says_why_it_found_no_resource() {
    let (example, mut editor) = start(json!({}));
    let at = |file: &str, line: u32| {
        let position = json!({ "line": line, "character": 0 });
        json!([{ "uri": uri(&example.path(file)), "position": position }])
    };
    let cases = [
        // This is the blank line above the first block.
        (at(LEGACY, 2), "there is no block at live/legacy/main.tf:3"),
        (
            at("README.md", 0),
            "this file does not belong to an open workspace",
        ),
        (
            json!([{ "subject": "aws_sqs_queue.missing" }]),
            "`aws_sqs_queue.missing` was not found; did you mean `aws_sqs_queue.orders`?",
        ),
    ];
    for (arguments, why) in cases {
        let response = editor.execute("gantrycd.explain", arguments).unwrap();
        assert_eq!(response, json!({ "why": why }));
    }
    editor.finish();
}

#[test]
fn unknown_commands_and_invalid_arguments_are_refused() {
    let (_example, mut editor) = start(json!({}));
    let commands = editor.server_capabilities["executeCommandProvider"]["commands"].as_array();
    assert!(commands.unwrap().contains(&json!("gantrycd.explain")));
    for (command, arguments) in [
        ("gantrycd.nothing", json!([])),
        ("gantrycd.explain", json!([])),
        ("gantrycd.explain", json!([{ "uri": "file:///x" }])),
    ] {
        let refusal = editor.execute(command, arguments.clone()).unwrap_err();
        assert_eq!(
            refusal["code"],
            error_code::INVALID_PARAMS,
            "{command} {arguments}"
        );
    }
    editor.finish();
}

#[test]
fn sidebar_offers_to_fetch_missing_state_only_if_the_backend_block_is_complete() {
    // Each case has the arguments of the backend block, and the expected `refresh` field of the
    // tree node: the argument of the command that fetches state, or null if none is offered.
    let complete = "bucket = \"states\"\nkey = \"a\"";
    for (arguments, mut refresh) in [(complete, json!({ "stacks": "all" })), ("", Value::Null)] {
        let example = Example::empty();
        example.write(
            "a/main.tf",
            formatdoc! {r#"
                terraform {{
                  backend "s3" {{
                    {arguments}
                  }}
                }}
            "#},
        );
        let mut editor = TestEditor::builder(example.root())
            .capabilities(status_capabilities())
            .start();
        assert_eq!(editor.status()["stacks"], 1);
        // The argument also names the workspace, whose path is only known now.
        if refresh.is_object() {
            refresh["uri"] = uri(example.root()).into();
        }
        // The "Compared" node lists what wasn't checked. Its first child is the missing state.
        let gaps = find_node(&mut editor, None, "Compared");
        assert_eq!(
            request_tree(&mut editor, Some(&gaps["id"]))[0]["refresh"],
            refresh
        );
    }
}
