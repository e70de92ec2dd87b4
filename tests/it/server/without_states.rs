//! Tests for hovers and newly typed duplicates in a fresh clone, where there is no state and the
//! account is usually unknown.
//!
//! Without the account, equal names in two stacks are only a *possible* duplicate, which is
//! reported as an `unknown-scope` note.

use gantrycd_support::example::Example;
use gantrycd_support::git;
use gantrycd_support::test_editor::{FILE_START, TestEditor};
use indoc::{formatdoc, indoc};
use serde_json::json;

/// A snippet that puts the cursor (`$0`) in the header of a file's first resource.
const IN_HEADER: &str = "res$0ource";

const QUEUE: &str = indoc! {r#"
    resource "aws_sqs_queue" "q" {
      name = "orders"
    }
"#};

/// Creates a repository with four stacks and no state. Each has a `setup.tf` with its backend, its
/// provider and a topic of its own. The three under `live` share a backend bucket. Every `main.tf`
/// is empty, except that `live/a` declares [`QUEUE`].
fn fresh_clone() -> Example {
    let clone = Example::empty();
    for (stack, bucket) in [
        ("live/a", "one"),
        ("live/b", "one"),
        ("live/c", "one"),
        ("other", "two"),
    ] {
        let setup = formatdoc! {r#"
            terraform {{
              backend "s3" {{
                bucket = {bucket:?}
                key = {stack:?}
              }}
            }}
            provider "aws" {{
              region = "eu-west-1"
            }}
            resource "aws_sns_topic" "t" {{
              name = {:?}
            }}
        "#, stack.replace('/', "-")};
        clone.write(&format!("{stack}/setup.tf"), setup);
        clone.write(&format!("{stack}/main.tf"), "");
    }
    clone.write("live/a/main.tf", QUEUE);
    git::run(clone.root(), "init --initial-branch=main");
    git::commit_all(clone.root());
    clone
}

#[test]
fn hover_explains_why_a_resources_cloud_id_cannot_be_fully_predicted() {
    let clone = fresh_clone();
    let mut editor = TestEditor::start(clone.root());
    let variables = indoc! {r#"
        variable "open" {}
        variable "env" {
          default = "dev"
        }
        variable "secret" {
          default = "hidden"
          sensitive = true
        }
    "#};
    const FETCH_STATE: Option<&str> = Some(r#"Quick fix: "Fetch state""#);
    // Each case has a resource's type and arguments, the hover's exact first line, and part of its
    // second line.
    for (resource_type, argument, heading, rest) in [
        (
            "aws_sqs_queue",
            r#"name = "jobs""#,
            "Incomplete ID `arn:aws:sqs:eu-west-1:<account>:jobs`",
            FETCH_STATE,
        ),
        (
            "aws_iam_role",
            r#"name = "${var.env}-ci""#,
            "Incomplete ID `arn:aws:iam::<account>:role/dev-ci`, assuming variable defaults",
            FETCH_STATE,
        ),
        (
            "aws_iam_role",
            r#"name = lower(join("-", [var.open, "CI"]))"#,
            "Incomplete ID `arn:aws:iam::<account>:role/<var.open>-ci`",
            Some("`var_files`"),
        ),
        // A sensitive value is named instead of shown.
        (
            "aws_iam_role",
            r#"name = "${var.secret}-ci""#,
            "Incomplete ID `arn:aws:iam::<account>:role/<var.secret>-ci`",
            FETCH_STATE,
        ),
        (
            "aws_vpc",
            "",
            "Incomplete ID `arn:aws:ec2:eu-west-1:<account>:vpc/<generated>`",
            FETCH_STATE,
        ),
        (
            "google_compute_network",
            r#"name = "net""#,
            "Incomplete ID `projects/<project>/global/networks/net`",
            FETCH_STATE,
        ),
        (
            "azurerm_resource_group",
            "name = var.open",
            "Incomplete ID `/subscriptions/<subscription>/resourceGroups/<var.open>`",
            Some("`var_files`"),
        ),
        // A bucket's ARN has no account or region, so nothing is missing.
        (
            "aws_s3_bucket",
            r#"bucket = "files""#,
            "Predicted identity: `arn:aws:s3:::files`",
            None,
        ),
        (
            "aws_s3_bucket_policy",
            r#"bucket = "files""#,
            "No identity. Key: bucket `files`",
            None,
        ),
        (
            "aws_route",
            "route_table_id = aws_route_table.t.id",
            "No identity. Key: route table `<aws_route_table.t.id>`",
            None,
        ),
        (
            "kubernetes_namespace",
            r#"metadata { name = "web" }"#,
            "No identity. Key: name `web`",
            Some("`scopes = "),
        ),
        (
            "fastly_service_vcl",
            r#"name = "cdn""#,
            "No identity: gantrycd has no identity rules for this provider",
            None,
        ),
    ] {
        editor.open_with(
            "live/b/main.tf",
            &formatdoc! {r#"
                resource {resource_type:?} "r" {{
                  {argument}
                }}
                {variables}"#},
        );
        let (text, _) = editor.hover_at("live/b/main.tf", IN_HEADER).unwrap();
        let lines = Vec::from_iter(text.split("  \n"));
        assert_eq!(lines[0], heading);
        assert_eq!(lines.len(), 1 + usize::from(rest.is_some()), "{text}");
        assert!(rest.is_none_or(|it| lines[1].contains(it)), "{text}");
        assert_eq!(text.contains("Fetch state"), rest == FETCH_STATE, "{text}");
    }
    // Without a provider block the region is unknown too, and with an incomplete backend the state
    // can't be fetched, so the remedy changes.
    editor.open_with(
        "live/a/setup.tf",
        indoc! {r#"
            terraform {
              backend "s3" {}
            }
        "#},
    );
    let (text, _) = editor.hover_at("live/a/main.tf", IN_HEADER).unwrap();
    assert!(
        text.contains("sqs:<region>:<account>:orders") && text.contains("`gantrycd-ls init`"),
        "{text}"
    );
}

#[test]
fn resource_copied_to_another_stack_is_only_a_possible_duplicate_until_the_account_is_declared() {
    let clone = fresh_clone();
    let edits = json!({ "documentChanges": true, "resourceOperations": ["create"] });
    let capabilities = json!({ "workspace": { "workspaceEdit": edits } });
    let mut editor = TestEditor::builder(clone.root())
        .capabilities(capabilities)
        .start();
    editor.open_with("live/b/main.tf", QUEUE);
    let shown = editor.all_problems();
    assert!(
        shown.len() == 1 && shown[0].starts_with("live/b/main.tf:1 information unknown-scope"),
        "{shown:#?}"
    );

    let actions = editor.code_actions("live/b/main.tf", FILE_START, None);
    assert_eq!(
        actions[0]["title"],
        "Declare that stack `live/b` uses the same account as stack `live/a`"
    );
    // The stacks that share a backend bucket can also be declared together.
    assert_eq!(
        actions[3]["title"],
        "Declare that 3 stacks (`live/*`) use the same `aws` account"
    );
    // Apply that fix. Its first change creates `gantrycd.hcl`, and its second fills it.
    let settings = &actions[3]["edit"]["documentChanges"][1]["edits"][0]["newText"];
    editor.open_with("gantrycd.hcl", settings.as_str().unwrap());
    let shown = editor.all_problems().concat();
    assert!(
        shown.contains("duplicate-identity") && !shown.contains("unknown-scope"),
        "{shown}"
    );
}

#[test]
fn editing_an_unrelated_argument_leaves_the_notes_about_a_possible_duplicate_unchanged() {
    let clone = fresh_clone();
    clone.write("live/b/main.tf", QUEUE);
    git::commit_all(clone.root());
    let mut editor = TestEditor::start(clone.root());
    // Both copies of the queue are committed. Add `delay_seconds` to one of them.
    let before = editor.all_problems();
    editor.open_with(
        "live/b/main.tf",
        &QUEUE.replace('}', "  delay_seconds = 1\n}"),
    );
    assert_eq!(before.len(), 2, "each copy of the queue should have a note");
    assert_eq!(editor.all_problems(), before);
}

#[test]
fn resource_copied_into_a_module_is_compared_with_the_original_but_not_between_the_callers() {
    let clone = fresh_clone();
    clone.write("shared/main.tf", "");
    for name in ["dev", "prod"] {
        let text = formatdoc! {r#"
            terraform {{
              backend "gcs" {{ bucket = {name:?} }}
            }}
            provider "aws" {{
              region = "eu-west-1"
              profile = {name:?}
            }}
            module "m" {{ source = "../shared" }}
        "#};
        clone.write(&format!("{name}/main.tf"), text);
    }
    git::commit_all(clone.root());
    // The queue is typed into a module that `dev` and `prod` both call. Each case has the typed
    // block and the expected note.
    for (text, expected) in [
        (
            QUEUE.to_owned(),
            Some("This queue has the same name as one in stack `live/a`"),
        ),
        // Adding an unknown `region` doesn't rule out the duplicate.
        (
            QUEUE.replace('}', "  region = var.unknown\n}"),
            Some("This queue has the same name as one in stack `live/a`"),
        ),
        // Only `dev` and `prod` have a queue named `jobs`, and they aren't reported as duplicates
        // of each other.
        (QUEUE.replace("orders", "jobs"), None),
    ] {
        let mut editor = TestEditor::start(clone.root());
        editor.open_with("shared/main.tf", &text);
        let shown = editor.all_problems();
        let expected =
            expected.map(|it| format!("shared/main.tf:1 information unknown-scope: {it}"));
        assert_eq!(
            Vec::from_iter(shown.iter().filter_map(|it| it.lines().next())),
            expected.as_slice()
        );
    }
}

#[test]
fn launch_template_copied_to_another_stack_is_reported_as_a_conflict_in_the_copy() {
    let clone = fresh_clone();
    // This is an `aws_launch_template` named `orders`.
    let template = QUEUE.replace("sqs_queue", "launch_template");
    clone.write("live/a/main.tf", &template);
    // With a known account, the conflict is an error. `same-slot` means that two resources need a
    // name that only one of them can have.
    clone.write("gantrycd.hcl", "scopes = { aws = \"111122223333\" }\n");
    git::commit_all(clone.root());
    let mut editor = TestEditor::start(clone.root());
    editor.open_with("live/b/main.tf", &template);
    let shown = editor.all_problems().concat();
    let expected = "live/b/main.tf:1 error same-slot: This launch template is also declared in \
                    stack `live/a`\n";
    assert!(shown.contains(expected), "{shown}");
}

#[test]
fn hover_hides_secrets_and_policy_documents() {
    let clone = fresh_clone();
    let queue = |name: &str| QUEUE.replace("orders", name);
    // `plumtree` is the secret. It reaches one queue through a sensitive variable, another through
    // a variable whose name suggests a token, and a bucket through its policy document.
    clone.write(
        "m/main.tf",
        queue("jobs-${var.customer}") + "variable \"customer\" { sensitive = true }\n",
    );
    clone.write(
        "live/b/main.tf",
        indoc! {r#"
            variable "customer" {}
            variable "cdn_token" {}
            module "m" {
              source = "../../m"
              customer = var.customer
            }
        "#},
    );
    clone.write(
        "live/b/terraform.tfvars",
        "customer = \"plumtree\"\ncdn_token = \"plumtree2\"\n",
    );
    clone.write("live/b/queue.tf", queue("jobs-${var.cdn_token}"));
    clone.write(
        "live/b/policy.tf",
        indoc! {r#"
            resource "aws_s3_bucket_policy" "p" {
              bucket = "shop"
              policy = jsonencode({ Referer = var.customer })
            }
        "#},
    );
    let mut editor = TestEditor::start(clone.root());
    // No hover may contain the secret. The two queues name the variable instead.
    for (file, shows_masked_name) in [
        ("m/main.tf", true),
        ("live/b/queue.tf", true),
        ("live/b/policy.tf", false),
    ] {
        let (text, _) = editor.hover_at(file, IN_HEADER).unwrap();
        assert!(
            !text.contains("plumtree") && text.contains(":jobs-<var.") == shows_masked_name,
            "{text}"
        );
    }
}

#[test]
fn hover_shows_holes_by_name_but_not_the_text_of_a_partly_known_secret() {
    let clone = fresh_clone();
    clone.write("gantrycd.hcl", "scopes = { aws = \"prod\" }\n");
    let mut editor = TestEditor::start(clone.root());
    let definitions = indoc! {r#"
        variable "env" {}
        variable "customer" { sensitive = true }
        locals {
          database = { password = "plumtree${var.customer}" }
          short    = substr("jobs-${var.env}", 0, 8)
        }
    "#};
    for (name, expected) in [
        (r#""jobs""#, ":‹prod›:jobs`"),
        (r#"substr("jobs-${var.env}", 0, 8)"#, ":<name>`"),
        ("local.short", ":<local.short>`"),
        (
            r#"format("jobs-%s", var.customer)"#,
            ":jobs-<var.customer>`",
        ),
        (r#"sensitive("plumtree${var.customer}")"#, ":<name>`"),
        (r#"join("-", values(local.database))"#, ":<name>`"),
    ] {
        let queue = format!("resource \"aws_sqs_queue\" \"q\" {{\n  name = {name}\n}}\n");
        editor.open_with("live/b/main.tf", &(queue + definitions));
        let (text, _) = editor.hover_at("live/b/main.tf", IN_HEADER).unwrap();
        assert!(
            text.contains(expected) && !text.contains("plumtree"),
            "{name}: {text}"
        );
    }
}

#[test]
fn hover_in_a_shared_module_mentions_the_unknown_account_once() {
    let clone = fresh_clone();
    clone.write("m/main.tf", QUEUE);
    for file in ["live/b/main.tf", "live/c/main.tf"] {
        clone.write(
            file,
            indoc! {r#"
                module "m" {
                  source = "../../m"
                }
            "#},
        );
    }
    let (text, _) = TestEditor::start(clone.root())
        .hover_at("m/main.tf", IN_HEADER)
        .unwrap();
    assert_eq!(text.matches("<account>").count(), 1, "{text}");
}

#[test]
fn cloud_names_with_an_unknown_variable_are_possible_duplicates_if_their_literal_parts_match() {
    // Each case has the queue's name in `live/a`, its name in `live/b`, and whether a note appears.
    for (existing_name, typed_name, is_noted) in [
        ("${var.env}-jobs", "${var.env}-jobs", true),
        ("${var.env}-jobs", "${var.env}-mails", false),
        // With no literal part, nothing suggests that the names are equal.
        ("${var.env}", "${var.env}", false),
    ] {
        let code = |name| QUEUE.replace("orders", name) + "variable \"env\" {}\n";
        let clone = fresh_clone();
        clone.write("live/a/main.tf", code(existing_name));
        git::commit_all(clone.root());
        let mut editor = TestEditor::start(clone.root());
        editor.open_with("live/b/main.tf", &code(typed_name));
        let shown = editor.all_problems().concat();
        assert_eq!(
            shown.contains("information unknown-scope") && shown.contains("var.env"),
            is_noted,
            "{shown}"
        );
    }
}

#[test]
fn hover_says_no_instances_only_if_count_is_zero_in_every_call_of_the_module() {
    let clone = fresh_clone();
    let module = indoc! {r#"
        resource "aws_vpc" "main" {
          count = var.on ? 1 : 0
        }
        variable "on" {}
    "#};
    clone.write("modules/network/main.tf", module);
    // Builds nine calls to the module, of which only number `enabled` sets `on`.
    let calls = |enabled: usize| {
        let call = |n: usize| {
            let on = n == enabled;
            formatdoc! {r#"
                module "m{n}" {{
                  source = "../../modules/network"
                  on = {on}
                }}
            "#}
        };
        String::from_iter((0..9).map(call))
    };
    // The calls are numbered 0 to 8, so 8 enables only the last one, and 9 enables none.
    for (enabled, has_instances) in [(8, true), (9, false)] {
        clone.write("live/a/main.tf", calls(enabled));
        let mut editor = TestEditor::start(clone.root());
        editor.open_with("modules/network/main.tf", module);
        let (text, _) = editor
            .hover_at("modules/network/main.tf", IN_HEADER)
            .unwrap();
        assert_eq!(!text.contains("turns this block"), has_instances, "{text}");
    }
}
