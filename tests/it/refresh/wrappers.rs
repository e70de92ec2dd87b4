//! Tests that state can't leak to disk through log files, or through the wrappers that CI setup
//! actions install around Terraform and OpenTofu.
//!
//! A `World` is a repository plus a fake `tofu`, which is `bin/tofu` in the directory `outside`.

use std::fs;

use crate::refresh::World;

#[test]
fn tofu_wrapper_script_cannot_leak_state_to_github_actions_files_or_terraform_logs() {
    let world = World::new(&["a"]);
    // The fake `tofu` appends the state to every file that the variables below point to. `refresh`
    // must redirect or unset them all, so that the file `leak` stays empty.
    world.set_behavior("a", "wrapper");
    world.outside.write("leak", "");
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
        command.env(name, world.outside.path("leak"));
    }
    let run = crate::refresh::run_binary(&mut command);
    assert!(world.cached("a").is_some(), "{run:?}");
    assert_eq!(world.outside.read("leak"), "");
}

#[test]
fn refresh_runs_the_real_tofu_instead_of_the_wrapper_installed_by_setup_opentofu() {
    let world = World::new(&["a"]);
    // Like the `setup-opentofu` action, move the working program to `tofu-bin` and put a wrapper in
    // its place. This wrapper always fails, so a successful refresh can't have run it.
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
