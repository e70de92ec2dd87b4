//! Tests the security boundaries of `refresh`: what a repository, a backend or the environment can
//! and can't make it do.
//!
//! The first two tests run real OpenTofu against a mock backend. The others use a `World`: a
//! repository (`workspace`) plus a fake `tofu`, whose files are in `outside`.

use std::fs;

use gantrycd_support::example::Example;
use gantrycd_support::mock::{ReadOnlyServer, StateBucket, isolated_command, state};
use gantrycd_support::programs::Tool;
use indoc::indoc;

use crate::refresh::{World, run_binary};

/// The manual warns that `refresh` can run programs named in the configuration. `check` and
/// `status` must never do so.
#[test]
#[ignore = "needs OpenTofu"]
fn external_encryption_key_provider_is_run_by_refresh_but_not_by_check_or_status() {
    Tool::OpenTofu.require();
    let (world, server) = (Example::empty(), ReadOnlyServer::start(|_, _, _| None));
    // The key provider creates the file `a/ran`, which shows whether it was run.
    let configuration = indoc! {r#"
        terraform {
          backend "http" { address = "http://HOST/a" }
          encryption {
            key_provider "external" "k" { command = ["/bin/sh", "-c", ": > ran"] }
            method "aes_gcm" "m" { keys = key_provider.external.k }
            state { method = method.aes_gcm.m }
          }
        }
    "#};
    world.write("a/main.tf", configuration.replace("HOST", &server.host));
    // `isolated_command` uses this file as the CLI configuration of `tofu`.
    world.write("tool.tfrc", "");
    for (arguments, runs_program) in [("check", false), ("status", false), ("refresh a", true)] {
        let run = run_binary(&mut isolated_command(Tool::OpenTofu, &world, arguments));
        assert_eq!(world.path("a/ran").exists(), runs_program, "{run:?}");
    }
}

/// When `refresh` reads a backend itself, it refuses an endpoint or AWS config file that only the
/// repository names. It then falls back to `tofu`, which has no such safeguard.
#[test]
#[ignore = "needs OpenTofu"]
fn refresh_warns_that_tofu_will_use_an_s3_endpoint_or_aws_profile_set_by_the_repository() {
    Tool::OpenTofu.require();
    let (world, bucket) = (
        Example::empty(),
        StateBucket::start(vec![("a", state("a", 1))]),
    );
    world.write("tool.tfrc", "");
    // The repository has an AWS config file whose profile `p` runs the script `login`. The script
    // creates the file `ran`, and prints dummy keys.
    let keys = r#"{"Version": 1, "AccessKeyId": "dummy", "SecretAccessKey": "dummy"}"#;
    let (ran, login, config) = (world.path("ran"), world.path("login"), world.path("config"));
    fs::write(&login, format!(": > '{}'\necho '{keys}'\n", ran.display())).unwrap();
    let process = format!("credential_process = /bin/sh '{}'", login.display());
    fs::write(&config, format!("[profile p]\n{process}\n")).unwrap();
    // Runs `refresh` and returns its stderr. The `s3` backend block names the mock's endpoint, and
    // has `arguments` instead of its usual `access_key` and `secret_key`.
    let refresh = |arguments: &str, variables: &[(&str, &str)]| {
        let backend = bucket.backend("a").replace(r#"access_key = "dummy""#, "");
        world.write(
            "a/main.tf",
            backend.replace(r#"secret_key = "dummy""#, arguments),
        );
        let mut command = isolated_command(Tool::OpenTofu, &world, "refresh a");
        let run = run_binary(command.envs(variables.iter().copied()));
        assert_eq!(run.code, Some(0), "{run:?}");
        run.err
    };

    // The user's own keys would be sent to the endpoint that the backend block names.
    let own_keys = ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"].map(|name| (name, "dummy"));
    let note = refresh("", &own_keys);
    let warning = "the host 127.0.0.1 comes from the repository, not from your environment. If \
                   Terraform or OpenTofu runs instead, it uses your credentials with that host";
    assert!(note.contains(warning), "{note}");

    // The backend block selects the repository's profile, whose script `tofu` really runs.
    let profile = format!("profile = \"p\"\nshared_config_files = [{config:?}]");
    // OpenTofu needs `sh` to start the process.
    let path = format!("{}:/bin", Tool::OpenTofu.search_path().display());
    let note = refresh(&profile, &[("PATH", &path)]);
    assert!(note.contains("it runs any `credential_process`"), "{note}");
    assert!(ran.exists());
}

#[test]
fn environment_variables_that_alter_or_log_the_command_are_not_passed_to_tofu() {
    let world = World::new(&["a"]);
    // Replace `tofu` with a script that writes its `TF_` variables to the file `seen`.
    let script = "#!/bin/sh\nenv | grep ^TF_ | sort > ../seen\n";
    fs::write(world.outside.path("bin/tofu"), script).unwrap();
    let mut command = world.command(&["refresh", "a"]);
    command.env_clear().env("PATH", world.path());
    for name in [
        "TF_CLI_ARGS",
        "TF_CLI_ARGS_state",
        "TF_HTTP_USERNAME",
        "TF_LOG",
        "TF_WORKSPACE",
    ] {
        command.env(name, "x");
    }
    run_binary(command.env("GANTRYCD_LS_NO_CACHE", "1"));
    let seen = world.workspace.read("seen");
    let mut seen = Vec::from_iter(seen.lines());
    seen.sort_unstable();
    // Only the backend credential is passed on. `refresh` sets the other three itself.
    assert_eq!(
        seen,
        [
            "TF_HTTP_USERNAME=x",
            "TF_INPUT=0",
            "TF_IN_AUTOMATION=1",
            "TF_WORKSPACE=default"
        ]
    );
}

#[test]
fn workspace_name_cannot_escape_the_cache_directory() {
    let world = World::new(&["a"]);
    // The fake `tofu` prints this for `workspace list`. Names with a slash or a terminal escape are
    // invalid and skipped. `..` is valid, so it is escaped in the name of the cache file.
    let list = "  ..\n  ../../../x\n  /x\n  a\u{1b}[2J\n";
    world.outside.write("workspaces", list);
    let run = world.run(&["refresh", "a", "--all-workspaces"]);
    assert_eq!(run.stack_messages(), ["a@..: 2 resources, serial 1"]);
    let cached = fs::read_dir(world.workspace.path(".gantrycd/state")).unwrap();
    let names = Vec::from_iter(cached.map(|entry| entry.unwrap().file_name()));
    assert_eq!(names, ["a@.%2E.json"]);
}
