//! Tests that `check` notices when state in `.gantrycd` is refreshed or edited, even though the
//! user's cache holds a copy of its resource instances.

use std::fs;

use gantrycd_support::states;

use crate::refresh::{World, arn, run_binary};

/// Whether `check` reports a duplicate. Also asserts that the user's cache doesn't affect the
/// output.
fn has_duplicate(world: &World) -> bool {
    let arguments = ["check", "--format", "json"];
    let fresh = run_binary(world.command(&arguments).env("GANTRYCD_LS_NO_CACHE", "1"));
    assert_eq!(world.run(&arguments).out, fresh.out);
    fresh.out.contains("duplicate-identity")
}

#[test]
fn check_notices_when_cached_state_is_refreshed_or_edited() {
    let world = World::new(&["a", "b"]);
    world.run(&["refresh", "--all"]);
    assert!(!has_duplicate(&world));
    assert!(world.outside.path("cache/gantrycd-ls/states").is_dir());

    // Now `b` manages the bucket of `a`, but its state has the same serial and length as before.
    world.state("b", &states::bucket(&arn("a"), 1));
    world.run(&["refresh", "--all", "--force"]);
    assert!(has_duplicate(&world));

    // A manual edit invalidates the file's checksum.
    let inventory = fs::read_to_string(world.cached_path("b")).unwrap();
    let (header, rows) = inventory.split_once('\n').unwrap();
    let edited = format!("{header}\n{}", rows.replace(&arn("a"), &arn("c")));
    fs::write(world.cached_path("b"), edited).unwrap();
    assert!(world.run(&["check"]).out.contains("[unreadable-state]"));
    assert!(!has_duplicate(&world));
    world.expect_no_secrets();
}
