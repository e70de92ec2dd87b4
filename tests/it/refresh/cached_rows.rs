//! Tests that `check` never uses a stale copy of a stack's state. `refresh` caches state in the
//! repository's `.gantrycd` directory, and `check` keeps a parsed copy of it in the user's cache
//! directory.
//!
//! A `World` is a repository whose stacks each manage a bucket of their own, plus a fake `tofu`
//! that prints their state.

use std::fs;

use gantrycd_support::states;

use crate::refresh::{World, arn, run_binary};

/// Whether `check` reports a duplicate. Also asserts that the output is the same with and without
/// the parsed copies.
fn has_duplicate(world: &World) -> bool {
    let arguments = ["check", "--format", "json"];
    let uncached = run_binary(world.command(&arguments).env("GANTRYCD_LS_NO_CACHE", "1"));
    assert_eq!(world.run(&arguments).out, uncached.out);
    uncached.out.contains("duplicate-identity")
}

#[test]
fn check_notices_when_cached_state_is_refreshed_or_edited() {
    let world = World::new(&["a", "b"]);
    world.run(&["refresh", "--all"]);
    assert!(!has_duplicate(&world));
    // `check` has now saved its parsed copies.
    assert!(world.outside.path("cache/gantrycd-ls/states").is_dir());

    // Now `b` manages the bucket of `a`, but its state has the same serial and length as before.
    world.state("b", &states::bucket(&arn("a"), 1));
    world.run(&["refresh", "--all", "--force"]);
    assert!(has_duplicate(&world));

    // A manual edit no longer matches the checksum in the file's first line, so the state is
    // ignored and the duplicate disappears.
    let cached = fs::read_to_string(world.cached_path("b")).unwrap();
    let (header, resources) = cached.split_once('\n').unwrap();
    let edited = format!("{header}\n{}", resources.replace(&arn("a"), &arn("c")));
    fs::write(world.cached_path("b"), edited).unwrap();
    assert!(world.run(&["check"]).out.contains("[unreadable-state]"));
    assert!(!has_duplicate(&world));
    world.expect_no_secrets();
}
