//! Tests for refreshing stacks in which `terraform init` hasn't been run, for selecting stacks by
//! path, and for directories that have more than one state. A directory `DIR` with a backend file
//! `NAME.tfbackend` forms the stack `DIR@NAME`.
//!
//! The first two tests use real Terraform or OpenTofu and a mock `http` backend. The others use a
//! `World`: a repository plus a fake `tofu`, which prints a state with two resources for each
//! stack.

use gantrycd_support::example::Example;
use gantrycd_support::programs::{Tool, with_each_tool};
use gantrycd_support::states::{StateServer, bucket};
use indoc::{formatdoc, indoc};
use serde_json::json;

use crate::refresh::real::{push, run};
use crate::refresh::{World, arn};

#[test]
#[ignore = "needs OpenTofu and Terraform"]
fn state_of_each_tfbackend_file_is_fetched_without_initializing_the_stack_directory() {
    with_each_tool(refresh_fresh_clone);
}

fn refresh_fresh_clone(tool: Tool) {
    let (pipeline, clone, server) = (Example::empty(), Example::empty(), StateServer::start());
    // From a separate checkout, upload the states `web` and `prod`, but none for `dev`.
    for name in ["web", "prod"] {
        pipeline.write(&format!("{name}/main.tf"), server.backend(name));
        push(tool, &pipeline, name, &bucket(&arn(name), 1));
    }
    // This module can't be downloaded, so `terraform init` would fail in `web` itself.
    let module = indoc! {r#"
        module "m" {
          source = "example.invalid/a/b/c"
        }
    "#};
    clone.write("web/main.tf", server.backend("web") + module);
    clone.write(
        "api/main.tf",
        indoc! {r#"
            terraform {
              backend "http" {}
            }
        "#},
    );
    // `api` takes its backend arguments from one file per environment, which contains just the
    // `NAME = VALUE` lines of a complete backend block.
    for name in ["dev", "prod"] {
        let backend = server.backend(name);
        let arguments: Vec<_> = backend.lines().filter(|it| it.contains('=')).collect();
        clone.write(&format!("api/{name}.http.tfbackend"), arguments.join("\n"));
    }
    // Discard the requests made so far.
    server.requests();

    let refreshed = run(tool, &clone, &["refresh", "--all", "--all-workspaces"]);
    assert_eq!(
        refreshed.stack_messages(),
        [
            "api@dev: no state yet",
            "api@prod: 2 resources, serial 1",
            "web: 2 resources, serial 1"
        ]
    );
    assert!(
        clone
            .read(".gantrycd/state/api@prod.json")
            .contains(&arn("prod"))
    );
    let requests = server.requests();
    assert!(
        requests.iter().all(|it| it.starts_with("GET ")),
        "{requests:?}"
    );
    // `refresh` leaves nothing next to `main.tf`.
    assert_eq!(std::fs::read_dir(clone.path("web")).unwrap().count(), 1);
}

#[test]
#[ignore = "needs OpenTofu"]
fn state_encrypted_with_a_passphrase_variable_is_fetched_without_manual_init() {
    let tool = Tool::OpenTofu;
    tool.require();
    let (clone, server) = (Example::empty(), StateServer::start());
    // `refresh` must pass on the passphrase `p`, but not need a value for `unrelated`.
    let encryption = indoc! {r#"

        variable "p" { sensitive = true }
        variable "unrelated" {}
        terraform {
          encryption {
            key_provider "pbkdf2" "k" {
              passphrase = var.p
              iterations = 200000
            }
            method "aes_gcm" "m" { keys = key_provider.pbkdf2.k }
            state { method = method.aes_gcm.m }
          }
        }
        resource "terraform_data" "d" {}
    "#};
    clone.write("a/main.tf", server.backend("a") + encryption);
    let passphrase = [("TF_VAR_p", crate::refresh::SECRET)];
    let variables = [&StateServer::credentials()[..], &passphrase].concat();
    for arguments in [
        &["init"][..],
        &["apply", "-auto-approve", "-var=unrelated=x"],
    ] {
        tool.run(&clone.path("a"), arguments, &variables);
    }
    std::fs::remove_dir_all(clone.path("a/.terraform")).unwrap();
    // An empty CLI configuration for OpenTofu.
    clone.write("tool.tfrc", "");
    let mut refresh = gantrycd_support::mock::isolated_command(tool, &clone, "refresh --all");
    let run = crate::refresh::run_binary(refresh.envs(variables));
    assert_eq!(run.stack_messages(), ["a: 1 resource, serial 1"]);
}

/// Creates the stack `a` with a backend of type `kind`, whose `key` is the given HCL expression.
fn world_with_backend(kind: &str, key: &str) -> World {
    let world = World::new(&["a"]);
    let text = formatdoc! {r#"
        terraform {{
          backend "{kind}" {{
            bucket = "b"
            prefix = "p"
            key = {key}
          }}
        }}
    "#};
    world.workspace.write("a/main.tf", text);
    world
}

/// Writes the backend configuration that `tofu init` would have recorded for stack `a`.
fn record_init(world: &World, kind: &str, key: &str) {
    let record = json!({ "backend": { "type": kind, "config": { "key": key, "unset": null } } });
    world
        .workspace
        .write("a/.terraform/terraform.tfstate", record.to_string());
}

#[test]
fn refresh_runs_tofu_init_only_if_the_backend_is_fully_configured_and_safe_to_initialize() {
    // Each case has the backend's type and `key` expression, the key that an earlier `tofu init`
    // recorded, an option for `refresh`, and whether `refresh` should run `tofu init`.
    for (kind, key, recorded, option, runs_init) in [
        // The backend block specifies the location, and initializing `s3` has no side effects. An
        // earlier `tofu init` with the same key makes no difference.
        ("s3", "\"k\"", None, None, true),
        ("s3", "\"k\"", Some("k"), None, true),
        // The key was overridden with `-backend-config`.
        ("s3", "\"k\"", Some("passed to init"), None, false),
        // The key is unknown or empty, which `--init` can't make up for.
        ("s3", "var.key", None, Some("--init"), false),
        ("s3", "\"\"", None, None, false),
        // An `http` backend needs an `address`.
        ("http", "\"k\"", None, None, false),
        // Initializing would create tables or an empty state, so it requires `--init`.
        ("pg", "\"k\"", None, None, false),
        ("gcs", "\"k\"", None, None, false),
        ("gcs", "\"k\"", None, Some("--init"), true),
    ] {
        let world = world_with_backend(kind, key);
        recorded.inspect(|key| record_init(&world, kind, key));
        let arguments: Vec<_> = ["refresh", "a", "--workspace=default"]
            .into_iter()
            .chain(option)
            .collect();
        assert_eq!(world.run(&arguments).code, Some(0));
        let calls = world.take_calls();
        // `state pull` always runs.
        assert_eq!(
            calls.len(),
            if runs_init { 2 } else { 1 },
            "{kind} {key} {calls:?}"
        );
        if runs_init {
            // `tofu init` runs in a temporary directory, which is deleted afterward. The call is
            // logged as `STACK|ARGUMENTS|TF_WORKSPACE|TF_IN_AUTOMATION|TF_INPUT`.
            let (directory, command) = calls[0]
                .strip_prefix("a|-chdir=")
                .unwrap()
                .split_once(' ')
                .unwrap();
            // With `gcs`, setting `TF_WORKSPACE` could create a misspelled workspace.
            let workspace = if kind == "gcs" { "" } else { "default" };
            assert_eq!(
                command,
                format!("init -input=false -plugin-dir=. -no-color|{workspace}|1|0")
            );
            assert!(!std::path::Path::new(directory).exists());
        }
    }
}

#[test]
fn gcs_state_is_only_fetched_for_the_tfbackend_file_that_the_last_tofu_init_used() {
    let world = world_with_backend("gcs", "\"\"");
    world.workspace.write("a/dev.tfbackend", "key = \"dev\"\n");
    world
        .workspace
        .write("a/prod.tfbackend", "key = \"prod\"\n");
    // A file that is encrypted with git-crypt.
    world.workspace.write("a/secret.tfbackend", "\0GITCRYPT\0");
    // `refresh` won't initialize a `gcs` backend by itself, so it can only fetch `dev`.
    record_init(&world, "gcs", "dev");
    world.outside.write("workspaces", "* default\n");
    assert_eq!(
        world.run(&["refresh", "a"]).stack_messages(),
        [
            "a@dev: 2 resources, serial 1",
            "a@prod: not initialized: run `tofu init` in a with the backend file a/prod.tfbackend, \
             or use `gantrycd-ls refresh --init`, which creates the state if it is missing. If the \
             backend has changed, pass `-reconfigure` to `init`, and don't migrate the state",
            "a@secret: its backend file a/secret.tfbackend cannot be read",
        ]
    );
    let misspelled =
        "error: there is no stack named `a@prd` in this workspace: did you mean `a@prod`?\n";
    assert_eq!(world.run(&["refresh", "a@prd"]).err, misspelled);
}

#[test]
fn refresh_with_a_directory_argument_fetches_the_stacks_below_it() {
    let world = World::new(&["live/a", "live/a/inner", "live/b", "lively"]);
    // Returns the names of the stacks that were fetched, separated by spaces.
    let refreshed = |arguments: &[&str]| {
        let messages = world
            .run(&[&["refresh"], arguments].concat())
            .stack_messages();
        messages.join(" ").replace(": 2 resources, serial 1", "")
    };
    assert_eq!(refreshed(&["live"]), "live/a/inner live/a live/b");
    // A path that is itself the name of a stack selects only that stack.
    assert_eq!(refreshed(&["live/a"]), "live/a");
    // `-C` sets the working directory.
    assert_eq!(refreshed(&["-C", "live/a", "."]), "live/a/inner live/a");
    assert_eq!(refreshed(&["-C", "live/a", "../b"]), "live/b");
    // A directory without stacks is an error.
    world.workspace.write("docs/README.md", "");
    assert_eq!(world.run(&["refresh", "docs"]).code, Some(2));
}

#[test]
fn different_lineage_replaces_cached_state_only_with_force() {
    let world = World::new(&["a"]);
    world.run(&["refresh", "a"]);
    let read_cached = || world.workspace.read(".gantrycd/state/a.json");
    // A refused fetch only marks the cached state as outdated. The space keeps the file's length.
    let marked_outdated = read_cached().replace("\"outdated\":false", "\"outdated\":true ");
    let mut other = bucket(&arn("other"), 9);
    other["lineage"] = json!("another");
    world.state("a", &other);
    let file = world.outside.path("states/a.json");
    let import = |name| world.run(&["import-state", name, file.to_str().unwrap()]);
    let reason = "this state has a different lineage from the cached state, so it may belong to \
                  another environment: import it as a@NAME to keep both, or use `--force` to \
                  overwrite the cached state";
    assert_eq!(
        world.run(&["refresh", "a"]).stack_messages(),
        [format!("a: {reason}")]
    );
    assert_eq!(import("a").err, format!("error: {reason}\n"));
    assert_eq!(import("a@prod").code, Some(0));
    assert_eq!(read_cached(), marked_outdated);
    assert_eq!(
        world.run(&["refresh", "a", "--force"]).stack_messages(),
        ["a: 2 resources, serial 9"]
    );
}
