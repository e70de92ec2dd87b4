//! Tests that a single analysis covers all repositories in an editor window, and that activity in
//! one repository causes no unnecessary work in the others.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::time::Duration;

use gantrycd_support::example::Example;
use gantrycd_support::git;
use gantrycd_support::repositories::*;
use gantrycd_support::test_editor::{EditorBuilder, FileEvents, Hold, TestEditor, server, uri};
use indoc::{formatdoc, indoc};
use serde_json::{Value, json};

const OWNER: &str = "platform/events/main.tf";
const USER: &str = "shop/orders/main.tf";
const DUPLICATE: &str = "1 error duplicate-identity";
const BOTH: [&str; 2] = ["platform", "shop"];

fn open_both(parent: &Example) -> TestEditor {
    TestEditor::builder(parent.root()).folders(&BOTH).start()
}

/// Gives a stack a local state with topics. An address is `aws_sns_topic.NAME`, or its data source.
fn apply(parent: &Example, stack: &str, addresses: &[&str]) {
    let setup = parent.read(&format!("{stack}/setup.tf"));
    parent.write(
        &format!("{stack}/setup.tf"),
        &setup[setup.find("provider").unwrap()..],
    );
    let rows = addresses.iter().map(|address| {
        let name = address.rsplit('.').next().unwrap();
        let attributes =
            json!({ "arn": format!("arn:aws:sns:eu-west-1:111122223333:{name}"), "name": name });
        json!({
            "mode": if address.starts_with("data.") { "data" } else { "managed" },
            "type": "aws_sns_topic",
            "name": name,
            "provider": r#"provider["registry.terraform.io/hashicorp/aws"]"#,
            "instances": [{ "attributes": attributes }],
        })
    });
    let state =
        json!({ "version": 4, "serial": 1, "lineage": stack, "resources": Vec::from_iter(rows) });
    parent.write(&format!("{stack}/terraform.tfstate"), state.to_string());
    git::commit_all(&parent.path(stack));
}

fn list_titles(editor: &mut TestEditor, file: &str, at: [u32; 4]) -> String {
    let actions = editor.code_actions(file, at, None);
    Vec::from_iter(actions.iter().map(|it| it["title"].as_str().unwrap())).join("\n")
}

#[test]
fn one_problem_has_the_proven_and_the_assumed_victims_of_all_repositories() {
    let parent = two_repositories();
    let audit = TOPIC.replace("events", "audit");
    parent.write(OWNER, format!("{TOPIC}{audit}"));
    add_stack(
        &parent,
        "platform/logs",
        "logs",
        &READER.replace("events", "audit"),
    );
    apply(
        &parent,
        "platform/events",
        &["aws_sns_topic.events", "aws_sns_topic.audit"],
    );
    apply(&parent, "platform/logs", &["data.aws_sns_topic.audit"]);
    let mut editor = open_both(&parent);
    editor.open_with(OWNER, "\n");
    let shown = editor.all_problems();
    assert_eq!(shown.len(), 1, "{shown:#?}");
    assert!(
        shown[0].starts_with(&format!("{OWNER}:1 error")),
        "{shown:#?}"
    );
    assert!(
        shown[0].contains("stacks `platform/logs` and `shop/orders`"),
        "{shown:#?}"
    );
}

#[test]
fn a_hover_and_a_command_know_the_other_repository() {
    let parent = two_repositories();
    apply(&parent, "platform/events", &["aws_sns_topic.events"]);
    apply(&parent, "shop/orders", &["data.aws_sns_topic.events"]);
    let mut editor = open_both(&parent);
    let (text, _) = editor.hover(USER, 0, 8).unwrap();
    assert!(text.contains("platform/events"), "{text}");
    let mut run =
        |command: &str, argument: Value| editor.execute(command, json!([argument])).unwrap();
    for stack in ["events", "platform/events"] {
        let answer = run(
            "gantrycd.explain",
            json!({ "subject": format!("{stack}/aws_sns_topic.events") }),
        );
        assert!(
            answer["text"].to_string().contains("shop/orders"),
            "{answer}"
        );
        let graph = json!({ "format": "dot", "stack": stack, "uri": uri(&parent.path(OWNER)) });
        assert!(
            run("gantrycd.showGraph", graph)
                .to_string()
                .contains("shop/orders")
        );
    }
    assert_eq!(
        run("gantrycd.status", json!({}))["stacks"][1]["name"],
        "orders"
    );
    let released = json!({ "root": parent.path("shop"), "node": { "reads-from": "orders" } });
    let items = editor.request("gantrycd/tree", json!({ "node": released.to_string() }));
    assert_eq!(items[0]["label"], "platform/events");
}

