//! Refresh in an editor: progress, cancellation, messages, and secrets that never appear.

use std::fs;
use std::process::Command;

use gantrycd_support::client::Client;
use gantrycd_support::states::bucket;
use gantrycd_support::tools::wait_until;
use serde_json::{Value, json};

use crate::refresh::World;

const REFRESH: &str = "workspace/executeCommand";

fn capabilities() -> Value {
    json!({
        "window": { "workDoneProgress": true },
        "workspace": { "didChangeWatchedFiles": { "dynamicRegistration": true } },
    })
}

/// Starts a server that writes a log and a recording.
fn start(world: &World, options: &Value) -> Client {
    let log = world.outside.path("log");
    let record = world.outside.path("record");
    let mut command: Command = world.command(&["--log"]);
    command.arg(log).arg("--record").arg(record);
    let mut client = Client::run(&mut command, world.workspace.root());
    client.initialize_with(&[""], capabilities(), without_data_loss(options.clone()));
    client.notify("initialized", json!({}));
    client.answer_request("client/registerCapability");
    client
}

/// The states have a queue without a block. Its finding would arrive at any time after a refresh.
fn without_data_loss(mut settings: Value) -> Value {
    settings["checks"]["data-loss"] = json!("off");
    settings
}

fn refresh_command(argument: &Value) -> Value {
    json!({ "command": "gantrycd.refresh", "arguments": [argument] })
}

/// The token of the next progress report.
fn receive_token(client: &mut Client) -> Value {
    client.answer_request("window/workDoneProgress/create")["token"].clone()
}

/// All messages of a progress report.
fn receive_progress(client: &mut Client, token: &Value) -> Vec<Value> {
    let mut receive_message = Vec::new();
    loop {
        let next = client.receive("progress", |it| {
            it["method"] == "$/progress" && it["params"]["token"] == *token
        });
        let value = next["params"]["value"].clone();
        let ends = value["kind"] == "end";
        receive_message.push(value);
        if ends {
            return receive_message;
        }
    }
}

fn receive_answer(client: &mut Client, id: i64) -> Value {
    client.receive("an answer", |it| {
        it.get("method").is_none() && it["id"] == id
    })
}

fn receive_message(client: &mut Client) -> (u64, String) {
    let receive_message = client.receive("a message", |it| it["method"] == "window/showMessage");
    let params = &receive_message["params"];
    let kind = params["type"].as_u64().unwrap();
    (kind, params["message"].as_str().unwrap().to_owned())
}

#[test]
fn refreshed_states_are_used_immediately() {
    let world = World::new(&["a", "b", "c"]);
    for stack in ["a", "b"] {
        world.state(stack, &bucket("arn:aws:s3:::shared", 5));
    }
    world.set_behaviour("c", "uninitialised");
    let mut client = start(&world, &json!(null));
    client.open("a/main.tf");
    let (before, _) = client.hover("a/main.tf", 3, 12).unwrap();
    assert_eq!(
        before,
        "Its identity needs values that are unknown here.  \n\
         Stack `a` has no state: run `gantrycd-ls init`"
    );

    let id = client.send_request(REFRESH, refresh_command(&json!({ "stacks": "all" })));
    let token = receive_token(&mut client);
    let messages = receive_progress(&mut client, &token);
    assert_eq!(messages[0]["title"], "gantrycd: refreshing states");
    assert_eq!(messages[0]["cancellable"], true);
    assert_eq!(messages[0]["percentage"], 0);
    for it in &messages[1..messages.len() - 1] {
        assert!(
            it["message"].as_str().unwrap().ends_with("of 3 stacks"),
            "{it}"
        );
    }
    let reason = "c: not initialised: run `tofu init` in c, or set `backend_files` or \
                  `backend_config` in gantrycd.hcl: Error: Backend initialization \
                  required, please run \"tofu init\"";
    let summary = "2 of 3 stacks refreshed, 1 failed (1 not initialised)";
    assert_eq!(
        receive_message(&mut client),
        (
            2,
            format!("gantrycd: A state was not fetched. {reason}. {summary}.")
        )
    );
    assert_eq!(
        client.receive_log_message(),
        format!("refresh: {summary}\n{reason}")
    );
    let result = receive_answer(&mut client, id)["result"].clone();
    assert_eq!(result["summary"], summary);
    assert_eq!(
        (&result["refreshed"], &result["cancelled"]),
        (&json!(2), &json!(false))
    );
    assert_eq!(result["failed"][0]["stack"], "c");
    assert_eq!(result["failed"][0]["kind"], "not initialised");

    let (hover, _) = client.hover("a/main.tf", 3, 12).unwrap();
    assert!(hover.contains("Identity `arn:aws:s3:::shared`"), "{hover}");
    assert!(
        hover.contains("Also managed by [`aws_s3_bucket.b` of `b`]"),
        "{hover}"
    );
    let recorded = "Recorded in the state of stack `a`, serial 5, stored less than a minute ago";
    assert!(hover.contains(recorded), "{hover}");
    for file in ["a/main.tf", "b/main.tf"] {
        let found = client.receive_diagnostics(file).to_string();
        assert!(
            found.contains("error duplicate-identity 3:0-3:28"),
            "{found}"
        );
    }

    let status = json!({ "command": "gantrycd.status", "arguments": [] });
    let status = client.request(REFRESH, status);
    let a = &status["stacks"][0];
    assert_eq!(
        (&a["name"], &a["state"]["serial"]),
        (&json!("a"), &json!(5))
    );
    assert_eq!(a["state"]["path"], ".gantrycd/state/a.json");
    assert_eq!(a["state"]["is_old"], false);
    assert!(a["state"]["cached_at"].as_u64().unwrap() > 1_700_000_000);
    assert_eq!(status["stacks"][2]["state"], json!(null));
    client.finish();
    world.expect_no_secrets();
    for written in ["log", "record"] {
        let written = fs::read_to_string(world.outside.path(written)).unwrap();
        assert!(written.contains("executeCommand") && !written.contains("not-a-real-secret"));
    }
}

