//! One analysis answers for all repositories of a window, and each pays only for itself.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::process::Command;
use std::time::Duration;

use gantrycd_support::client::{Client, server, uri};
use gantrycd_support::example::Example;
use gantrycd_support::git;
use gantrycd_support::repositories::*;
use serde_json::{Value, json};

const OWNER: &str = "platform/events/main.tf";
const USER: &str = "shop/orders/main.tf";
const BOTH: [&str; 2] = ["platform", "shop"];

fn start(command: &mut Command, parent: &Example, folders: &[&str], capabilities: Value) -> Client {
    let mut client = Client::run(command, parent.root());
    client.initialize_with(folders, capabilities, Value::Null);
    client.notify("initialized", json!({}));
    client
}

fn open_both(parent: &Example) -> Client {
    start(&mut server(), parent, &BOTH, json!({}))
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
            "provider": "provider[\"registry.terraform.io/hashicorp/aws\"]",
            "instances": [{ "attributes": attributes }],
        })
    });
    let state =
        json!({ "version": 4, "serial": 1, "lineage": stack, "resources": Vec::from_iter(rows) });
    parent.write(&format!("{stack}/terraform.tfstate"), state.to_string());
    git::commit_all(&parent.path(stack));
}

fn list_titles(client: &mut Client, file: &str, at: [u32; 4]) -> String {
    client.all_diagnostics();
    let actions = client.code_actions(file, at, None);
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
    let mut client = open_both(&parent);
    client.open_with(OWNER, "\n");
    let shown = client.all_diagnostics();
    assert_eq!(shown.len(), 1, "{shown:#?}");
    assert!(
        shown[0].starts_with(&format!("{OWNER}:1 error")),
        "{shown:#?}"
    );
    assert!(
        shown[0].contains("platform/logs and shop/orders"),
        "{shown:#?}"
    );
}

#[test]
fn a_hover_and_a_command_know_the_other_repository() {
    let parent = two_repositories();
    apply(&parent, "platform/events", &["aws_sns_topic.events"]);
    apply(&parent, "shop/orders", &["data.aws_sns_topic.events"]);
    let mut client = open_both(&parent);
    let (text, _) = client.hover(USER, 0, 8).unwrap();
    assert!(text.contains("platform/events"), "{text}");
    let mut run = |command: &str, argument: Value| {
        client.request(
            "workspace/executeCommand",
            json!({ "command": command, "arguments": [argument] }),
        )
    };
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
    let items = client.request("gantrycd/tree", json!({ "node": released.to_string() }));
    assert_eq!(items[0]["label"], "platform/events");
}

