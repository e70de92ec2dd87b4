//! Tests for an editor window with several repositories: a single analysis covers them all, and it
//! does no unnecessary work. The last three tests cover how the server notices new commits and
//! modules, and how it tells the user that state is missing.
//!
//! `two_repositories` creates the Git repositories `platform` and `shop`, without state. Stack
//! `platform/events` contains `TOPIC`, which is `resource "aws_sns_topic" "events"` with `name =
//! "events"`. Stack `shop/orders` contains `READER`, a data source that reads that topic. Each
//! stack has its S3 backend and its provider in `setup.tf`.
//!
//! `add_stack` takes a directory, a state key and the contents of `main.tf`. In a snippet, `$0`
//! marks the cursor. The server *plans* a stack each time it analyzes it to predict its next apply.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::time::Duration;

use gantrycd_support::example::Example;
use gantrycd_support::git;
use gantrycd_support::repositories::*;
use gantrycd_support::test_editor::{EditorBuilder, FileEvents, Hold, TestEditor, server, uri};
use indoc::{formatdoc, indoc};
use serde_json::{Value, json};

const TOPIC_FILE: &str = "platform/events/main.tf";
const CONSUMER_FILE: &str = "shop/orders/main.tf";
const DUPLICATE: &str = "1 error duplicate-identity";
const BOTH: [&str; 2] = ["platform", "shop"];

fn open_both(parent: &Example) -> TestEditor {
    TestEditor::builder(parent.root()).folders(&BOTH).start()
}

