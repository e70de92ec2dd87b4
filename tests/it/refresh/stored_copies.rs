//! Tests that cached state is only considered current if it is undamaged and the backend hasn't
//! contradicted it.
//!
//! The backend is the fake `tofu` of a `World`, which lists the Terraform workspaces in the file
//! `workspaces`, and prints `states/a.json` as the state of stack `a`. `bucket(arn, serial)` builds
//! a state that contains this bucket, and derives its lineage from the ARN.

use std::fs;

use gantrycd_support::states::bucket;
use serde_json::{Value, json};

use crate::refresh::{World, arn};

/// A command that exits with 2 if any cached state is missing, outdated or unreadable.
const REQUIRE_STATES: [&str; 2] = ["check", "--require-states"];

const CACHED_STATE: &str = ".gantrycd/state/a.json";

/// Creates the stack `a`, and caches its state at serial 7.
fn refreshed() -> World {
    let world = World::new(&["a"]);
    world.outside.write("workspaces", "* default\n");
    // The state also has a queue, which the next apply would otherwise destroy.
    world
        .workspace
        .write("a/queue.tf", "resource \"aws_sqs_queue\" \"q\" {}\n");
    world.state("a", &bucket(&arn("a"), 7));
    assert_eq!(world.run(&["refresh", "a"]).code, Some(0));
    assert_eq!(world.run(&REQUIRE_STATES).code, Some(0));
    world
}

#[track_caller]
fn expect_outdated(world: &World, stack: &str) {
    let checked = world.run(&REQUIRE_STATES);
    let reason = format!("the cached state of stack `{stack}` is outdated");
    assert!(
        checked.code == Some(2) && checked.err.contains(&reason),
        "{checked:?}"
    );
}

#[test]
fn cached_state_is_kept_but_marked_outdated_if_remote_state_is_older_unrelated_or_gone() {
    let world = refreshed();
    let mut other_lineage = bucket(&arn("other"), 9);
    other_lineage["lineage"] = json!("another");
    let mut older = bucket(&arn("other"), 6);
    older["lineage"] = bucket(&arn("a"), 7)["lineage"].take();
    // The backend returns an older serial, another lineage, or no state at all.
    for contradiction in [older.to_string(), other_lineage.to_string(), String::new()] {
        world.outside.write("states/a.json", contradiction);
        world.run(&["refresh", "a"]);
        expect_outdated(&world, "a");
        // `export` still lists the bucket from the cached state.
        assert!(world.run(&["export"]).out.contains(&arn("a")));

        // Once the backend agrees again, the cached state is current.
        world.state("a", &bucket(&arn("a"), 7));
        assert_eq!(world.run(&["refresh"]).out, "1 of 1 stack refreshed\n");
        assert_eq!(world.run(&REQUIRE_STATES).code, Some(0));
    }
    // A failed fetch says nothing about the state, so the cache stays current.
    world.set_behavior("a", "fail");
    assert_eq!(world.run(&["refresh", "a"]).code, Some(1));
    assert_eq!(world.run(&REQUIRE_STATES).code, Some(0));
}

#[test]
fn state_cached_by_an_older_release_can_be_marked_outdated() {
    let world = refreshed();
    // Older releases didn't write the `outdated` field.
    let without_flag = world
        .workspace
        .read(CACHED_STATE)
        .replace("\"outdated\":false,", "");
    world.workspace.write(CACHED_STATE, without_flag);
    assert_eq!(world.run(&REQUIRE_STATES).code, Some(0));
    // An older serial in the backend contradicts the cached state.
    world.state("a", &bucket(&arn("a"), 6));
    world.run(&["refresh", "a"]);
    expect_outdated(&world, "a");
    let status = world.run(&["status"]).out;
    assert!(
        status.contains("serial 7, cached ") && status.contains(", outdated;"),
        "{status}"
    );
    let status: Value = world.run(&["status", "--format=json"]).out.parse().unwrap();
    assert_eq!(status["stacks"][0]["state"]["is_outdated"], true);
}

#[test]
fn cached_state_is_marked_outdated_if_newer_state_cannot_be_saved() {
    let world = refreshed();
    let mut newer = bucket(&arn("a"), 8);
    // A long output name makes the cache file exceed the size limit below.
    newer["outputs"]["x".repeat(4096)] = json!({ "value": 1, "type": "number" });
    world.state("a", &newer);
    // Simulate a full disk, by making any write beyond a file's first block fail.
    let script = r#"trap '' XFSZ; ulimit -f 1; exec "$0" refresh a"#;
    let mut shell = std::process::Command::new("sh");
    shell
        .args(["-c", script, env!("CARGO_BIN_EXE_gantrycd-ls")])
        .current_dir(world.workspace.root())
        .env_clear()
        .env("PATH", world.path())
        .env("GANTRYCD_LS_NO_CACHE", "1");
    let run = crate::refresh::run_binary(&mut shell);
    assert!(run.out.contains("1 not saved"), "{run:?}");
    expect_outdated(&world, "a");
}

#[test]
fn cached_state_is_marked_outdated_when_terraform_workspaces_are_added_or_deleted() {
    let world = World::new(&["a"]);
    // Cache the workspaces `default` and `dev`, and then delete `dev` from the backend.
    world.run(&["refresh", "a", "--all-workspaces"]);
    world.outside.write("workspaces", "* default\n");
    world.run(&["refresh", "a", "--all-workspaces"]);
    expect_outdated(&world, "a@dev");

    // Start over with a stack that was never applied, and then gains a `prod` workspace.
    fs::remove_dir_all(world.workspace.path(".gantrycd")).unwrap();
    world.set_behavior("a", "nothing");
    world.run(&["refresh", "a"]);
    assert_eq!(world.run(&REQUIRE_STATES).code, Some(0));
    world.outside.write("workspaces", "* default\n  prod\n");
    world.run(&["refresh", "a"]);
    expect_outdated(&world, "a");
}

#[test]
fn cached_state_with_a_wrong_checksum_is_rejected_and_fetched_again() {
    let world = refreshed();
    let stored = world.workspace.read(CACHED_STATE);
    let mut emptied: Value = stored.parse().unwrap();
    emptied["resources"] = json!([]);
    // Without updating the checksum, change the bucket's ARN or remove all resources.
    let other_arn = stored.replace(":::a\"", ":::z\"");
    for damaged in [other_arn, emptied.to_string()] {
        world.workspace.write(CACHED_STATE, damaged);
        let checked = world.run(&REQUIRE_STATES);
        assert!(
            checked.code == Some(2) && checked.out.contains("its `checksum` doesn't match"),
            "{checked:?}"
        );
        assert_eq!(world.run(&["refresh"]).out, "1 of 1 stack refreshed\n");
        assert_eq!(world.run(&REQUIRE_STATES).code, Some(0));
    }
    // The checksum is optional, and isn't affected by whitespace.
    emptied.as_object_mut().unwrap().remove("checksum");
    let reformatted = stored.replace('\n', "\r\n").replace("\":", "\": ") + "\n";
    for valid in [emptied.to_string(), reformatted] {
        world.workspace.write(CACHED_STATE, valid);
        assert_eq!(world.run(&REQUIRE_STATES).code, Some(0));
    }
}
