//! Tests for fetching state from the language server, with its `gantrycd.refresh` command or on
//! save: progress reports, cancellation, messages, and how the fetched state is then used.
//!
//! A `World` is a repository (`workspace`) plus a fake `tofu` that prints each stack's state and
//! keeps its files in `outside`. Every stack's `main.tf` has an `s3` backend and `aws_s3_bucket.b`.
//! `world.set_behavior` makes `tofu` fail, hang or print nothing for one stack.

use std::fs;
use std::time::Duration;

use gantrycd_support::states::bucket;
use gantrycd_support::test_editor::{FileEvents, Hold, TestEditor};
use indoc::{formatdoc, indoc};
use serde_json::{Value, json};

use crate::refresh::World;
use crate::refresh::editor_steps::{assert_no_message, position_of, refresh, take_message};

const EXECUTE: &str = "workspace/executeCommand";

// LSP error codes.
const INVALID_PARAMS: i64 = -32602;
const REQUEST_CANCELLED: i64 = -32800;

/// Starts a language server with these editor `settings`. It writes a log and a recording of the
/// session, and receives no file events, so it must reload the state that it fetches by itself.
fn start(world: &World, settings: &Value) -> TestEditor {
    let log = world.outside.path("log");
    let record = world.outside.path("record");
    let mut command = world.command(&["--log"]);
    command.arg(log).arg("--record").arg(record);
    TestEditor::builder(world.workspace.root())
        .command(command)
        .capabilities(json!({ "window": { "workDoneProgress": true } }))
        .settings(without_data_loss(settings.clone()))
        .file_events(FileEvents::Manual)
        .start()
}

/// Turns off the `data-loss` check, which would report the queue that is in each test state but not
/// in the configuration.
fn without_data_loss(mut settings: Value) -> Value {
    settings["checks"]["data-loss"] = json!("off");
    settings
}

/// Returns the token of the progress report that the server has just created.
fn take_progress_token(editor: &mut TestEditor) -> Value {
    let created = editor.take("window/workDoneProgress/create");
    assert_eq!(created.len(), 1, "{created:?}");
    created[0]["token"].clone()
}

/// Takes all messages of a progress report, which must have ended.
fn take_progress(editor: &mut TestEditor, token: &Value) -> Vec<Value> {
    let mut messages = Vec::new();
    for mut progress in editor.take("$/progress") {
        assert_eq!(progress["token"], *token);
        messages.push(progress["value"].take());
    }
    assert_eq!(messages.last().unwrap()["kind"], "end");
    messages
}

/// Returns the stacks that the `gantrycd.status` command reports.
fn list_stacks(editor: &mut TestEditor) -> Value {
    editor.execute("gantrycd.status", json!([])).unwrap()["stacks"].take()
}

/// Returns the hover text for the bucket in stack `a`.
fn hover_bucket(editor: &mut TestEditor) -> String {
    let (line, column) = position_of(editor, "a/main.tf", "aws_s3_bucket");
    editor.hover("a/main.tf", line, column).unwrap().0
}

