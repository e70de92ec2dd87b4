//! Tests for `gantrycd-ls refresh`, which downloads each stack's state and caches a subset of it in
//! `.gantrycd/state`.
//!
//! The tests are in the submodules, and some use real Terraform and OpenTofu. This file provides
//! their shared fixture, [`World`], whose fake `tofu` can fail in many ways.

#![cfg(unix)]

mod backend_config;
mod backend_values;
mod cached_rows;
mod cloud_workspaces;
mod creating_backends;
#[cfg(target_os = "linux")] // other systems ignore `SSL_CERT_FILE`
mod direct;
mod editor;
mod editor_steps;
mod failing;
mod fresh_clone;
mod importing;
mod keep_current;
mod many;
mod modules;
mod moved_unit;
mod never_applied;
mod postgres;
mod reach;
mod real;
mod remedies;
mod schemas;
mod stored_copies;
mod terragrunt;
mod wrappers;

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

use gantrycd_support::example::Example;
use gantrycd_support::states::{self, SECRET};
use gantrycd_support::tools::wait_until;
use indoc::indoc;
use serde_json::Value;

/// A repository whose state is served by a fake `tofu`.
struct World {
    /// The repository, in a temporary directory.
    workspace: Example,
    /// Everything that isn't in the repository: the fake `tofu`, its inputs and the user's cache.
    outside: Example,
}

/// The exit code, stdout and stderr of one `gantrycd-ls` command.
#[derive(Debug)]
struct Run {
    code: Option<i32>,
    out: String,
    err: String,
}

/// A fake `tofu` that logs its calls and prints the stack's state, unless [`World::set_behavior`]
/// has selected another arm of the second `case`. [`World::new`] replaces `@OUTSIDE@` and
/// `@REPOSITORY@` with the paths of its two directories.
const FAKE_TOFU: &str = r#"#!/bin/sh
world=@OUTSIDE@
# The stack's path in the repository, with underscores for slashes.
name=$(printf '%s' "${PWD#"@REPOSITORY@"}" | sed 's|^/||; s|/|_|g')
echo "$name|$*|$TF_WORKSPACE|$TF_IN_AUTOMATION|$TF_INPUT" >> "$world/calls"
case "$1" in
  workspace) cat "$world/workspaces"; exit 0 ;;
  providers) cat "$world/schemas.json"; exit 0 ;;
esac
state="$world/states/$name.json"
case "$(cat "$world/behaviors/$name" 2>/dev/null)" in
  hang) sleep 1000 ;;
  # Prints 30 MB of noise before the error.
  flood) head -c 30000000 /dev/zero | tr '\0' 'x' >&2; echo >&2; echo 'Error: flooded' >&2; exit 1 ;;
  half) head -c 200 "$state" ;;
  half-and-fail) head -c 200 "$state"; echo 'Error: the connection broke' >&2; exit 1 ;;
  secrets) echo "Error: no, password=$(cat "$world/secret") is not it" >&2; exit 1 ;;
  fail) echo 'Error: it broke' >&2; exit 3 ;;
  # Leaves a child process running.
  fork) sleep 1000 & cat "$state" ;;
  fork-and-hang) sleep 1000 & sleep 1000 ;;
  # Ignores the signals that ask it to stop.
  deaf) trap '' TERM INT HUP; while :; do sleep 1; done ;;
  uninitialised) echo 'Error: Backend initialization required, please run "tofu init"' >&2; exit 1 ;;
  denied) echo 'Error: AccessDenied: Access Denied' >&2; exit 1 ;;
  locked) echo 'Error: Error acquiring the state lock' >&2; exit 1 ;;
  # Prints no state, as for a stack that was never applied.
  nothing) ;;
  # Copies the state to the files that CI wrappers and debug logging write to.
  wrapper) tee -a "${GITHUB_OUTPUT:?}" $GITHUB_ENV $GITHUB_PATH $GITHUB_STATE $GITHUB_STEP_SUMMARY \
    $TF_LOG_PATH $TF_TEMP_LOG_PATH < "$state" ;;
  # Waits until as many calls have begun as the file `parallelism` says.
  slow) echo begin >> "$world/work"; sleep 0.1
    until [ "$(grep -c begin "$world/work")" -ge "$(cat "$world/parallelism")" ]; do sleep 0.1; done
    cat "$state"; echo end >> "$world/work" ;;
  *) cat "$state" ;;
