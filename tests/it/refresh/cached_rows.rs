//! Tests that `check` notices when state in `.gantrycd` is refreshed or edited, even though the
//! user's cache holds a copy of its resource instances.

use std::fs;

use gantrycd_support::states;

use crate::refresh::{World, arn, run_binary};

/// Whether `check` finds a duplicate. It must print the same without the cache.
fn has_duplicate(world: &World) -> bool {
    let arguments = ["check", "--format", "json"];
    let fresh = run_binary(world.command(&arguments).env("GANTRYCD_LS_NO_CACHE", "1"));
    assert_eq!(world.run(&arguments).out, fresh.out);
    fresh.out.contains("duplicate-identity")
}

#[test]
fn check_sees_each_new_state_and_each_edit_of_an_inventory() {
    let world = World::new(&["a", "b"]);
    world.run(&["refresh", "--all"]);
    assert!(!has_duplicate(&world));
    assert!(world.outside.path("cache/gantrycd-ls/states").is_dir());

    // The serial and the length stay the same.
    world.state("b", &states::bucket(&arn("a"), 1));
    world.run(&["refresh", "--all", "--force"]);
    assert!(has_duplicate(&world));

    let inventory = fs::read_to_string(world.inventory("b")).unwrap();
    let (header, rows) = inventory.split_once('\n').unwrap();
    let edited = format!("{header}\n{}", rows.replace(&arn("a"), &arn("c")));
    fs::write(world.inventory("b"), edited).unwrap();
    assert!(world.run(&["check"]).out.contains("[unreadable-state]"));
    assert!(!has_duplicate(&world));
    world.expect_no_secrets();
}
