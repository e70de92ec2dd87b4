//! Tests for inputs that are symlinks, named pipes, or paths that the user has no permission to
//! read.
//!
//! In `two_stacks()`, stack `a` manages a bucket and `b` has no state yet. `state(lineage)` and
//! `shown_state()` contain that bucket, as a state file and as `show -json` output. So if the
//! finding codes equal `DUPLICATE`, the state that a test gave to `b` was read.

use std::fs::{self, Permissions};
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _, symlink};
use std::os::unix::process::CommandExt as _;
use std::process::Command;

use indoc::formatdoc;

use super::*;

/// The user and group ID of `nobody`.
const NOBODY: u32 = 65534;

/// Creates a symlink at `path`, along with its parent directories.
fn link(workspace: &Example, path: &str, target: impl AsRef<std::path::Path>) {
    let path = workspace.path(path);
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    symlink(target, path).unwrap();
}

#[test]
fn symlinked_state_belongs_to_the_stack_that_contains_the_link() {
    let outside = Example::empty();
    outside.write("states/blue/terraform.tfstate", state("b"));
    outside.write("shown", shown_state());
    // Each case is the symlink, its target, and the stack that receives the state. `b@blue` is the
    // Terraform workspace `blue` in directory `b`.
    for (path, target, stack) in [
        ("b/terraform.tfstate", "states/blue/terraform.tfstate", "b"),
        ("b/state.json", "shown", "b"),
        ("b/terraform.tfstate.d", "states", "b@blue"),
        ("b/terraform.tfstate.d/green", "states/blue", "b@green"),
    ] {
        for is_target_in_workspace in [false, true] {
            let workspace = two_stacks();
            // The target is either outside the workspace, or in its directory `kept`.
            let mut directory = outside.root().to_owned();
            if is_target_in_workspace {
                workspace.write("kept/shown", shown_state());
                // A `.tfstate` file that nothing links to would be listed as a stack of its own.
                if target != "shown" {
                    workspace.write("kept/states/blue/terraform.tfstate", state("b"));
                }
                directory = workspace.path("kept");
            }
            link(&workspace, path, directory.join(target));
            assert_eq!(stack_names(&workspace), ["a", stack], "{path}");
            assert_eq!(codes(&workspace), DUPLICATE, "{path}");
        }
    }
}

#[test]
fn destroying_a_shared_bucket_is_detected_from_symlinked_state() {
    let workspace = two_stacks();
    // `b` has the bucket in its state but no block for it, so its next apply destroys it.
    workspace.write("b/main.tf", "locals {}\n");
    workspace.write("states/b.tfstate", state("b"));
    link(&workspace, "b/terraform.tfstate", "../states/b.tfstate");
    assert_eq!(stack_names(&workspace), ["a", "b"]);
    assert!(
        findings(&workspace)
            .iter()
            .any(|it| it["harm"] == "destroys")
    );
}

#[test]
fn stacks_symlinked_to_one_state_file_are_reported_as_sharing_state() {
    let workspace = two_stacks();
    link(&workspace, "b/terraform.tfstate", "../a/terraform.tfstate");
    // A second name for a stack's own state must not become a third stack.
    link(&workspace, "a/latest.tfstate", "terraform.tfstate");
    assert_eq!(stack_names(&workspace), ["a", "b"]);
    assert_eq!(codes(&workspace), ["shared-state"; 2]);
    // Sharing a state is harmless once both configurations are identical.
    workspace.write("b/main.tf", BUCKET);
    assert!(codes(&workspace).is_empty());
}

