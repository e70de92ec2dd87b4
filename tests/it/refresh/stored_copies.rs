//! Tests that cached state is only considered current if it is undamaged and the backend hasn't
//! contradicted it.

use std::fs;

use gantrycd_support::states::bucket;
use serde_json::{Value, json};

use crate::refresh::{World, arn};

const REQUIRE: [&str; 2] = ["check", "--require-states"];

const COPY: &str = ".gantrycd/state/a.json";

fn refreshed() -> World {
    let world = World::new(&["a"]);
    world.outside.write("workspaces", "* default\n");
    world.state("a", &bucket(&arn("a"), 7));
    assert_eq!(world.run(&["refresh", "a"]).code, Some(0));
    assert_eq!(world.run(&REQUIRE).code, Some(0));
    world
}

#[track_caller]
fn expect_outdated(world: &World, stack: &str) {
    let checked = world.run(&REQUIRE);
    let reason = format!("the cached state of stack `{stack}` is outdated");
    assert!(
        checked.code == Some(2) && checked.err.contains(&reason),
        "{checked:?}"
    );
}

#[test]
fn a_contradicted_copy_stays_but_is_outdated_until_a_refresh_succeeds() {
    let world = refreshed();
    let mut other_lineage = bucket(&arn("other"), 9);
    other_lineage["lineage"] = json!("another");
    let older = bucket(&arn("other"), 6)
        .to_string()
        .replace("of arn:aws:s3:::other", "of arn:aws:s3:::a");
    for contradiction in [older, other_lineage.to_string(), String::new()] {
        world.outside.write("states/a.json", contradiction);
        world.run(&["refresh", "a"]);
        expect_outdated(&world, "a");
        assert!(world.run(&["export"]).out.contains(&arn("a")));

        world.state("a", &bucket(&arn("a"), 7));
        assert_eq!(world.run(&["refresh"]).out, "1 of 1 stack refreshed\n");
        assert_eq!(world.run(&REQUIRE).code, Some(0));
    }
    // An error says nothing about the state.
    world.set_behaviour("a", "fail");
    assert_eq!(world.run(&["refresh", "a"]).code, Some(1));
    assert_eq!(world.run(&REQUIRE).code, Some(0));
}

#[test]
fn the_copy_of_an_older_release_is_marked_too() {
    let world = refreshed();
    let without_flag = world
        .workspace
        .read(COPY)
        .replace("\"outdated\":false,", "");
    world.workspace.write(COPY, without_flag);
    assert_eq!(world.run(&REQUIRE).code, Some(0));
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
fn a_copy_is_outdated_if_the_newer_state_cannot_be_written() {
    let world = refreshed();
    let mut newer = bucket(&arn("a"), 8);
    newer["outputs"]["x".repeat(4096)] = json!({ "value": 1, "type": "number" });
    world.state("a", &newer);
    // As on a full disk, a write beyond the first block of a file fails.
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
fn a_deleted_workspace_and_a_first_apply_elsewhere_outdate_their_records() {
    let world = World::new(&["a"]);
    world.run(&["refresh", "a", "--all-workspaces"]);
    world.outside.write("workspaces", "* default\n");
    world.run(&["refresh", "a", "--all-workspaces"]);
    expect_outdated(&world, "a@dev");

    fs::remove_dir_all(world.workspace.path(".gantrycd")).unwrap();
    world.set_behaviour("a", "nothing");
    world.run(&["refresh", "a"]);
    assert_eq!(world.run(&REQUIRE).code, Some(0));
    world.outside.write("workspaces", "* default\n  prod\n");
    world.run(&["refresh", "a"]);
    expect_outdated(&world, "a");
}

#[test]
fn a_copy_with_a_wrong_checksum_is_unreadable_and_is_fetched_again() {
    let world = refreshed();
    let stored = world.workspace.read(COPY);
    let mut emptied: Value = stored.parse().unwrap();
    emptied["resources"] = json!([]);
    for damaged in [stored.replace(":::a\"", ":::z\""), emptied.to_string()] {
        world.workspace.write(COPY, damaged);
        let checked = world.run(&REQUIRE);
        assert!(
            checked.code == Some(2) && checked.out.contains("its `checksum` doesn't match"),
            "{checked:?}"
        );
        assert_eq!(world.run(&["refresh"]).out, "1 of 1 stack refreshed\n");
        assert_eq!(world.run(&REQUIRE).code, Some(0));
    }
    emptied.as_object_mut().unwrap().remove("checksum");
    let reformatted = stored.replace('\n', "\r\n").replace("\":", "\": ") + "\n";
    for valid in [emptied.to_string(), reformatted] {
        world.workspace.write(COPY, valid);
        assert_eq!(world.run(&REQUIRE).code, Some(0));
    }
}
