//! Tests for resource IDs that contain a secret. An SNS topic's ARN includes its `name`, so if the
//! state marks `name` as sensitive, the language server must hide the ARN too.

use std::process::Command;

use gantrycd_support::example::Example;
use gantrycd_support::test_editor::{TestEditor, WHOLE_FILE, range, server, uri};
use gantrycd_support::tools;
use indoc::indoc;
use serde_json::{Value, json};

const SECRET: &str = "hidden-heron";

/// Adds a stack whose cached state contains a topic called `name`, and lists `sensitive_attribute`
/// as sensitive.
fn add_stack(workspace: &Example, stack: &str, name: &str, sensitive_attribute: &str) {
    let text = indoc! {r#"
        resource "aws_sns_topic" "t" {
          name = var.name
        }
        variable "name" {}
    "#};
    workspace
        .stack(stack)
        .blocks(text)
        .s3_backend(stack)
        .write();
    let arn = format!("arn:aws:sns:eu-west-1:111122223333:{name}");
    let state = json!({ "version": 4, "serial": 1, "lineage": stack, "resources": [{
        "mode": "managed", "type": "aws_sns_topic", "name": "t",
        "provider": r#"provider["registry.terraform.io/hashicorp/aws"]"#,
        "instances": [{
            "attributes": { "arn": arn, "id": arn, "name": name },
            "identity": { "arn": arn },
            "sensitive_attributes": [[{ "type": "get_attr", "value": sensitive_attribute }]],
        }],
    }]});
    workspace.write("state", state.to_string());
    tools::run(gantrycd_ls(workspace).args(["import-state", stack, "state"]));
}

/// Returns a command that runs `gantrycd-ls` in the workspace.
fn gantrycd_ls(workspace: &Example) -> Command {
    let mut command = server();
    command.current_dir(workspace.root());
    command
}

/// Concatenates the labels, descriptions and tooltips of all descendants of a tree node.
fn read_tree(editor: &mut TestEditor, node: &Value) -> String {
    let mut text = String::new();
    for item in editor
        .request("gantrycd/tree", json!({ "node": node }))
        .as_array()
        .unwrap()
    {
        text.extend(["label", "description", "tooltip"].map(|key| item[key].to_string()));
        if item["hasChildren"] == true {
            text += &read_tree(editor, &item["id"]);
        }
    }
    text
}

#[test]
fn arn_that_contains_a_sensitive_value_is_hidden_in_every_response() {
    // Each case has the sensitive attribute, and whether the ARN is shown. `policy` is the control
    // case: it isn't part of the ARN, so nothing is hidden.
    for (sensitive_attribute, is_shown) in [("name", false), ("policy", true)] {
        let workspace = Example::empty();
        workspace.write("gantrycd.hcl", "");
        // Only `a` ever marks the name as sensitive, but that must also hide the ARN in `b`, which
        // has the same name, and in `c`, whose name is the secret followed by `-dlq`.
        add_stack(&workspace, "a", SECRET, sensitive_attribute);
        add_stack(&workspace, "b", SECRET, "policy");
        add_stack(&workspace, "c", &format!("{SECRET}-dlq"), "policy");
        let mut editor = TestEditor::builder(workspace.root())
            .settings(json!({ "inlayHints": { "enable": true } }))
            .start();
        editor.open("b/main.tf");
        let document = json!({ "uri": uri(&workspace.path("b/main.tf")) });
        let command = |name: &str, argument| {
            (
                "workspace/executeCommand",
                json!({ "command": name, "arguments": [argument] }),
            )
        };
        let requests = [
            (
                "textDocument/inlayHint",
                json!({ "textDocument": document, "range": range(WHOLE_FILE) }),
            ),
            ("workspace/symbol", json!({ "query": "aws_sns_topic" })),
            command("gantrycd.explain", json!({ "subject": "aws_sns_topic.t" })),
            command("gantrycd.showGraph", json!({ "format": "html" })),
        ];
        let mut responses = requests
            .map(|(method, params)| editor.request(method, params).to_string())
            .to_vec();
        responses.push(editor.hover_at("b/main.tf", "aw$0s_sns_topic").unwrap().0);
        responses.push(read_tree(&mut editor, &Value::Null));
        for response in responses {
            assert_eq!(
                response.contains(SECRET) || response.contains("-dlq"),
                is_shown,
                "{response}"
            );
        }
    }
}

#[test]
fn check_still_uses_its_cache_if_an_arn_contains_a_sensitive_value() {
    let workspace = Example::empty();
    workspace.write("gantrycd.hcl", "");
    add_stack(&workspace, "a", SECRET, "name");
    add_stack(&workspace, "b", "other", "policy");
    // Run `check` twice. The `plans` counter says how many stacks it had to analyze: both at first,
    // and none once they are cached.
    let plan_counts = [(); 2].map(|()| {
        let output = gantrycd_ls(&workspace)
            .args(["check", "--stats"])
            .output()
            .unwrap();
        let stats = String::from_utf8(output.stderr).unwrap();
        let count = stats
            .lines()
            .find_map(|line| line.trim().strip_prefix("plans"));
        count.expect(&stats).trim().to_owned()
    });
    assert_eq!(plan_counts, ["2", "0"]);
}