#[test]
fn a_rename_reaches_the_reader_in_another_repository() {
    let parent = two_repositories();
    parent.write(OWNER, "output \"topic\" {\n  value = 1\n}\n");
    parent.write(
        USER,
        "data \"terraform_remote_state\" \"s\" {\n  backend = \"s3\"\n  config = { bucket = \"states\", key = \"events\" }\n}\n\
         output \"o\" {\n  value = data.terraform_remote_state.s.outputs.topic\n}\n",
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
    let mut client = open_both(&parent);
    client.open_with(OWNER, &audit);
    assert!(client.all_diagnostics()[0].contains("reads (aws_sns_topic.events is deleted)\n"));
    let at_start = list_titles(&mut client, OWNER, [0; 4]);
    assert!(at_start.contains("Fetch the states of shop"), "{at_start}");
    assert_eq!(list_titles(&mut client, OWNER, [0, 14, 0, 14]), at_start);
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
    let mut client = open_both(&parent);
    client.open_with(OWNER, "\n");
    let shown = client.all_diagnostics().concat();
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
    let watches =
        json!({ "workspace": { "didChangeWatchedFiles": { "dynamicRegistration": true } } });
    let mut client = start(
        server().env("PATH", parent.path("bin")),
        &parent,
        &BOTH,
        watches,
    );
    client.open(OWNER);
    client.all_diagnostics();
    let [first, second] = [2, 3].map(|version| {
        parent.write("calls", "");
        client.edit(OWNER, version, &[([0; 4], "#\n")]);
        client.save(OWNER, &format!("#\n{}", parent.read(OWNER)));
        client.disk_changed(OWNER);
        client.disk_changed("platform/events/main.tf~");
        client.all_diagnostics();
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
    let mut command = server();
    command.arg("--log").arg(parent.path("log"));
    let mut client = start(&mut command, &parent, &BOTH, json!({}));
    client.all_diagnostics();
    client.finish();
    assert_eq!(count_plans(&parent), 2);
}

fn count_plans(parent: &Example) -> u32 {
    let log = parent.read("log");
    let (before, _) = log.rsplit_once(" plans so far").unwrap();
    before.rsplit(' ').next().unwrap().parse().unwrap()
}

#[test]
fn keys_get_their_findings_while_the_job_is_held_and_one_review_follows() {
    const REFRESH: &str = "workspace/codeLens/refresh";
    let parent = two_repositories();
    parent.write("hold", "");
    let capabilities = json!({ "workspace": { "codeLens": { "refreshSupport": true } } });
    let mut command = server();
    command.env("GANTRYCD_LS_TEST_HOLD", parent.path("hold"));
    command.arg("--log").arg(parent.path("log"));
    let mut client = start(&mut command, &parent, &BOTH, capabilities);
    client.answer_request(REFRESH);
    let tags = "  tags = { \"gantrycd:resource-identity-realm\" = \"a b\" }\n}";
    client.open_with(OWNER, &TOPIC.replace("events", "other").replace('}', tags));
    // The server could otherwise plan this text together with the first key.
    client.receive_diagnostics_of_version(OWNER, 1);
    for version in 2..12 {
        client.edit(OWNER, version, &[([2, 50, 2, 50], "x")]);
        let list = client
            .receive("the key", |it| it["params"]["version"] == version)
            .to_string();
        assert!(
            list.contains("malformed-realm") && !list.contains("breaks-reader"),
            "{list}"
        );
        // Each pause starts a job.
        std::thread::sleep(Duration::from_millis(200));
    }
    fs::remove_file(parent.path("hold")).unwrap();
    assert!(client.all_diagnostics().concat().contains("breaks-reader"));
    client.answer_request(REFRESH);
    // The start plans both stacks, each of the 11 texts one, and the review four. If git delivers the
    // base after the first edit, its stack is planned again. A second review would add two plans.
    let plans = count_plans(&parent);
    assert!(matches!(plans, 17 | 18), "{plans} plans");
}

#[test]
fn a_pull_arrives_in_a_client_that_reports_only_its_own_files() {
    let parent = two_repositories();
    let watches =
        json!({ "workspace": { "didChangeWatchedFiles": { "dynamicRegistration": true } } });
    let mut client = start(&mut server(), &parent, &["platform"], watches);
    assert!(client.all_diagnostics().is_empty());
    add_stack(&parent, "platform/copy", "copy", TOPIC);
    git::commit_all(&parent.path("platform"));
    client.receive("the duplicate", |it| {
        it["params"]["diagnostics"][0]["code"] == "duplicate-identity"
    });
}

#[test]
fn an_installed_module_arrives_in_a_client_that_watches_nothing() {
    let parent = two_repositories();
    let source = "git::https://git.example/acme/topic";
    add_stack(
        &parent,
        "platform/copy",
        "copy",
        &format!("module \"m\" {{\n  source = {source:?}\n}}\n"),
    );
    parent.write("platform/copy/.terraform/modules/m/main.tf", TOPIC);
    let mut client = start(&mut server(), &parent, &["platform"], json!({}));
    assert!(client.all_diagnostics().is_empty());
    let manifest =
        json!({ "Modules": [{ "Key": "m", "Source": source, "Dir": ".terraform/modules/m" }] });
    parent.write(
        "platform/copy/.terraform/modules/modules.json",
        manifest.to_string(),
    );
    client.receive("the duplicate", |it| {
        it["params"]["diagnostics"][0]["code"] == "duplicate-identity"
    });
}

#[test]
fn a_client_without_our_plugin_gets_a_message_in_place_of_the_question() {
    let parent = two_repositories();
    for (name, capabilities) in [
        ("helix", json!({})),
        ("Neovim", json!({ "window": { "showMessage": {} } })),
    ] {
        let mut client = Client::spawn(parent.root());
        let root = uri(&parent.path("shop"));
        client.request("initialize", json!({ "clientInfo": { "name": name }, "capabilities": capabilities, "rootUri": root }));
        client.notify("initialized", json!({}));
        let message = client.receive_advice_to_fetch();
        assert!(
            message.to_string().contains("Fetch the states"),
            "{message}"
        );
    }
}
