//! Tests for stacks whose backend has no state, or only has state in other Terraform workspaces. If
//! there is none at all, `refresh` caches a record that the stack was never applied. The later
//! tests cover state that was cached before the backend's key changed or a workspace was deleted.
//!
//! Most tests use the fake `tofu` of a `World`, which lists the Terraform workspaces in the file
//! `workspaces`, and prints `states/STACK.json` as a stack's state. `a@dev` is the workspace `dev`
//! of stack `a`.

use gantrycd_support::example::Example;
use gantrycd_support::mock::{StateBucket, isolated_command, state};
use gantrycd_support::programs::with_each_tool;
use gantrycd_support::states::bucket;
use indoc::{formatdoc, indoc};
use serde_json::{Value, json};

use crate::refresh::{World, arn, run_binary};

/// A command that exits with 2 unless every stack has current cached state or is known to have
/// none.
const REQUIRE_STATES: [&str; 2] = ["check", "--require-states"];

#[test]
#[ignore = "needs OpenTofu and Terraform"]
fn stack_with_state_only_in_a_named_workspace_is_not_treated_as_never_applied() {
    with_each_tool(|tool| {
        // The stack `named` only has state in the workspace `prod`, and `new` has none at all.
        let states = StateBucket::start(vec![("env:/prod/named", state("prod", 1))]);
        let files = Example::empty();
        // `isolated_command` uses this file as the tool's CLI configuration.
        files.write("tool.tfrc", "");
        for name in ["named", "new"] {
            files.write(&format!("{name}/main.tf"), states.backend(name));
        }
        let run = |arguments| run_binary(&mut isolated_command(tool, &files, arguments));
        assert_eq!(
            run("refresh --all").stack_messages(),
            [
                "named: the `default` workspace has no state, but the backend has `prod`: fetch \
                 them with `--workspace NAME` or `--all-workspaces`",
                "new: no state yet",
            ]
        );
        // Only `named` lacks state, because `new` is known to have none.
        let checked = run("check --require-states");
        assert_eq!(checked.code, Some(2));
        assert!(
            checked.err.contains("stack `named` has no")
                && !checked.err.contains("stack `new` has no")
        );

        assert_eq!(run("refresh named@prod named").code, Some(0));
        assert_eq!(run("check --require-states").code, Some(0));
        assert_eq!(states.0.take_writes(), [""; 0], "wrote to the backend");
    });
}

