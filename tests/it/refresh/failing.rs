//! Tests how `refresh` selects stacks, runs `tofu` and protects the cached state. Each failure must
//! produce a clear message, preserve the cached state, leave no process running and not affect
//! other stacks.
//!
//! A `World` is a repository (`workspace`) plus a fake `tofu`, whose inputs are in `outside`. It
//! lists the Terraform workspaces in the file `workspaces`, initially `default` and `dev`, and
//! prints the state set by `world.state`. `bucket(ARN, SERIAL)` builds a state with two resources.

use std::ffi::OsStr;
use std::fs;
use std::os::unix::ffi::OsStrExt as _;
use std::os::unix::fs::{PermissionsExt as _, symlink};

use gantrycd_support::states::bucket;
use indoc::indoc;

use crate::refresh::{World, arn};

#[test]
fn each_tofu_failure_is_reported_and_affects_only_its_own_stack() {
    // Pairs of a stack and its expected error. After one successful run, the fake `tofu` shows the
    // behavior that each stack is named after.
    let failing = [
        // It ignores the signals that ask it to stop.
        ("deaf", "`tofu` timed out after 1 s and was stopped"),
        (
            "denied",
            "`tofu` failed (exit status: 1): Error: AccessDenied: Access Denied",
        ),
        ("fail", "`tofu` failed (exit status: 3): Error: it broke"),
        // It prints 30 MB of noise before the error.
        ("flood", "`tofu` failed (exit status: 1): Error: flooded"),
        (
            "fork-and-hang",
            "`tofu` timed out after 1 s and was stopped",
        ),
        // It prints only the start of the state.
        (
            "half",
            "`tofu state pull` didn't print valid state: the file is truncated, so its JSON is \
             incomplete",
        ),
        (
            "half-and-fail",
            "`tofu` failed (exit status: 1): Error: the connection broke",
        ),
        ("hang", "`tofu` timed out after 1 s and was stopped"),
        (
            "locked",
            "`tofu` failed (exit status: 1): Error: Error acquiring the state lock",
        ),
        // Its error contains a password.
        (
            "secrets",
            "`tofu` failed (exit status: 1): Error: no, password=*** is not it",
        ),
        (
            "uninitialised",
            "not initialized: run `tofu init` in uninitialised, or set `backend_files` or \
             `backend_config` in gantrycd.hcl: Error: Backend initialization required, please run \
             \"tofu init\"",
        ),
    ];
    // `fork` leaves a child process running, and `nothing` prints no state.
    let succeeding = ["fork", "good", "nothing"];
    let names: Vec<_> = failing.iter().map(|it| it.0).chain(succeeding).collect();
    let world = World::new(&names);
    world.outside.write("workspaces", "* default\n");
    let first = world.run(&["refresh", "--all"]);
    assert_eq!(first.code, Some(0), "{first:?}");
    assert_eq!(first.out, "14 of 14 stacks refreshed\n");

    for name in &names {
        world.set_behavior(name, name);
        world.state(name, &bucket(&arn(name), 2));
    }
    let before: Vec<_> = failing.iter().map(|it| world.cached(it.0)).collect();
    // Only the stacks that hang get a short timeout, because on a busy machine the others could
    // reach it too.
    let hanging = ["deaf", "fork-and-hang", "hang"];
    let mut terminating = names.clone();
    terminating.retain(|name| !hanging.contains(name));
    let exited = world.run(&[&["refresh"], &terminating[..]].concat());
    let settings = indoc! {"
        states {
          timeout_seconds = 1
        }
    "};
    world.workspace.write("gantrycd.hcl", settings);
    let timed_out = world.run(&[&["refresh"], &hanging[..]].concat());
    assert_eq!((exited.code, timed_out.code), (Some(1), Some(1)));
    let mut expected: Vec<_> = failing
        .iter()
        .map(|(name, message)| format!("{name}: {message}"))
        .collect();
    expected.push("fork: 2 resources, serial 2".to_owned());
    expected.push("good: 2 resources, serial 2".to_owned());
    expected.push("nothing: no state yet".to_owned());
    expected.sort();
    let mut messages = [exited.stack_messages(), timed_out.stack_messages()].concat();
    messages.sort();
    assert_eq!(messages, expected);
    assert_eq!(
        exited.out,
        "2 of 11 stacks refreshed, 1 without state yet, 8 failed (1 not initialized, 1 unreadable, \
         6 other)\n"
    );
    assert_eq!(
        timed_out.out,
        "0 of 3 stacks refreshed, 3 failed (3 timed out)\n"
    );
    let after: Vec<_> = failing.iter().map(|it| world.cached(it.0)).collect();
    assert!(before == after, "an error changed the cached state");
    // The state that was cached earlier is kept, although the backend no longer has it.
    assert!(world.cached("nothing").is_some());
    world.expect_no_processes();
    world.expect_no_secrets();
}

#[test]
fn only_read_only_tofu_commands_are_run() {
    let world = World::new(&["a"]);
    world.workspace.write("a/.terraform.lock.hcl", "");
    world.state("a", &bucket(&arn("a"), 1));
    let commands = [
        &["refresh", "--all"][..],
        &["refresh", "--changed"],
        &["refresh", "a", "--force"],
        &["refresh", "a", "--all-workspaces"],
        &["refresh", "a", "--workspace", "dev"],
        &["refresh", "a@nope"],
        &["check"],
        &["status"],
    ];
    for command in commands {
        world.run(command);
    }
    // Each call is logged as `STACK|ARGUMENTS|TF_WORKSPACE|TF_IN_AUTOMATION|TF_INPUT`.
    let mut calls = world.take_calls();
    calls.dedup();
    assert_eq!(
        calls,
        [
            "a|state pull -no-color|default|1|0",
            "a|state pull -no-color|dev|1|0",
            "a|workspace list -no-color|default|1|0",
        ]
    );
    let unknown = world.run(&["refresh", "a@nope"]);
    assert_eq!(unknown.code, Some(1));
    assert_eq!(
        unknown.stack_messages(),
        ["a@nope: there is no workspace `nope` in a: the backend has `default` and `dev`"]
    );
    // `state pull` must not run, because it would create the workspace.
    assert_eq!(
        world.take_calls(),
        ["a|workspace list -no-color|default|1|0"]
    );
    // An empty list of workspaces is an error too.
    world.outside.write("workspaces", "");
    let unlisted = world.run(&["refresh", "a", "--all-workspaces"]);
    assert_eq!(unlisted.code, Some(1));
    assert_eq!(
        unlisted.stack_messages(),
        ["a: its backend lists no workspaces"]
    );
}

#[test]
fn missing_tofu_or_terraform_binary_is_reported() {
    let world = World::new(&["a", "b"]);
    world.workspace.write("b/.terraform-version", "1.11.4\n");
    let bin = world.workspace.path("bin");
    fs::create_dir(&bin).unwrap();
    let run = |path: &std::path::Path| {
        crate::refresh::run_binary(world.command(&["refresh", "--all"]).env("PATH", path))
    };
    let without_tofu = run(&bin);
    assert_eq!(
        without_tofu.stack_messages(),
        [
            "a: neither `tofu` nor `terraform` is on the PATH",
            "b: `.terraform-version` requires `terraform`, which is not on the PATH",
        ]
    );
    assert_eq!(
        without_tofu.out,
        "0 of 2 stacks refreshed, 2 failed (2 missing a required program)\n"
    );
    // Add the fake `tofu` and the programs that it needs, but still no `terraform`.
    let in_bin = |name: &str| world.workspace.path(&format!("bin/{name}"));
    for name in ["sh", "cat", "sed", "printf"] {
        let candidates = ["/bin", "/usr/bin"].map(|it| format!("{it}/{name}"));
        let program = candidates
            .iter()
            .find(|it| fs::exists(it).unwrap())
            .unwrap();
        symlink(program, in_bin(name)).unwrap();
    }
    fs::copy(world.outside.path("bin/tofu"), in_bin("tofu")).unwrap();
    let with_tofu = run(&bin);
    assert_eq!(with_tofu.code, Some(1));
    assert_eq!(with_tofu.stack_messages()[0], "a: 2 resources, serial 1");
}

#[test]
fn state_cache_is_private_to_its_owner_and_ignored_by_git() {
    let world = World::new(&["live/a"]);
    // The directory already exists and is world-readable.
    fs::create_dir_all(world.workspace.path(".gantrycd/state/live")).unwrap();
    fs::set_permissions(
        world.workspace.path(".gantrycd/state"),
        fs::Permissions::from_mode(0o755),
    )
    .unwrap();
    assert_eq!(world.run(&["refresh", "--all"]).code, Some(0));
    let mode = |path: &str| {
        let metadata = fs::metadata(world.workspace.path(path)).unwrap();
        metadata.permissions().mode() & 0o777
    };
    assert_eq!(mode(".gantrycd"), 0o700);
    assert_eq!(mode(".gantrycd/state"), 0o700);
    assert_eq!(mode(".gantrycd/state/live"), 0o700);
    assert_eq!(mode(".gantrycd/state/live/a.json"), 0o600);
    // Git ignores the whole cache.
    let ignored = world.workspace.read(".gantrycd/.gitignore");
    assert!(ignored.lines().any(|it| it == "*"), "{ignored}");
    // An edited `.gitignore` is left alone, since the user may want to commit the cache.
    world.workspace.write(".gantrycd/.gitignore", "");
    assert_eq!(world.run(&["refresh", "--all"]).code, Some(0));
    assert_eq!(world.workspace.read(".gantrycd/.gitignore"), "");

    // A symlink can't redirect the cache to another directory.
    let elsewhere = world.outside.path("elsewhere");
    fs::create_dir(&elsewhere).unwrap();
    fs::remove_dir_all(world.workspace.path(".gantrycd")).unwrap();
    symlink(&elsewhere, world.workspace.path(".gantrycd")).unwrap();
    let refused = world.run(&["refresh", "--all"]);
    assert_eq!(refused.code, Some(1));
    assert!(
        refused.stack_messages()[0].contains(".gantrycd is not a directory"),
        "{refused:?}"
    );
    assert_eq!(fs::read_dir(&elsewhere).unwrap().count(), 0);
}

#[test]
fn an_older_state_replaces_a_newer_one_only_with_force() {
    let world = World::new(&["a"]);
    world.state("a", &bucket(&arn("a"), 7));
    assert_eq!(world.run(&["refresh", "a"]).code, Some(0));
    world.state("a", &bucket(&arn("a"), 6));
    let older = world.run(&["refresh", "a"]);
    assert_eq!(older.code, Some(1));
    assert_eq!(
        older.stack_messages(),
        [
            "a: this state (serial 6) is older than the cached state (serial 7): use `--force` to \
             overwrite the cached state"
        ]
    );
    assert!(
        older.out.contains("1 older than the cached state"),
        "{older:?}"
    );
    assert_eq!(
        world.run(&["refresh", "a", "--force"]).stack_messages(),
        ["a: 2 resources, serial 6"]
    );
}

#[test]
fn refresh_treats_a_stack_as_changed_after_one_of_its_tf_files_is_deleted() {
    let world = World::new(&["a", "b"]);
    world.workspace.write("a/table.tf", "");
    world.run(&["refresh", "--all"]);
    world.workspace.remove("a/table.tf");
    // File timestamps can be too coarse to show that the deletion came after the refresh.
    let cached_at = world
        .cached_path("a")
        .metadata()
        .unwrap()
        .modified()
        .unwrap();
    let directory = fs::File::open(world.workspace.path("a")).unwrap();
    directory
        .set_modified(cached_at + std::time::Duration::from_secs(1))
        .unwrap();
    let messages = world.run(&["refresh"]).stack_messages().join("\n");
    assert!(
        messages.starts_with("a: ") && !messages.contains("b: "),
        "{messages}"
    );
}

#[test]
fn arguments_select_which_stacks_and_workspaces_are_fetched() {
    let world = World::new(&["live/a", "live/b", "test/a"]);
    world.workspace.write(
        "local/main.tf",
        indoc! {r#"
            terraform {
              backend "local" {}
            }
            resource "aws_vpc" "v" {}
        "#},
    );
    world.state("local", &bucket(&arn("local"), 1));
    let selected_by = |arguments: &[&str]| {
        let run = world.run(&[&["refresh"], arguments].concat());
        let names = run
            .stack_messages()
            .into_iter()
            .map(|it| it.split_once(": ").unwrap().0.to_owned());
        names.collect::<Vec<_>>()
    };
    // A stack with a `local` backend is only fetched if it is named.
    assert_eq!(selected_by(&["--all"]), ["live/a", "live/b", "test/a"]);
    assert_eq!(selected_by(&["live/*"]), ["live/a", "live/b"]);
    assert_eq!(
        selected_by(&["local", "**/a", "live/a/"]),
        ["live/a", "local", "test/a"]
    );
    // `--changed` selects the stacks that were edited since their last fetch, or have no cached
    // state.
    assert_eq!(selected_by(&["--changed"]), [""; 0]);
    let cached_at = world
        .cached_path("live/b")
        .metadata()
        .unwrap()
        .modified()
        .unwrap();
    let edited = fs::File::open(world.workspace.path("live/b/main.tf")).unwrap();
    edited
        .set_modified(cached_at + std::time::Duration::from_secs(1))
        .unwrap();
    fs::remove_file(world.cached_path("test/a")).unwrap();
    assert_eq!(selected_by(&["--changed"]), ["live/b", "test/a"]);
    assert_eq!(
        selected_by(&["live/a", "--workspace", "dev", "--workspace", "default"]),
        ["live/a", "live/a@dev"]
    );
    assert_eq!(selected_by(&["live/a@dev"]), ["live/a@dev"]);
    // Once a workspace is cached, `--all` includes it.
    assert_eq!(
        selected_by(&["--all"]),
        ["live/a", "live/a@dev", "live/b", "test/a"]
    );
    let unknown = world.run(&["refresh", "live/c"]);
    assert_eq!(unknown.code, Some(2));
    assert_eq!(
        unknown.err,
        "error: there is no stack named `live/c` in this workspace: did you mean `live/a`?\n"
    );
    let settings = indoc! {"
        states {
          all_workspaces = true
        }
    "};
    world.workspace.write("gantrycd.hcl", settings);
    assert_eq!(selected_by(&["live/b"]), ["live/b", "live/b@dev"]);
}

#[test]
fn refresh_without_arguments_skips_stacks_that_are_unchanged_since_their_last_fetch() {
    let world = World::new(&["a", "b"]);
    world.run(&["refresh", "a"]);
    // These options are usage errors unless stacks are selected.
    for option in ["--force", "--init"] {
        assert_eq!(world.run(&["refresh", option]).code, Some(2));
    }
    assert!(world.cached("b").is_none());

    // Only `b` lacks cached state.
    let first = world.run(&["refresh"]);
    assert_eq!(first.code, Some(0), "{first:?}");
    assert_eq!(first.stack_messages().len(), 1, "{first:?}");
    assert!(world.cached("b").is_some());
    let second = world.run(&["refresh"]);
    assert!(
        second.out.contains("is newer than its configuration"),
        "{second:?}"
    );
}

#[test]
fn cached_state_missing_from_the_backend_is_only_deleted_with_force() {
    let world = World::new(&["a"]);
    world.run(&["refresh", "a"]);
    // The backend now has no state, and no other workspace that might contain it.
    world.set_behavior("a", "nothing");
    world.outside.write("workspaces", "* default\n");
    let run = world.run(&["refresh", "a"]);
    assert!(
        run.err.ends_with(
            "the cached state of stack `a` is still in use: pass `--force` to delete it\n"
        ),
        "{run:?}"
    );
    assert!(world.cached("a").is_some());
    let forced = world.run(&["refresh", "--force", "a"]);
    assert_eq!(forced.stack_messages(), ["a: no state yet"]);
    assert!(world.run(&["status"]).out.starts_with("a: never applied"));
    // `export` lists the objects in the cached state, which no longer include the bucket.
    assert!(!world.run(&["export"]).out.contains(&arn("a")));
}

#[test]
fn refresh_succeeds_with_a_non_utf8_environment_variable() {
    let world = World::new(&["a"]);
    let mut command = world.command(&["refresh", "a"]);
    let run = crate::refresh::run_binary(command.env("A_TOKEN", OsStr::from_bytes(b"\xff")));
    assert_eq!(run.code, Some(0), "{run:?}");
}