#[test]
fn a_cancelled_refresh_stops_all_its_processes() {
    let world = World::new(&["a", "b", "c"]);
    let settings = "states {\n  timeout_seconds = 3600\n}\n";
    world.workspace.write("gantrycd.hcl", settings);
    for stack in ["a", "b", "c"] {
        world.set_behaviour(stack, "fork-and-hang");
    }
    let mut client = start(&world, &json!(null));
    let by_progress = |client: &mut Client, _: i64, token: &Value| {
        client.notify("window/workDoneProgress/cancel", json!({ "token": token }));
    };
    let by_request = |client: &mut Client, id: i64, _: &Value| {
        client.notify("$/cancelRequest", json!({ "id": id }));
    };
    type Cancels<'a> = &'a dyn Fn(&mut Client, i64, &Value);
    let ways: [(Cancels, bool); 2] = [(&by_progress, false), (&by_request, true)];
    for (cancel, is_refused) in ways {
        let id = client.send_request(
            REFRESH,
            refresh_command(&json!({ "stacks": ["a", "b", "c"] })),
        );
        let token = receive_token(&mut client);
        wait_for_calls(&world, 3);
        cancel(&mut client, id, &token);
        receive_progress(&mut client, &token);
        let (kind, message) = receive_message(&mut client);
        assert_eq!(kind, 3);
        assert_eq!(message, "gantrycd: 0 of 3 stacks refreshed, 3 cancelled");
        let answer = receive_answer(&mut client, id);
        if is_refused {
            assert_eq!(answer["error"]["code"], -32800)
        } else {
            assert_eq!(answer["result"]["cancelled"], true)
        }
        world.expect_no_processes();
    }
    // the server exits during a refresh
    client.send_request(REFRESH, refresh_command(&json!({ "stacks": ["a"] })));
    receive_token(&mut client);
    wait_for_calls(&world, 1);
    client.close_input();
    world.expect_no_processes();
}

fn wait_for_calls(world: &World, times: usize) {
    wait_until("the tool has started", || world.call_count() >= times);
    world.take_calls();
}

#[test]
fn an_untrusted_workspace_runs_no_tools() {
    let world = World::new(&["a"]);
    let on = json!({
        "trusted": false,
        "gantrycd": { "states": { "refresh_on_save": true, "refresh_interval_minutes": 1 } },
    });
    let mut client = start(&world, &on);
    client.open("a/main.tf");
    client.hover("a/main.tf", 3, 12);
    let refused = client.send_request(REFRESH, refresh_command(&json!({ "stacks": "all" })));
    let refused = receive_answer(&mut client, refused);
    assert_eq!(
        refused["error"]["message"],
        "this workspace is not trusted, so gantrycd-ls does not run programs in it"
    );
    save(&mut client, &world);
    client.hover("a/main.tf", 3, 12);
    assert_eq!(world.take_calls(), [""; 0]);
    client.finish();
    assert!(!world.workspace.path(".gantrycd").exists());
}

fn save(client: &mut Client, world: &World) {
    let uri = gantrycd_support::client::uri(&world.workspace.path("a/main.tf"));
    client.notify(
        "textDocument/didSave",
        json!({ "textDocument": { "uri": uri } }),
    );
}