#[test]
fn fetched_state_updates_hovers_and_diagnostics_immediately() {
    let world = World::new(&["a", "b", "c"]);
    // `a` and `b` manage the same bucket, in states with serial 5, and fetching `c` fails.
    for stack in ["a", "b"] {
        world.state(stack, &bucket("arn:aws:s3:::shared", 5));
    }
    world.set_behavior("c", "uninitialised");
    let mut editor = start(&world, &json!(null));
    editor.open("a/main.tf");
    let before = hover_bucket(&mut editor);
    assert!(
        before.starts_with("Incomplete ID") && before.contains("`gantrycd-ls init`"),
        "{before}"
    );

    let result = refresh(&mut editor, json!({ "stacks": "all" }));
    let token = take_progress_token(&mut editor);
    let messages = take_progress(&mut editor, &token);
    assert_eq!(messages[0]["title"], "gantrycd: fetching state");
    assert_eq!(messages[0]["cancellable"], true);
    assert_eq!(messages[0]["percentage"], 0);
    // The messages between `begin` and `end` count the stacks.
    for report in &messages[1..messages.len() - 1] {
        assert!(
            report["message"].as_str().unwrap().ends_with("of 3 stacks"),
            "{report}"
        );
    }
    let reason = "not initialized: run `tofu init` in c, or set `backend_files` or \
                  `backend_config` in gantrycd.hcl: Error: Backend initialization required, please \
                  run \"tofu init\"";
    let summary = "2 of 3 stacks refreshed, 1 failed (1 not initialized)";
    assert_eq!(
        editor.take_notices(),
        [format!(
            "warning: gantrycd: Couldn't fetch state for stack `c`. Reason: {reason}. {summary}."
        )]
    );
    assert_eq!(
        editor.take_log(),
        [format!("warning: refresh: {summary}\nc: {reason}")]
    );
    assert_eq!(result["summary"], summary);
    assert_eq!(
        (&result["refreshed"], &result["cancelled"]),
        (&json!(2), &json!(false))
    );
    assert_eq!(result["failed"][0]["stack"], "c");
    // Clients may match on `kind`, so it keeps the British spelling that it was released with.
    assert_eq!(result["failed"][0]["kind"], "not initialised");

    // The hover and the diagnostics now use the fetched state.
    let hover = hover_bucket(&mut editor);
    assert!(hover.contains("Identity `arn:aws:s3:::shared`"), "{hover}");
    assert!(
        hover.contains("Also managed by [`aws_s3_bucket.b` in stack `b`]"),
        "{hover}"
    );
    assert!(!hover.contains("cached"), "{hover}");
    for file in ["a/main.tf", "b/main.tf"] {
        // The range is that of `resource "aws_s3_bucket" "b"`.
        let found = editor.diagnostics(file).to_string();
        assert!(
            found.contains("error duplicate-identity 3:0-3:28"),
            "{found}"
        );
    }

    // The status shows cached state for `a`, but not for `c`.
    let stacks = list_stacks(&mut editor);
    let a = &stacks[0];
    assert_eq!(
        (&a["name"], &a["state"]["serial"]),
        (&json!("a"), &json!(5))
    );
    assert_eq!(a["state"]["path"], ".gantrycd/state/a.json");
    assert_eq!(a["state"]["is_old"], false);
    // `cached_at` is a plausible Unix time.
    assert!(a["state"]["cached_at"].as_u64().unwrap() > 1_700_000_000);
    assert_eq!(stacks[2]["state"], json!(null));
    editor.finish();
    world.expect_no_secrets();
    // The log and the recording cover the command, but not the secret that is in every state.
    for file in ["log", "record"] {
        let written = fs::read_to_string(world.outside.path(file)).unwrap();
        assert!(written.contains("executeCommand") && !written.contains("not-a-real-secret"));
    }
}

