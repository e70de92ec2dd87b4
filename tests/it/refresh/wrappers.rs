//! Tests that state can't leak to disk through log files, or through the wrappers that CI setup
//! actions install around Terraform and OpenTofu.

use std::fs;

use crate::refresh::World;

#[test]
fn a_wrapper_leaves_no_state_in_the_files_of_a_step_or_in_a_log() {
    let world = World::new(&["a"]);
    world.set_behaviour("a", "wrapper");
    world.outside.write("kept", "");
    let mut command = world.command(&["refresh", "a"]);
    for name in [
        "GITHUB_ENV",
        "GITHUB_OUTPUT",
        "GITHUB_PATH",
        "GITHUB_STATE",
        "GITHUB_STEP_SUMMARY",
        "TF_LOG_PATH",
        "TF_TEMP_LOG_PATH",
    ] {
        command.env(name, world.outside.path("kept"));
    }
    let run = crate::refresh::run_binary(&mut command);
    assert!(world.cached("a").is_some(), "{run:?}");
    assert_eq!(world.outside.read("kept"), "");
}

#[test]
fn the_wrapper_of_a_setup_action_is_passed_over() {
    let world = World::new(&["a"]);
    let [wrapper, wrapped] = ["bin/tofu", "bin/tofu-bin"].map(|it| world.outside.path(it));
    fs::copy(&wrapper, wrapped).unwrap();
    fs::write(
        wrapper,
        "#!/bin/sh\necho 'Error: the wrapper ran' >&2\nexit 1\n",
    )
    .unwrap();
    assert_eq!(
        world.run(&["refresh", "a"]).stack_messages(),
        ["a: 2 resources, serial 1"]
    );
}