/// Simulates an apply, by switching a stack to a local state file that contains these topics and
/// committing it. Each address is `aws_sns_topic.NAME` or `data.aws_sns_topic.NAME`.
fn apply(parent: &Example, stack: &str, addresses: &[&str]) {
    let setup = parent.read(&format!("{stack}/setup.tf"));
    // Drop the backend block, which comes before the provider.
    parent.write(
        &format!("{stack}/setup.tf"),
        &setup[setup.find("provider").unwrap()..],
    );
    let resources = addresses.iter().map(|address| {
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
    let resources = Vec::from_iter(resources);
    let state = json!({ "version": 4, "serial": 1, "lineage": stack, "resources": resources });
    parent.write(&format!("{stack}/terraform.tfstate"), state.to_string());
    git::commit_all(&parent.path(stack));
}

/// Returns the titles of the code actions at a snippet, one per line.
fn list_titles(editor: &mut TestEditor, file: &str, snippet: &str) -> String {
    let actions = editor.code_actions_at(file, snippet);
    Vec::from_iter(actions.iter().map(|it| it["title"].as_str().unwrap())).join("\n")
}

#[test]
fn deletion_that_breaks_stacks_in_two_repositories_names_both_in_one_diagnostic() {
    let parent = two_repositories();
    // Add a second topic named `audit`, and a stack in the same repository that reads it.
    let audit = TOPIC.replace("events", "audit");
    parent.write(TOPIC_FILE, format!("{TOPIC}{audit}"));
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
    // Deleting both topics breaks `platform/logs`, which has state, and `shop/orders`, which has
    // none.
    editor.open_with(TOPIC_FILE, "\n");
    let shown = editor.all_problems();
    assert_eq!(shown.len(), 1, "{shown:#?}");
    assert!(
        shown[0].starts_with(&format!("{TOPIC_FILE}:1 error")),
        "{shown:#?}"
    );
    assert!(
        shown[0].contains("stacks `platform/logs` and `shop/orders`"),
        "{shown:#?}"
    );
}

#[test]
fn dependency_between_two_open_repositories_appears_in_the_hover_and_other_views() {
    let parent = two_repositories();
    apply(&parent, "platform/events", &["aws_sns_topic.events"]);
    apply(&parent, "shop/orders", &["data.aws_sns_topic.events"]);
    let mut editor = open_both(&parent);
    let (text, _) = editor.hover_at(CONSUMER_FILE, "aw$0s_sns_topic").unwrap();
    assert!(text.contains("platform/events"), "{text}");
    let mut run =
        |command: &str, argument: Value| editor.execute(command, json!([argument])).unwrap();
    // A stack can be named with or without its repository.
    for stack in ["events", "platform/events"] {
        let response = run(
            "gantrycd.explain",
            json!({ "subject": format!("{stack}/aws_sns_topic.events") }),
        );
        assert!(
            response["text"].to_string().contains("shop/orders"),
            "{response}"
        );
        let graph =
            json!({ "format": "dot", "stack": stack, "uri": uri(&parent.path(TOPIC_FILE)) });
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
    // Node IDs in the format of earlier releases, with a root per repository, still work.
    let released = json!({ "root": parent.path("shop"), "node": { "reads-from": "orders" } });
    let items = editor.request("gantrycd/tree", json!({ "node": released.to_string() }));
    assert_eq!(items[0]["label"], "platform/events");
}

#[test]
fn renaming_an_output_updates_its_reader_in_another_repository() {
    let parent = two_repositories();
    parent.write(
        TOPIC_FILE,
        indoc! {r#"
            output "topic" {
              value = 1
            }
        "#},
    );
    parent.write(
        CONSUMER_FILE,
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
    let mut editor = open_both(&parent);
    let mut params = editor.params_at(TOPIC_FILE, "t$0opic");
    params["newName"] = json!("subject");
    let edit = editor.request("textDocument/rename", params);
    assert!(
        edit["changes"][uri(&parent.path(CONSUMER_FILE))]
            .to_string()
            .contains("subject"),
        "{edit}"
    );
}

#[test]
fn fixes_for_a_deleted_block_are_offered_anywhere_on_the_line_of_its_finding() {
    let parent = two_repositories();
    // Add a second topic named `audit` below the first.
    let audit = TOPIC.replace("events", "audit");
    parent.write(TOPIC_FILE, format!("{TOPIC}{audit}"));
    git::commit_all(&parent.path("platform"));
    let mut editor = open_both(&parent);
    // Delete the first topic. Its finding appears on the line that takes its place.
    editor.open_with(TOPIC_FILE, &audit);
    assert!(editor.all_problems()[0].contains("reads (`aws_sns_topic.events` was deleted)\n"));
    let at_start = list_titles(&mut editor, TOPIC_FILE, "$0resource");
    assert!(
        at_start.contains("Fetch state for repository `shop`"),
        "{at_start}"
    );
    assert_eq!(
        list_titles(&mut editor, TOPIC_FILE, "aws_$0sns_topic"),
        at_start
    );
}

#[test]
fn consumer_in_another_repository_is_found_if_both_identify_the_account_by_name_instead_of_id() {
    let parent = two_repositories();
    // In both repositories, turn the provider's `allowed_account_ids` line into a comment, so that
    // the account ID is unknown. Call the account `prod` in `gantrycd.hcl` instead.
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
    // Delete the topic.
    editor.open_with(TOPIC_FILE, "\n");
    let shown = editor.all_problems().concat();
    assert!(shown.contains("warning breaks-reader"), "{shown}");
}

#[test]
fn only_the_first_save_of_a_file_runs_git_and_only_in_the_files_own_repository() {
    let parent = two_repositories();
    // Put a wrapper around Git on the `PATH` that logs each call and its working directory.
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
    editor.open(TOPIC_FILE);
    editor.settle();
    // Edit and save twice, and record the Git calls that each save causes.
    let [first, second] = [(); 2].map(|()| {
        parent.write("calls", "");
        editor.prepend(TOPIC_FILE, "#\n");
        editor.save(TOPIC_FILE);
        editor.report_files(&[TOPIC_FILE]);
        // Some editors also write a backup file on each save.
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
fn startup_with_two_repositories_analyzes_each_stack_only_once() {
    let parent = two_repositories();
    build_with_log(&parent).start().finish();
    assert_eq!(count_plans(&parent), 2);
}

/// Configures an editor with both repositories, whose server writes the file `log`.
fn build_with_log(parent: &Example) -> EditorBuilder {
    let mut command = server();
    command.arg("--log").arg(parent.path("log"));
    // File events are manual, or the editor would report every write to the log as a change.
    TestEditor::builder(parent.root())
        .command(command)
        .folders(&BOTH)
        .file_events(FileEvents::Manual)
}

/// Reads from the log how many times a stack was planned. The server must have exited, so that the
/// log is complete.
fn count_plans(parent: &Example) -> u32 {
    let log = parent.read("log");
    let (before, _) = log.rsplit_once(" plans so far").unwrap();
    before.rsplit(' ').next().unwrap().parse().unwrap()
}

#[test]
fn diagnostics_update_on_each_keystroke_without_waiting_for_the_cross_stack_checks() {
    // The server sends this at startup and after comparing the stacks in its background job.
    const REFRESH: &str = "workspace/codeLens/refresh";
    // Each case says whether the base revision arrives from Git before the first edit, and how many
    // plans are expected. Startup needs 2, the 11 versions of the text need one each, and the
    // comparison with the base needs 3, which makes 16. If the base arrives late, the edited stack
    // is planned once more. A second comparison would add 2.
    for (is_git_first, plans) in [(true, 16), (false, 17)] {
        let parent = two_repositories();
        let mut editor = build_with_log(&parent)
            .capabilities(json!({ "workspace": { "codeLens": { "refreshSupport": true } } }))
            .hold(Hold::Git)
            .hold(Hold::Job)
            .start();
        assert_eq!(editor.take(REFRESH).len(), 1);
        // Rename the topic to `other`, and add a malformed realm tag on line 3. Only the comparison
        // of stacks can find that the rename breaks the consumer, but the realm is checked without
        // it.
        let tags = "  tags = { \"gantrycd:resource-identity-realm\" = \"a b\" }\n}";
        let text = TOPIC.replace("events", "other").replace('}', tags);
        if is_git_first {
            editor.release(Hold::Git);
            editor.open_with(TOPIC_FILE, &text);
        } else {
            editor.open_with(TOPIC_FILE, &text);
            editor.release(Hold::Git);
        }
        // Otherwise, the server could plan this text together with the first keystroke.
        editor.settle();
        for _ in 0..10 {
            let version = editor.edit_at(TOPIC_FILE, r#"realm" = "a$0"#, "x");
            // Reading the diagnostics skips the debounce delay, so each keystroke starts a job.
            assert_eq!(editor.problems(TOPIC_FILE), ["3 error malformed-realm"]);
            assert_eq!(editor.diagnostics(TOPIC_FILE).version, Some(version));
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
fn new_commit_is_noticed_even_if_the_client_does_not_report_its_files() {
    let parent = two_repositories();
    let mut editor = TestEditor::builder(parent.root())
        .folders(&["platform"])
        .file_events(FileEvents::Manual)
        .start();
    assert!(editor.all_problems().is_empty());
    add_stack(&parent, "platform/copy", "copy", TOPIC);
    git::commit_all(&parent.path("platform"));
    // The new duplicate isn't noticed yet, because the client has reported no files.
    assert!(editor.all_problems().is_empty());
    // The server polls the Git branches once a second.
    editor.advance(Duration::from_secs(1));
    assert_eq!(editor.problems(TOPIC_FILE), [DUPLICATE]);
}

#[test]
fn newly_installed_module_is_noticed_by_the_servers_own_watcher() {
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
    // The module only takes effect once `terraform init` has listed it in its manifest.
    let manifest =
        json!({ "Modules": [{ "Key": "m", "Source": source, "Dir": ".terraform/modules/m" }] });
    parent.write(
        "platform/copy/.terraform/modules/modules.json",
        manifest.to_string(),
    );
    editor.wait_until("the duplicate appears", |editor| {
        editor.problems(TOPIC_FILE) == [DUPLICATE]
    });
}

#[test]
fn editor_without_our_plugin_is_told_how_to_fetch_state_instead_of_being_prompted() {
    let parent = two_repositories();
    // The first client can't show buttons, and in plain Neovim a prompt would swallow keystrokes.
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
        // These clients may send only `rootUri`, without workspace folders.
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