#[test]
fn a_cancelled_refresh_stops_all_its_processes() {
    let world = World::new(&["a", "b", "c"]);
    let settings = indoc! {"
        states {
          timeout_seconds = 3600
        }
    "};
    world.workspace.write("gantrycd.hcl", settings);
    for stack in ["a", "b", "c"] {
        world.set_behavior(stack, "fork-and-hang");
    }
    let mut editor = start(&world, &json!(null));
    // The user can cancel either the progress report or the LSP request.
    for cancels_request in [false, true] {
        let id = start_hanging_refresh(&mut editor, &world, &["a", "b", "c"]);
        let token = take_progress_token(&mut editor);
        if cancels_request {
            editor.cancel(id);
        } else {
            editor.notify("window/workDoneProgress/cancel", json!({ "token": token }));
        }
        editor.release(Hold::Network);
        take_progress(&mut editor, &token);
        assert_eq!(
            editor.take_notices(),
            ["information: gantrycd: 0 of 3 stacks refreshed, 3 canceled"]
        );
        let answer = editor.answer(id);
        if cancels_request {
            assert_eq!(answer.unwrap_err()["code"], REQUEST_CANCELLED);
        } else {
            assert_eq!(answer.unwrap()["cancelled"], true);
        }
        world.expect_no_processes();
    }
    // The processes are also stopped if the server exits during a refresh.
    start_hanging_refresh(&mut editor, &world, &["a"]);
    editor.connection.close_input();
    world.expect_no_processes();
}

/// Requests a refresh, waits until `tofu` is running for every stack, and returns the request ID.
fn start_hanging_refresh(editor: &mut TestEditor, world: &World, stacks: &[&str]) -> i64 {
    // Keep the test editor from waiting for the fetch, which never ends.
    editor.hold(Hold::Network);
    let params = json!({ "command": "gantrycd.refresh", "arguments": [{ "stacks": stacks }] });
    let id = editor.send_request(EXECUTE, params);
    editor.wait_until("the tools have started", |_| {
        world.call_count() == stacks.len()
    });
    world.take_calls();
    id
}

#[test]
fn untrusted_workspace_never_runs_tofu() {
    let world = World::new(&["a"]);
    let settings = json!({
        "trusted": false,
        "gantrycd": { "states": { "refresh_on_save": true, "refresh_interval_minutes": 1 } },
    });
    let mut editor = start(&world, &settings);
    editor.open("a/main.tf");
    let refused = editor.execute("gantrycd.refresh", json!([{ "stacks": "all" }]));
    assert_eq!(
        refused.unwrap_err()["message"],
        "this workspace is not trusted, so gantrycd-ls does not run programs in it"
    );
    editor.save("a/main.tf");
    editor.advance(Duration::from_secs(5 * 60));
    assert_no_message(&mut editor);
    assert_eq!(world.take_calls(), [""; 0]);
    editor.finish();
    assert!(!world.workspace.path(".gantrycd").exists());
}

#[test]
fn states_are_refreshed_on_save_only_if_the_user_enables_it() {
    let world = World::new(&["a", "b"]);
    // The setting has no effect in the repository's own `gantrycd.hcl`.
    let file = indoc! {"
        states {
          refresh_on_save = true
        }
    "};
    world.workspace.write("gantrycd.hcl", file);
    let mut editor = start(&world, &json!(null));
    let found = editor.diagnostics("gantrycd.hcl");
    assert_eq!(
        found.list[0]["message"],
        "`refresh_on_save` can only be set in your editor's settings\nit is ignored"
    );
    editor.open("a/main.tf");
    editor.save("a/main.tf");
    editor.settle();
    assert_eq!(world.take_calls(), [""; 0]);

    let settings = without_data_loss(json!({ "states": { "refresh_on_save": true } }));
    editor.configure(json!({ "gantrycd": settings }));
    editor.settle();
    editor.save("a/main.tf");
    let token = take_progress_token(&mut editor);
    take_progress(&mut editor, &token);
    let calls = world.take_calls();
    // Each call is logged as `STACK|ARGUMENTS|TF_WORKSPACE|TF_IN_AUTOMATION|TF_INPUT`.
    assert_eq!(
        calls,
        ["a|state pull -no-color|default|1|0"],
        "only the stack of the saved file is fetched"
    );
    let hover = hover_bucket(&mut editor);
    assert!(hover.contains("Identity `arn:aws:s3:::a`"), "{hover}");
    assert_no_message(&mut editor);
    editor.finish();
}

#[test]
fn execute_command_rejects_an_unknown_command_or_stack_but_accepts_omitted_arguments() {
    let world = World::new(&["a"]);
    let mut editor = start(&world, &json!(null));
    for (command, argument) in [
        // `stacks` must be a list of existing stacks, or a keyword such as `all`.
        ("gantrycd.refresh", json!({ "stacks": "some" })),
        ("gantrycd.refresh", json!({ "stacks": ["nope"] })),
        ("gantrycd.nothing", json!(null)),
    ] {
        let refusal = editor.execute(command, json!([argument])).unwrap_err();
        assert_eq!(refusal["code"], INVALID_PARAMS);
    }
    // A request without arguments is valid, and may bring its own progress token.
    let params = json!({ "command": "gantrycd.refresh", "workDoneToken": "mine" });
    assert_eq!(editor.request(EXECUTE, params)["refreshed"], 1);
    assert!(editor.take("window/workDoneProgress/create").is_empty());
    let messages = take_progress(&mut editor, &json!("mine"));
    assert_eq!(messages[0]["kind"], "begin");
    assert_eq!(
        editor.take_notices(),
        ["information: gantrycd: 1 of 1 stack refreshed"]
    );
    editor.finish();
}

#[test]
fn stack_is_shown_as_never_applied_only_once_all_its_workspaces_are_known_to_be_empty() {
    let world = World::new(&["a"]);
    // `tofu` prints no state, and lists the Terraform workspaces `default` and `dev`.
    world.set_behavior("a", "nothing");
    let mut editor = start(&world, &json!(null));
    let mut fetch = |argument: Value| {
        let result = refresh(&mut editor, argument);
        take_message(&mut editor);
        (result, list_stacks(&mut editor)[0].take())
    };
    // `default` has no state, but the resources might be in `dev`.
    let (result, stack) = fetch(json!({}));
    let message = result["failed"][0]["message"].as_str().unwrap();
    assert!(message.contains("the backend has `dev`"), "{message}");
    assert!(stack["never_applied"].is_null());
    // Fetching all workspaces shows that `dev` has no state either.
    let (result, stack) = fetch(json!({ "workspaces": "all" }));
    assert_eq!(result["failed"], json!([]));
    assert!(stack["never_applied"]["checked_at"].is_u64(), "{stack}");
    editor.finish();
}

#[test]
fn cached_state_is_used_again_when_a_backend_edit_is_undone() {
    let world = World::new(&["a"]);
    let text = |prefix: &str| {
        formatdoc! {r#"
            terraform {{
              backend "gcs" {{
                bucket = "b"
                prefix = "{prefix}"
              }}
            }}
        "#}
    };
    world.workspace.write("a/main.tf", text("a"));
    let state = world.outside.path("states/a.json");
    world.run(&["import-state", "a", state.to_str().unwrap()]);
    let mut editor = start(&world, &json!(null));
    editor.open("a/main.tf");
    // With another prefix, the cached state is no longer the stack's, and is reported as abandoned.
    for (prefix, is_original) in [("other", false), ("a", true)] {
        editor.set_text("a/main.tf", &text(prefix));
        assert_eq!(
            list_stacks(&mut editor)[0]["state"].is_object(),
            is_original
        );
        let found = editor.diagnostics("a/main.tf");
        let is_abandoned = found.to_string().contains("abandoned-state");
        assert_eq!(is_abandoned, !is_original, "{found}");
    }
    editor.finish();
}