esac
"#;

impl World {
    /// Creates the given stacks, each with an `s3` backend and a bucket of its own. The fake `tofu`
    /// lists the Terraform workspaces `default` and `dev` until a test rewrites the file
    /// `workspaces` in `outside`.
    fn new(stacks: &[&str]) -> Self {
        let world = Self {
            workspace: Example::empty(),
            outside: Example::empty(),
        };
        let tool = FAKE_TOFU
            .replace("@OUTSIDE@", world.outside.root().to_str().unwrap())
            .replace("@REPOSITORY@", world.workspace.root().to_str().unwrap());
        world.outside.write("bin/tofu", tool);
        let executable = fs::Permissions::from_mode(0o755);
        fs::set_permissions(world.outside.path("bin/tofu"), executable).unwrap();
        world.outside.write("workspaces", "* default\n  dev\n");
        world.outside.write("secret", SECRET);
        world.workspace.write("gantrycd.hcl", "");
        for stack in stacks {
            world.stack(stack);
            world.state(stack, &states::bucket(&arn(stack), 1));
        }
        world
    }

    /// Writes a stack's configuration.
    fn stack(&self, stack: &str) {
        let text = indoc! {r#"
            terraform {
              backend "s3" {}
            }
            resource "aws_s3_bucket" "b" {}
        "#};
        self.workspace.write(&format!("{stack}/main.tf"), text);
    }

    /// Sets the state that the fake `tofu` prints for a stack.
    fn state(&self, stack: &str, state: &Value) {
        let name = stack.replace('/', "_");
        self.outside
            .write(&format!("states/{name}.json"), state.to_string());
    }

    /// Selects one of the behaviors in [`FAKE_TOFU`] for a stack.
    fn set_behavior(&self, stack: &str, behavior: &str) {
        let name = stack.replace('/', "_");
        self.outside.write(&format!("behaviors/{name}"), behavior);
    }

    /// Takes the logged `tofu` calls, sorted and formatted as
    /// `STACK|ARGUMENTS|TF_WORKSPACE|TF_IN_AUTOMATION|TF_INPUT`.
    fn take_calls(&self) -> Vec<String> {
        let log = fs::read_to_string(self.outside.path("calls")).unwrap_or_default();
        _ = fs::remove_file(self.outside.path("calls"));
        let mut calls: Vec<_> = log.lines().map(str::to_owned).collect();
        calls.sort();
        calls
    }

    /// Counts the logged `tofu` calls without taking them.
    fn call_count(&self) -> usize {
        let log = fs::read_to_string(self.outside.path("calls")).unwrap_or_default();
        log.lines().count()
    }

    /// Returns a `PATH` that starts with the fake `tofu`.
    fn path(&self) -> OsString {
        let mut path = self.outside.path("bin").into_os_string();
        path.push(":");
        path.push(std::env::var_os("PATH").unwrap_or_default());
        path
    }

    /// Builds a `gantrycd-ls` command with the fake `tofu` on its `PATH`.
    fn command(&self, arguments: &[&str]) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_gantrycd-ls"));
        command
            .current_dir(self.workspace.root())
            .args(arguments)
            .stdin(Stdio::null())
            // Without a region, an `s3` backend can't be read directly, so the fake `tofu` runs
            // whatever credentials the developer has.
            .env_remove("AWS_REGION")
            .env_remove("AWS_DEFAULT_REGION")
            .env("AWS_EC2_METADATA_DISABLED", "true")
            .env("PATH", self.path())
            .env("XDG_CACHE_HOME", self.outside.path("cache"))
            .env("CHECKPOINT_DISABLE", "1");
        command
    }

