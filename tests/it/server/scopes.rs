//! Tests what is reported when two stacks give a cloud object the same name. That is only a
//! duplicate if they deploy to the same *scope*, such as an AWS account. While the scope is
//! unknown, the finding is an `unknown-scope` note, whose "Declare …" quick fixes set `scopes` in
//! `gantrycd.hcl`. The last test covers the hint that there is no other stack to compare with.
//!
//! `editor.problems` returns `LINE SEVERITY CODE`, and `$0` marks the cursor in a snippet.

use gantrycd_support::example::Example;
use gantrycd_support::git;
use gantrycd_support::test_editor::TestEditor;
use indoc::{formatdoc, indoc};
use serde_json::json;

use crate::cli;

#[test]
fn quick_fix_that_puts_two_stacks_in_one_account_creates_gantrycd_hcl_and_reveals_a_duplicate() {
    let workspace = Example::empty();
    for name in ["a", "b"] {
        let text = formatdoc! {r#"
            terraform {{
              backend "gcs" {{ bucket = "{name}" }}
            }}
            resource "aws_iam_policy" "p" {{ name = "uploads" }}
        "#};
        workspace.write(&format!("{name}/main.tf"), text);
    }
    // The fix isn't offered to a client that can't create files.
    let resolve_support =
        json!({ "dataSupport": true, "resolveSupport": { "properties": ["edit"] } });
    let mut without_files = TestEditor::builder(workspace.root())
        .capabilities(json!({ "textDocument": { "codeAction": resolve_support } }))
        .start();
    let offered = json!(without_files.code_actions_at("b/main.tf", "res$0ource"));
    assert!(!offered.to_string().contains("Declare"), "{offered}");

    let edits = json!({ "documentChanges": true, "resourceOperations": ["create"] });
    let capabilities = json!({ "workspace": { "workspaceEdit": edits } });
    let mut editor = TestEditor::builder(workspace.root())
        .capabilities(capabilities)
        .start();
    for file in ["a/main.tf", "b/main.tf"] {
        assert_eq!(editor.problems(file), ["4 information unknown-scope"]);
    }
    editor.open("b/main.tf");

    let actions = editor.code_actions_at("b/main.tf", "res$0ource");
    assert_eq!(actions[0]["title"], "Fetch state");
    assert_eq!(
        actions[1]["title"],
        "Declare that stack `b` uses the same account as stack `a`"
    );
    // Apply the fix by hand: its first change creates the file, and its second fills it.
    let changes = &actions[1]["edit"]["documentChanges"];
    assert_eq!(changes[0]["kind"], "create");
    workspace.write(
        "gantrycd.hcl",
        changes[1]["edits"][0]["newText"].as_str().unwrap(),
    );
    for file in ["a/main.tf", "b/main.tf"] {
        assert_eq!(editor.problems(file), ["4 error duplicate-identity"]);
    }
    editor.finish();
}

const PROVIDER: &str = "provider \"aws\" { region = \"eu-west-1\" }\n";
const QUEUE: &str = "resource \"aws_sqs_queue\" \"q\" { name = \"orders\" }\n";

/// Starts an editor, and adds an unsaved block to the top of `b/main.tf`. Returns the editor and
/// the text of all resulting diagnostics.
fn type_block(workspace: &Example, block: &str) -> (TestEditor, String) {
    let edits = json!({ "documentChanges": true, "resourceOperations": ["create"] });
    let capabilities = json!({ "workspace": { "workspaceEdit": edits } });
    let mut editor = TestEditor::builder(workspace.root())
        .capabilities(capabilities)
        .start();
    assert_eq!(editor.all_problems(), [""; 0]);
    editor.open_with(
        "b/main.tf",
        &format!("{block}{}", workspace.read("b/main.tf")),
    );
    let diagnostics = editor.all_problems().join("\n");
    (editor, diagnostics)
}

#[test]
fn quick_fix_that_declares_the_account_resolves_unknown_scope_for_stacks_without_a_backend() {
    // Each case has part of a fix's title, and whether applying that fix proves the duplicate.
    for (title, is_duplicate) in [
        ("the same account as", true),
        ("a different account from", false),
    ] {
        let workspace = Example::empty();
        workspace.write("a/main.tf", format!("{QUEUE}{PROVIDER}"));
        workspace.write("b/main.tf", PROVIDER);
        let (mut editor, note) = type_block(&workspace, QUEUE);
        let expected = "b/main.tf:1 information unknown-scope: This queue has the same name as one \
                        in stack `a`\n";
        assert!(note.starts_with(expected), "{note}");

        let actions = editor.code_actions_at("b/main.tf", "res$0ource");
        let fix = actions
            .iter()
            .find(|it| it["title"] == format!("Declare that stack `b` uses {title} stack `a`"));
        // The fix's second change contains the text of the new `gantrycd.hcl`.
        let edit = &fix.unwrap()["edit"]["documentChanges"][1]["edits"][0];
        workspace.write("gantrycd.hcl", edit["newText"].as_str().unwrap());
        let after = editor.all_problems().concat();
        assert_eq!(after.contains("duplicate-identity"), is_duplicate);
        assert!(!after.contains("unknown-scope"), "{after}");
    }
}

#[test]
fn same_cloud_name_in_two_stacks_gets_a_note_unless_they_cannot_be_the_same_object() {
    let block = |kind: &str, arguments: &str| {
        formatdoc! {r#"
            resource "aws_{kind}" "x" {{
              name = "shop"
              {arguments}
            }}
        "#}
    };
    let group = |vpc: &str| block("security_group", &format!("vpc_id = {vpc}"));
    let queue = |arguments: &str| block("sqs_queue", arguments);
    let ignored = "# gantrycd:resource-identity: ignore=true\n".to_owned() + &queue("");
    // Each case has the block in stack `a`, the block typed into `b`, and whether that is noted.
    for (existing, typed, is_noted) in [
        // The data source could find the VPC of stack `a`.
        (group("aws_vpc.v.id"), group("data.aws_vpc.d.id"), true),
        // Each stack creates its own VPC, or names a different one.
        (group("aws_vpc.v.id"), group("aws_vpc.v.id"), false),
        (group("aws_vpc.v.id"), group("one(aws_vpc.v[*].id)"), false),
        (group("\"vpc-1\""), group("\"vpc-2\""), false),
        // This argument doesn't affect which queue it is.
        (queue(""), queue("delay_seconds = 1"), true),
        // The name, region or realm differs, or the block has no instances.
        (queue(""), QUEUE.to_owned(), false),
        (queue(""), queue(r#"region = "us-east-1""#), false),
        (queue(""), queue("count = 0"), false),
        (
            queue(""),
            queue(r#"tags = { "gantrycd:resource-identity-realm" = "b" }"#),
            false,
        ),
        // The block is ignored, or has a different type.
        (queue(""), ignored, false),
        (queue(""), block("sns_topic", ""), false),
        // AWS allows several zones with the same name.
        (block("route53_zone", ""), block("route53_zone", ""), false),
    ] {
        let shared_blocks = formatdoc! {r#"
            {PROVIDER}resource "aws_vpc" "v" {{}}
            data "aws_vpc" "d" {{}}
        "#};
        let workspace = Example::empty();
        workspace.write("a/main.tf", existing + &shared_blocks);
        workspace.write("b/main.tf", shared_blocks);
        let (_, found) = type_block(&workspace, &typed);
        assert_eq!(
            found.contains("has the same name"),
            is_noted,
            "{typed}{found}"
        );
    }
}

#[test]
fn note_about_a_possible_duplicate_says_which_information_is_missing() {
    let account = "provider \"aws\" { allowed_account_ids = [\"111122223333\"] }\n";
    let google = "provider \"google\" { region = \"europe-west1\" }\n";
    // Each case has the provider, resource type and arguments that both stacks use. Then come part
    // of the expected note, and whether a "Declare …" fix is offered, which requires an unknown
    // account.
    for (provider, kind, arguments, uncertainty, offers_declaration) in [
        (
            "provider \"aws\" { profile = \"p\" }\n",
            "aws_sqs_queue",
            r#"name = "x""#,
            "account and region, which are unknown",
            true,
        ),
        (
            account,
            "aws_sqs_queue",
            r#"name = "x""#,
            "the region is unknown",
            false,
        ),
        (
            account,
            "aws_iam_user",
            "name = \"x\"\ntags = var.v",
            "could set a realm",
            false,
        ),
        (
            PROVIDER,
            "aws_s3_bucket",
            r#"bucket = "logs""#,
            "this stack has no state or remote backend",
            false,
        ),
        (
            google,
            "google_pubsub_topic",
            "name = \"x\"\nproject = var.v",
            "`project` is unknown",
            false,
        ),
    ] {
        let block = formatdoc! {r#"
            resource {kind:?} "x" {{
              {arguments}
            }}
        "#};
        let workspace = Example::empty();
        workspace.write(
            "a/main.tf",
            format!("{block}{provider}variable \"v\" {{}}\n"),
        );
        workspace.write("b/main.tf", format!("{provider}variable \"v\" {{}}\n"));
        let (mut editor, note) = type_block(&workspace, &block);
        assert!(note.contains(uncertainty), "{note}");
        let actions = json!(editor.code_actions_at("b/main.tf", "res$0ource"));
        assert_eq!(
            actions.to_string().contains("Declare"),
            offers_declaration,
            "{note}"
        );
    }
}

#[test]
fn note_about_a_possible_duplicate_names_the_other_stack_with_the_fewest_unknown_values() {
    let workspace = Example::empty();
    workspace.write(
        "a/main.tf",
        format!("{QUEUE}provider \"aws\" {{ profile = \"p\" }}\n"),
    );
    workspace.write("b/main.tf", PROVIDER);
    workspace.write("c/main.tf", format!("{QUEUE}{PROVIDER}"));
    // Both `a` and `c` declare the queue, but only `c` also has a known region.
    let (_, note) = type_block(&workspace, QUEUE);
    assert!(
        note.contains("has the same name as one in stack `c`\n"),
        "{note}"
    );

    // Putting `b` and `c` in one account proves the duplicate, which replaces the note.
    workspace.write(
        "gantrycd.hcl",
        "stack \"{b,c}\" { scopes = { aws = \"one\" } }\n",
    );
    let (_, error) = type_block(&workspace, QUEUE);
    assert!(
        error.contains("duplicate-identity") && !error.contains("unknown-scope"),
        "{error}"
    );
}

#[test]
fn iam_users_with_the_same_name_conflict_even_if_their_paths_differ() {
    let user = indoc! {r#"
        resource "aws_iam_user" "u" {
          name = "ci"
        }
    "#};
    let workspace = Example::empty();
    workspace.write(
        "gantrycd.hcl",
        "stack \"*\" { scopes = { aws = \"one\" } }\n",
    );
    workspace.write("a/main.tf", format!("{user}{PROVIDER}"));
    workspace.write("b/main.tf", PROVIDER);
    // Stack `b` declares the same user, but with `path = "/b/"` added.
    let (_, error) = type_block(&workspace, &user.replace('}', "  path = \"/b/\"\n}"));
    assert!(
        error.contains("there can be only one user with this name per account"),
        "{error}"
    );
}

#[test]
fn globally_unique_cloud_name_conflicts_regardless_of_the_account() {
    const UNIQUE: &str = "must be globally unique";
    // A storage account's name is unique across Azure, but a role's only within its AWS account.
    // The message must contain `wanted` and must not contain `unwanted`.
    for (provider, kind, arguments, wanted, unwanted) in [
        (
            indoc! {r#"
                provider "azurerm" {
                  features {}
                }
            "#},
            "azurerm_storage_account",
            "name = \"shopfiles\"\nresource_group_name = \"shop\"",
            UNIQUE,
            "if both stacks use",
        ),
        (
            PROVIDER,
            "aws_iam_role",
            r#"name = "shopfiles""#,
            "if both stacks use the same account",
            UNIQUE,
        ),
    ] {
        let block = formatdoc! {r#"
            resource {kind:?} "x" {{
              {arguments}
            }}
        "#};
        let workspace = Example::empty();
        workspace.write("a/main.tf", format!("{block}{provider}"));
        workspace.write("b/main.tf", provider);
        let (_, note) = type_block(&workspace, &block);
        assert!(note.contains(wanted) && !note.contains(unwanted), "{note}");
    }
}

#[test]
fn hover_and_check_point_out_when_only_one_directory_is_checked() {
    // The hint only appears for a single stack outside a Git repository. Each case has the files,
    // whether they are in a repository, and whether the hint is expected.
    for (files, is_repository, expects_hint) in [
        (&["main.tf"][..], false, true),
        (&["main.tf"], true, false),
        (&["main.tf", "b/main.tf"], false, false),
    ] {
        let workspace = Example::empty();
        for file in files {
            workspace.write(file, format!("{QUEUE}{PROVIDER}"));
        }
        if is_repository {
            git::run(workspace.root(), "init --initial-branch=main");
        }
        let mut editor = TestEditor::start(workspace.root());
        let (hover, _) = editor.hover_at("main.tf", "res$0ource").unwrap();
        assert_eq!(
            hover.contains("Only this directory is being checked"),
            expects_hint,
            "{hover}"
        );
        let report = cli::run(workspace.root(), &["check"]).out;
        assert_eq!(
            report.contains("Only this directory was checked"),
            expects_hint,
            "{report}"
        );
    }
}