#[test]
fn a_rename_reaches_the_reader_in_another_repository() {
    let parent = two_repositories();
    parent.write(
        OWNER,
        indoc! {r#"
            output "topic" {
              value = 1
            }
        "#},
    );
    parent.write(
        USER,
        indoc! {r#"
            data "terraform_remote_state" "s" {
              backend = "s3"
              config = { bucket = "states", key = "events" }
            }
            output "o" {
              value = data.terraform_remote_state.s.outputs.topic
            }
        "#},
    );
    let params = json!({
        "textDocument": { "uri": uri(&parent.path(OWNER)) },
        "position": { "line": 0, "character": 9 },
        "newName": "subject",
    });
    let edit = open_both(&parent).request("textDocument/rename", params);
    assert!(
        edit["changes"][uri(&parent.path(USER))]
            .to_string()
            .contains("subject"),
        "{edit}"
    );
}

#[test]
fn a_deletion_names_its_block_and_has_its_fix_on_the_whole_line() {
    let parent = two_repositories();
    let audit = TOPIC.replace("events", "audit");
    parent.write(OWNER, format!("{TOPIC}{audit}"));
    git::commit_all(&parent.path("platform"));
    let mut editor = open_both(&parent);
    editor.open_with(OWNER, &audit);
    assert!(editor.all_problems()[0].contains("reads (`aws_sns_topic.events` was deleted)\n"));
    let at_start = list_titles(&mut editor, OWNER, [0; 4]);
    assert!(
        at_start.contains("Fetch state for repository `shop`"),
        "{at_start}"
    );
    assert_eq!(list_titles(&mut editor, OWNER, [0, 14, 0, 14]), at_start);
}

#[test]
fn a_label_does_not_hide_a_reader_in_another_repository() {
    let parent = two_repositories();
    for (repository, stack) in [("platform", "events"), ("shop", "orders")] {
        let setup = format!("{repository}/{stack}/setup.tf");
        parent.write(
            &setup,
            parent.read(&setup).replace("allowed_account_ids", "# "),
        );
        parent.write(
            &format!("{repository}/gantrycd.hcl"),
            "scopes = { aws = \"prod\" }\n",
        );
        git::commit_all(&parent.path(repository));
    }
    let mut editor = open_both(&parent);
    editor.open_with(OWNER, "\n");
    let shown = editor.all_problems().concat();
    assert!(shown.contains("warning breaks-reader"), "{shown}");
}

#[test]
fn a_save_asks_git_once_and_only_in_its_own_repository() {
    let parent = two_repositories();
    let path = std::env::var("PATH").unwrap();
    let calls = parent.path("calls");
    parent.write(
        "bin/git",
        format!("#!/bin/sh\necho \"$PWD $*\" >> {calls:?}\nPATH={path:?} exec git \"$@\"\n"),
    );
    fs::set_permissions(parent.path("bin/git"), fs::Permissions::from_mode(0o755)).unwrap();
    let mut editor = TestEditor::builder(parent.root())
        .folders(&BOTH)
        .env("PATH", parent.path("bin"))
        .file_events(FileEvents::Manual)
        .start();
    editor.open(OWNER);
    editor.settle();
    let [first, second] = [(); 2].map(|()| {
        parent.write("calls", "");
        editor.edit(OWNER, &[([0; 4], "#\n")]);
        editor.save(OWNER);
        editor.report_files(&[OWNER]);
        editor.report_files(&["platform/events/main.tf~"]);
        editor.settle();
        parent.read("calls")
    });
    assert!(
        first.contains("/platform") && !first.contains("/shop"),
        "{first}"
    );
    assert_eq!(second, "");
}

#[test]
fn a_window_plans_each_stack_once() {
    let parent = two_repositories();
    build_with_log(&parent).start().finish();
    assert_eq!(count_plans(&parent), 2);
}

fn build_with_log(parent: &Example) -> EditorBuilder {
    let mut command = server();
    command.arg("--log").arg(parent.path("log"));
    // Otherwise the editor would report each line of the log as a change.
    TestEditor::builder(parent.root())
        .command(command)
        .folders(&BOTH)
        .file_events(FileEvents::Manual)
}

/// The log is complete after the server has ended.
fn count_plans(parent: &Example) -> u32 {
    let log = parent.read("log");
    let (before, _) = log.rsplit_once(" plans so far").unwrap();
    before.rsplit(' ').next().unwrap().parse().unwrap()
}

#[test]
fn keys_get_their_findings_while_the_job_is_held_and_one_review_follows() {
    const REFRESH: &str = "workspace/codeLens/refresh";
    // The start plans both stacks, each of the 11 texts one, and the review three. If git delivers the
    // base after the first edit, its stack is planned again. A second review would add two plans.
    for (is_git_first, plans) in [(true, 16), (false, 17)] {
        let parent = two_repositories();
        let mut editor = build_with_log(&parent)
            .capabilities(json!({ "workspace": { "codeLens": { "refreshSupport": true } } }))
            .hold(Hold::Git)
            .hold(Hold::Job)
            .start();
        assert_eq!(editor.take(REFRESH).len(), 1);
        let tags = "  tags = { \"gantrycd:resource-identity-realm\" = \"a b\" }\n}";
        let text = TOPIC.replace("events", "other").replace('}', tags);
        if is_git_first {
            editor.release(Hold::Git);
            editor.open_with(OWNER, &text);
        } else {
            editor.open_with(OWNER, &text);
            editor.release(Hold::Git);
        }
        // The server could otherwise plan this text together with the first key.
        editor.settle();
        for _ in 0..10 {
            let version = editor.edit(OWNER, &[([2, 50, 2, 50], "x")]);
            // Each read ends the pause after the key, which starts a job.
            assert_eq!(editor.problems(OWNER), ["3 error malformed-realm"]);
            assert_eq!(editor.diagnostics(OWNER).version, Some(version));
        }
        assert!(editor.take(REFRESH).is_empty());

        editor.release(Hold::Job);
        assert!(editor.all_problems().concat().contains("breaks-reader"));
        assert_eq!(editor.take(REFRESH).len(), 1);
        editor.finish();
        assert_eq!(count_plans(&parent), plans);
    }
}

#[test]
fn a_pull_arrives_in_a_client_that_reports_only_its_own_files() {
    let parent = two_repositories();
    let mut editor = TestEditor::builder(parent.root())
        .folders(&["platform"])
        .file_events(FileEvents::Manual)
        .start();
    assert!(editor.all_problems().is_empty());
    add_stack(&parent, "platform/copy", "copy", TOPIC);
    git::commit_all(&parent.path("platform"));
    assert!(editor.all_problems().is_empty());
    // The server looks at the branches once a second.
    editor.advance(Duration::from_secs(1));
    assert_eq!(editor.problems(OWNER), [DUPLICATE]);
}

#[test]
fn an_installed_module_arrives_in_a_client_that_watches_nothing() {
    let parent = two_repositories();
    let source = "git::https://git.example/acme/topic";
    add_stack(
        &parent,
        "platform/copy",
        "copy",
        &formatdoc! {r#"
            module "m" {{
              source = {source:?}
            }}
        "#},
    );
    parent.write("platform/copy/.terraform/modules/m/main.tf", TOPIC);
    let mut editor = TestEditor::builder(parent.root())
        .folders(&["platform"])
        .file_events(FileEvents::RealWatcher)
        .start();
    assert!(editor.all_problems().is_empty());
    let manifest =
        json!({ "Modules": [{ "Key": "m", "Source": source, "Dir": ".terraform/modules/m" }] });
    parent.write(
        "platform/copy/.terraform/modules/modules.json",
        manifest.to_string(),
    );
    editor.wait_until("the duplicate appears", |editor| {
        editor.problems(OWNER) == [DUPLICATE]
    });
}

#[test]
fn a_client_without_our_plugin_gets_a_message_in_place_of_the_question() {
    let parent = two_repositories();
    for (name, capabilities) in [
        ("helix", json!({})),
        ("Neovim", json!({ "window": { "showMessage": {} } })),
    ] {
        let mut editor = TestEditor::builder(parent.root())
            .folders(&["shop"])
            .capabilities(capabilities)
            .spawn();
        let mut params = editor.initialize_params();
        params["clientInfo"] = json!({ "name": name });
        // Such a client may name only its root.
        params["workspaceFolders"].take();
        editor.initialize(params);
        editor.advance(Duration::from_millis(500));
        assert_eq!(
            editor.take_notices(),
            [r#"information: gantrycd needs state: use quick fix "Fetch state" on a resource"#]
        );
        assert!(
            editor
                .open_questions("window/showMessageRequest")
                .is_empty()
        );
    }
}