#[test]
fn states_are_refreshed_on_save_only_if_the_user_enables_it() {
    let world = World::new(&["a", "b"]);
    // a repository cannot enable it
    let file = "states {\n  refresh_on_save = true\n}\n";
    world.workspace.write("gantrycd.hcl", file);
    let mut client = start(&world, &json!(null));
    let found = client.receive_diagnostics("gantrycd.hcl");
    assert_eq!(
        found.diagnostics[0]["message"],
        "`refresh_on_save` can only be set in an editor's settings\nit is ignored"
    );
    client.open("a/main.tf");
    save(&mut client, &world);
    client.hover("a/main.tf", 3, 12);
    assert_eq!(world.take_calls(), [""; 0]);

    let settings = without_data_loss(json!({ "states": { "refresh_on_save": true } }));
    client.configure(json!({ "gantrycd": settings }));
    client.hover("a/main.tf", 3, 12);
    save(&mut client, &world);
    let token = receive_token(&mut client);
    receive_progress(&mut client, &token);
    let asked = world.take_calls();
    assert_eq!(
        asked,
        ["a|state pull -no-color|default|1|0"],
        "of its stack alone"
    );
    let (hover, _) = client.hover("a/main.tf", 3, 12).unwrap();
    assert!(hover.contains("Identity `arn:aws:s3:::a`"), "{hover}");
    client.finish();
}

#[test]
fn invalid_commands_and_arguments_are_refused() {
    let world = World::new(&["a"]);
    let mut client = start(&world, &json!(null));
    for (command, argument) in [
        ("gantrycd.refresh", json!({ "stacks": "some" })),
        ("gantrycd.refresh", json!({ "stacks": ["nope"] })),
        ("gantrycd.nothing", json!(null)),
    ] {
        let params = json!({ "command": command, "arguments": [argument] });
        assert_eq!(client.request_error(REFRESH, params), -32602);
    }
    // with the client's own progress token, and without arguments
    let params = json!({ "command": "gantrycd.refresh", "workDoneToken": "mine" });
    let id = client.send_request(REFRESH, params);
    let messages = receive_progress(&mut client, &json!("mine"));
    assert_eq!(messages[0]["kind"], "begin");
    assert_eq!(
        receive_message(&mut client),
        (3, "gantrycd: 1 of 1 stack refreshed".to_owned())
    );
    assert_eq!(receive_answer(&mut client, id)["result"]["refreshed"], 1);
    client.finish();
}

#[test]
fn a_stack_without_a_state_is_recorded_and_its_workspaces_are_named() {
    let world = World::new(&["a"]);
    world.set_behaviour("a", "nothing");
    let mut client = start(&world, &json!(null));
    let mut refresh = |argument: Value| {
        let id = client.send_request(REFRESH, refresh_command(&argument));
        let token = receive_token(&mut client);
        receive_progress(&mut client, &token);
        let (kind, _) = receive_message(&mut client);
        if kind == 2 {
            client.receive_log_message();
        }
        let result = receive_answer(&mut client, id)["result"].clone();
        let status = json!({ "command": "gantrycd.status", "arguments": [] });
        (result, client.request(REFRESH, status)["stacks"][0].clone())
    };
    let (result, stack) = refresh(json!({}));
    let message = result["failed"][0]["message"].as_str().unwrap();
    assert!(message.contains("it has dev"), "{message}");
    assert!(stack["never_applied"].is_null());
    let (result, stack) = refresh(json!({ "workspaces": "all" }));
    assert_eq!(result["failed"], json!([]));
    assert!(stack["never_applied"]["checked_at"].is_u64(), "{stack}");
    client.finish();
}

#[test]
fn a_state_counts_again_when_the_edit_of_its_key_is_undone() {
    let world = World::new(&["a"]);
    let text = |key: &str| {
        format!("terraform {{\n  backend \"gcs\" {{\nbucket = \"b\"\nprefix = \"{key}\"\n}}\n}}\n")
    };
    world.workspace.write("a/main.tf", text("a"));
    let state = world.outside.path("states/a.json");
    world.run(&["import-state", "a", state.to_str().unwrap()]);
    let mut client = start(&world, &json!(null));
    client.open("a/main.tf");
    for (version, key) in [(2, "other"), (3, "a")] {
        client.edit("a/main.tf", version, &[([0, 0, 6, 0], &text(key))]);
        let status = json!({ "command": "gantrycd.status", "arguments": [] });
        let status = client.request(REFRESH, status);
        assert_eq!(status["stacks"][0]["state"].is_object(), key == "a");
        let pushed = client.receive_diagnostics_of_version("a/main.tf", version);
        let is_abandoned = pushed.to_string().contains("abandoned-state");
        assert_eq!(is_abandoned, key != "a", "{pushed}");
    }
    client.finish();
}