/// Sets the `key` in the backend of stack `a`.
fn set_key(world: &World, key: &str) {
    let backend = formatdoc! {r#"
        terraform {{
          backend "s3" {{
            bucket = "b"
            key = "{key}"
          }}
        }}
    "#};
    world.workspace.write("a/main.tf", backend);
}

/// Creates the stack `a`, and runs a `refresh` that finds no state.
fn never_applied() -> World {
    let world = World::new(&["a"]);
    set_key(&world, "a");
    world.outside.write("workspaces", "* default\n");
    world.outside.write("states/a.json", "");
    let run = world.run(&["refresh", "--all"]);
    assert_eq!(run.stack_messages(), ["a: no state yet"]);
    world
}

#[test]
fn cached_never_applied_status_of_a_stack_expires_after_max_age_days() {
    let world = never_applied();
    assert_eq!(world.run(&REQUIRE_STATES).code, Some(0));
    let status = world.run(&["status"]).out;
    let suggests_a_command = status.contains("run `");
    assert!(status.starts_with("a: never applied, checked ") && !suggests_a_command);
    let status: Value = world.run(&["status", "--format=json"]).out.parse().unwrap();
    assert!(status["stacks"][0]["state"].is_null());
    assert!(status["stacks"][0]["never_applied"]["checked_at"].is_u64());

    let mut record: Value = serde_json::from_slice(&world.cached("a").unwrap()).unwrap();
    // The record names the location that had no state, as `s3:BUCKET/KEY`.
    assert_eq!(record["backend"]["address"], "s3:b/a");
    // The record uses format version 2, which older releases refuse to read.
    assert_eq!(record["version"], 2);
    // Backdate the record, and drop the checksum that this invalidates.
    record["cached_at"] = json!(1);
    record["checksum"].take();
    std::fs::write(world.cached_path("a"), record.to_string()).unwrap();
    (world.workspace).write(
        "gantrycd.hcl",
        indoc! {"
            states {
              max_age_days = 7
            }
        "},
    );
    assert!(world.run(&REQUIRE_STATES).err.contains("older than 7 days"));
    world.run(&["refresh", "--all"]);
    assert_eq!(world.run(&REQUIRE_STATES).code, Some(0));
}

#[test]
fn stack_is_no_longer_treated_as_never_applied_if_its_backend_key_changes_or_state_appears() {
    let world = never_applied();
    // The record says nothing about another key.
    set_key(&world, "other");
    assert_eq!(world.run(&REQUIRE_STATES).code, Some(2));
    set_key(&world, "a");

    // A local state file takes precedence, as when the user has added the backend but not yet
    // migrated the state. `export` lists the objects in the state that is in use.
    let state = bucket(&arn("a"), 1);
    (world.workspace).write("a/terraform.tfstate", state.to_string());
    assert!(world.run(&["export"]).out.contains(&arn("a")));
    assert_eq!(world.run(&REQUIRE_STATES).code, Some(2));
    world.workspace.remove("a/terraform.tfstate");

    // Once `a` is deleted and only `b` remains, the record doesn't keep `a` in `status`.
    world.workspace.write("b/main.tf", "provider \"aws\" {}\n");
    world.workspace.remove("a/main.tf");
    assert!(!world.run(&["status"]).out.contains("a: "));
    set_key(&world, "a");

    // After the first apply, `refresh` replaces the record with the state.
    world.state("a", &state);
    assert_eq!(world.run(&["refresh", "a"]).code, Some(0));
    assert!(world.run(&["export"]).out.contains(&arn("a")));
}

#[test]
fn refresh_after_a_backend_key_change_requires_force_only_if_the_new_key_has_no_state() {
    let world = never_applied();
    // Apply the stack, and cache its state under the original key.
    world.state("a", &bucket(&arn("a"), 5));
    world.run(&["refresh", "a"]);

    // The new key has state, which replaces the cached state despite its other lineage.
    set_key(&world, "second");
    let mut other = bucket(&arn("other"), 1);
    other["lineage"] = json!("another");
    world.state("a", &other);
    assert_eq!(world.run(&["refresh", "a"]).code, Some(0));

    // This key has no state, so the cached state is only dropped with `--force`.
    set_key(&world, "third");
    world.outside.write("states/a.json", "");
    let run = world.run(&["refresh", "a"]);
    assert!(
        run.err
            .contains("came from s3:b/second: run `gantrycd-ls check`"),
        "{run:?}"
    );
    assert_eq!(world.run(&REQUIRE_STATES).code, Some(2));
    world.run(&["refresh", "a", "--force"]);
    assert_eq!(world.run(&REQUIRE_STATES).code, Some(0));
}

#[test]
fn refresh_does_not_require_force_after_fixing_a_backend_key_copied_from_another_stack() {
    let world = World::new(&["a", "b"]);
    world.outside.write("workspaces", "* default\n");
    // `a` uses the same key as `b` by mistake, so it caches the state of `b`.
    set_key(&world, "shared");
    (world.workspace).write("b/main.tf", world.workspace.read("a/main.tf"));
    for name in ["a", "b"] {
        world.state(name, &bucket(&arn("b"), 5));
    }
    assert_eq!(world.run(&["refresh", "--all"]).code, Some(0));

    // The corrected key has no state, but nothing is lost, because `b` still has the old state.
    set_key(&world, "own");
    world.outside.write("states/a.json", "");
    let run = world.run(&["refresh", "a"]);
    assert!(!run.err.contains("--force"), "{run:?}");
    // The fixture's configuration doesn't declare the bucket in the state of `b`.
    let check = [&REQUIRE_STATES[..], &["--exclude=data-loss"]].concat();
    assert_eq!(world.run(&check).code, Some(0));
}

#[test]
fn cached_state_of_a_deleted_workspace_is_reported_and_removed_with_force() {
    for selection in ["--all-workspaces", "--workspace=dev"] {
        let world = World::new(&["a"]);
        world.run(&["refresh", "a@dev"]);
        // Delete the workspace `dev` from the backend.
        world.outside.write("workspaces", "* default\n");
        let run = world.run(&["refresh", "a", selection]);
        assert!(
            run.err.contains("state of stack `a@dev` is still in use"),
            "{run:?}"
        );
        assert!(world.cached("a@dev").is_some());
        world.run(&["refresh", "a", selection, "--force"]);
        assert_eq!(world.cached("a@dev"), None);
    }
}
