//! Tests which external programs the `github` commands run to find the GitHub host and a token.
//! There is never a token, so each command fails, and its error shows which host it chose.
//!
//! A `Sandbox` is a checkout with a settings file, and an `Example` is a temporary directory.
//! `assert_fails` takes the exit code and a fragment of stderr.

#![cfg(unix)]

use std::os::unix::fs::PermissionsExt as _;
use std::{env, fs};

use gantrycd_support::tools;
use indoc::formatdoc;

use crate::github::*;

/// Writes stubs for `git`, `ssh` and `gh` to `bin`, which log their arguments to the file `calls`.
/// The Git remote uses the SSH alias `github-work`, which resolves to `host`. `gh` has no token.
fn write_stubs(directory: &Example, host: &str) {
    let calls = directory.path("calls");
    for (name, body) in [
        ("git", "echo git@github-work:acme/infra".to_owned()),
        ("ssh", format!("echo hostname {host}")),
        ("gh", "exit 1".to_owned()),
    ] {
        let path = format!("bin/{name}");
        let record = format!(r#"echo {name} "$@" >> {}"#, calls.display());
        directory.write(&path, format!("#!/bin/sh\n{record}\n{body}\n"));
        fs::set_permissions(directory.path(&path), fs::Permissions::from_mode(0o755)).unwrap();
    }
}

/// Runs `plan` with no environment variables other than `PATH`.
fn plan_with_path(sandbox: &Sandbox, path: impl AsRef<std::ffi::OsStr>) -> Run {
    let mut command = sandbox.command("plan --repo acme/infra");
    sandbox.run_command(command.env_clear().env("PATH", path))
}

#[test]
fn host_and_token_are_looked_up_with_git_ssh_and_gh_only() {
    for (host, error) in [
        (
            "github.com",
            "no token was found for github.com. Set GH_TOKEN,",
        ),
        // SSH doesn't know the alias, so it doesn't lead to a real host.
        ("github-work", "set GITHUB_API_URL"),
    ] {
        let (sandbox, outside) = (Sandbox::new(YAML, "variables: []"), Example::empty());
        write_stubs(&outside, host);
        plan_with_path(&sandbox, outside.path("bin")).assert_fails(2, error);
        assert_eq!(
            outside.read("calls"),
            formatdoc! {"
                git -c core.fsmonitor=false remote get-url origin
                ssh -G github-work
                gh auth token --hostname {host}
            "}
        );
    }
}

/// Git sets `GIT_DIR` or `GIT_COMMON_DIR` when it runs a hook, which may then run gantrycd-ls in
/// a different repository.
#[test]
fn github_host_comes_from_the_current_checkout_even_if_git_dir_points_elsewhere() {
    let (sandbox, other) = (Sandbox::new(YAML, "variables: []"), Example::empty());
    // Replace the sandbox's placeholder `.git` with a real repository.
    sandbox.checkout.remove(".git/HEAD");
    for (directory, host) in [(&sandbox.checkout, "own.test"), (&other, "other.test")] {
        let script = format!("git init -q && git remote add origin https://{host}/acme/infra");
        tools::run(
            Command::new("sh")
                .args(["-c", &script])
                .current_dir(directory.root()),
        );
    }
    // Use the real `git`, but the stubs for `ssh` and `gh`.
    write_stubs(&other, "unused");
    other.remove("bin/git");
    let path = format!(
        "{}:{}",
        other.path("bin").display(),
        env::var("PATH").unwrap()
    );
    for variable in ["GIT_DIR", "GIT_COMMON_DIR"] {
        let mut command = sandbox.command("plan");
        command
            .env_clear()
            .env("PATH", &path)
            .env(variable, other.path(".git"));
        sandbox
            .run_command(&mut command)
            .assert_fails(2, "no token was found for own.test");
    }
}

#[test]
fn git_ssh_and_gh_executables_inside_the_checkout_are_never_run() {
    let sandbox = Sandbox::new(YAML, "variables: []");
    write_stubs(&sandbox.checkout, "github.com");
    // The relative `PATH` entry points into the checkout. Any stub that ran would create `calls`.
    plan_with_path(&sandbox, "bin").assert_fails(2, "no token was found for github.com");
    assert!(!sandbox.checkout.path("calls").exists());
}