    fn run(&self, arguments: &[&str]) -> Run {
        run_binary(&mut self.command(arguments))
    }

    /// Reads a stack's cached state, if it has any.
    fn cached(&self, stack: &str) -> Option<Vec<u8>> {
        fs::read(self.cached_path(stack)).ok()
    }

    /// Returns the path of a stack's cached state.
    fn cached_path(&self, stack: &str) -> PathBuf {
        self.workspace
            .path(&format!(".gantrycd/state/{stack}.json"))
    }

    /// Fails if any process keeps running in the repository.
    fn expect_no_processes(&self) {
        wait_until("no process is left", || {
            processes_in(self.workspace.root()).is_empty()
        });
    }

    /// Fails if a secret from the state was written to the repository or the user's cache.
    /// Every test state contains [`SECRET`].
    fn expect_no_secrets(&self) {
        let mut scanned = scan_for_secrets(self.workspace.root());
        let cache = self.outside.path("cache");
        if cache.exists() {
            scanned += scan_for_secrets(&cache);
        }
        assert!(scanned > 2, "the scan is meaningless with {scanned} files");
    }
}

/// Returns the ARN of a stack's own bucket.
fn arn(stack: &str) -> String {
    format!("arn:aws:s3:::{}", stack.replace('/', "-"))
}

/// Runs a command, and asserts that it neither panics nor prints a secret.
fn run_binary(command: &mut Command) -> Run {
    let Output {
        status,
        stdout,
        stderr,
    } = command.output().unwrap();
    let run = Run {
        code: status.code(),
        out: String::from_utf8(stdout).unwrap(),
        err: String::from_utf8(stderr).unwrap(),
    };
    for stream in [&run.out, &run.err] {
        assert!(!stream.contains(SECRET), "a secret was printed: {stream}");
        assert!(!stream.contains("panicked"), "{stream}");
    }
    run
}

impl Run {
    /// Returns the `STACK: RESULT` lines on stderr, sorted and without their `[1/3]` prefix.
    fn stack_messages(&self) -> Vec<String> {
        let lines = self.err.lines().filter_map(|it| it.strip_prefix('['));
        let stack_messages = lines.filter_map(|it| Some(it.split_once("] ")?.1.to_owned()));
        stack_messages
            .collect::<BTreeSet<_>>()
            .into_iter()
            .collect()
    }
}

/// Asserts that no file below `directory` contains a secret, and returns how many were scanned.
fn scan_for_secrets(directory: &Path) -> usize {
    let mut scanned = 0;
    for entry in fs::read_dir(directory).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            scanned += scan_for_secrets(&path);
        } else {
            let bytes = fs::read(&path).unwrap();
            // The second one is from the Base64-encoded `private` field of `states::bucket`.
            let secrets = [SECRET.as_bytes(), b"bm90LWEtcmVhbC1zZWNyZXQ"];
            for secret in secrets {
                let found = bytes.windows(secret.len()).any(|it| it == secret);
                assert!(!found, "a secret in {}", path.display());
            }
            scanned += 1;
        }
    }
    scanned
}

/// Lists the command lines of the processes running in `directory`, other than `gantrycd-ls`
/// itself. The list is always empty on systems other than Linux.
fn processes_in(directory: &Path) -> Vec<String> {
    let processes = fs::read_dir("/proc").into_iter().flatten().flatten();
    let in_directory = processes.filter(|it| {
        let cwd = fs::read_link(it.path().join("cwd"));
        cwd.is_ok_and(|it| it.starts_with(directory))
    });
    let commands = in_directory.map(|it| {
        let command = fs::read_to_string(it.path().join("cmdline")).unwrap_or_default();
        command.replace('\0', " ")
    });
    let own_binary = env!("CARGO_BIN_EXE_gantrycd-ls");
    let others = commands.filter(|it| !it.is_empty() && !it.starts_with(own_binary));
    others.collect()
}