#[test]
fn terraform_remote_state_resolves_a_symlinked_state_file_by_either_path() {
    let workspace = two_stacks();
    workspace.write("states/b.tfstate", state("b"));
    link(&workspace, "b/terraform.tfstate", "../states/b.tfstate");
    for path in ["../b/terraform.tfstate", "../states/b.tfstate"] {
        workspace.write(
            "a/read.tf",
            formatdoc! {r#"
                data "terraform_remote_state" "b" {{
                  backend = "local"
                  config = {{ path = "{path}" }}
                }}
            "#},
        );
        let graph = json(&run(workspace.root(), &["graph", "--format", "json"]));
        // The `owner` is the stack whose state is read.
        assert_eq!(graph["dependencies"][0]["owner"], "b", "{path}");
    }
}

#[test]
fn symlinks_are_followed_to_external_state_files_and_to_the_state_cache() {
    let outside = Example::empty();
    outside.write("real/b.tfstate", state("b"));
    link(&outside, "linked/b.tfstate", "../real/b.tfstate");
    let workspace = two_stacks();
    // An `external` block adds state files from outside the workspace, as stacks named `x:…`.
    let path = outside.path("linked/*.tfstate");
    workspace.write(
        "gantrycd.hcl",
        formatdoc! {r#"
            states {{
              external "x" {{ path = {path:?} }}
            }}
        "#},
    );
    assert_eq!(stack_names(&workspace), ["a", "b", "x:b"]);

    let workspace = two_stacks();
    // Cached state, which `refresh` saves in `.gantrycd/state`, may be in a symlinked directory.
    // The stack is named after the file's path there, `team/c`.
    outside.write("inventories/c.json", r#"{"version": 1, "resources": []}"#);
    link(
        &workspace,
        ".gantrycd/state/team",
        outside.path("inventories"),
    );
    assert_eq!(stack_names(&workspace), ["a", "b", "team/c"]);
}

#[test]
fn a_broken_symlink_is_reported_as_unreadable() {
    for (path, code) in [
        ("b/terraform.tfstate", "unreadable-state"),
        ("b/state.json", "unreadable-state"),
        ("b/terraform.tfstate.d", "unreadable-file"),
        ("b/providers.tf", "unreadable-file"),
    ] {
        let workspace = two_stacks();
        link(&workspace, path, "missing");
        assert_eq!(codes(&workspace), [code], "{path}");
    }
    let workspace = two_stacks();
    // A broken link to cached state is a fatal error rather than a finding.
    link(&workspace, ".gantrycd/state/b.json", "missing");
    assert_eq!(run(workspace.root(), &["check"]).code, Some(2));
}

/// Opening a pipe that has no writer would block forever.
#[test]
fn check_skips_input_files_that_are_named_pipes() {
    let workspace = two_stacks();
    workspace.write("b/terraform.tfstate", state("b"));
    workspace.write(".gantrycd/schemas/real.json", "");
    for file in [
        ".gantrycd/github.json",
        ".gantrycd/schemas/x.json",
        ".gantrycd/state/c.json",
        ".terraform-version",
        "a/.terraform/environment",
        "a/.terraform/modules/modules.json",
        "b/.opentofu-version",
        "b/.terraform.lock.hcl",
        "b/state.json",
        "c/terraform.tfstate",
    ] {
        let path = workspace.path(file);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        assert!(Command::new("mkfifo").arg(path).status().unwrap().success());
    }
    assert_eq!(codes(&workspace), DUPLICATE);
}

/// Runs `check` with all permissions removed from the path `denied`, and returns the exit code and
/// all output. Root can read everything, so it runs the command as `nobody` instead.
fn check_without_access(workspace: &Example, denied: &str) -> (Option<i32>, String) {
    let set_mode = |path: &str, mode| {
        fs::set_permissions(workspace.path(path), Permissions::from_mode(mode)).unwrap();
    };
    let mut command = crate::cli::binary(workspace.root(), &["check"]);
    if workspace.root().metadata().unwrap().uid() == 0 {
        // `nobody` may not have access to the build directory, so run a copy of the binary.
        fs::copy(command.get_program(), workspace.path("program")).unwrap();
        set_mode(".", 0o755);
        command = Command::new(workspace.path("program"));
        command
            .arg("check")
            .current_dir(workspace.root())
            .uid(NOBODY)
            .gid(NOBODY);
        command.env("GANTRYCD_LS_NO_CACHE", "1");
    }
    set_mode(denied, 0);
    let done = loop {
        match command.output() {
            // A process forked by another test may still have the copy open for writing.
            Err(error) if error.kind() == std::io::ErrorKind::ExecutableFileBusy => {}
            done => break done.unwrap(),
        }
    };
    set_mode(denied, 0o755);
    (
        done.status.code(),
        String::from_utf8([done.stdout, done.stderr].concat()).unwrap(),
    )
}

#[test]
fn check_fails_when_permission_to_read_an_input_is_denied() {
    let workspace = two_stacks();
    workspace.write(
        ".gantrycd/state/b.json",
        r#"{"version": 1, "resources": []}"#,
    );
    // Each case is the unreadable path, the exit code and part of the output.
    for (denied, code, text) in [
        (
            ".gantrycd",
            2,
            "error: cannot read .gantrycd/state: permission denied",
        ),
        (".gantrycd/state/b.json", 1, "warning[unreadable-state]"),
        ("a/terraform.tfstate", 1, "warning[unreadable-state]"),
        (
            "b/main.tf",
            1,
            "warning[unreadable-file]: The file `b/main.tf`",
        ),
        ("b", 1, "warning[unreadable-file]: The directory `b`"),
    ] {
        let (exit_code, output) = check_without_access(&workspace, denied);
        assert!(output.contains(text), "{denied}: {output}");
        assert_eq!(exit_code, Some(code), "{denied}");
    }
    // An excluded directory doesn't need to be readable.
    workspace.write("gantrycd.hcl", "exclude = [\"b\"]\n");
    assert_eq!(check_without_access(&workspace, "b").0, Some(0));
}
