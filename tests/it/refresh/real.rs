//! Tests `refresh` on the `local` and `http` backends with the real `terraform` and `tofu`.

use std::fs;
use std::path::Path;

use gantrycd_support::example::Example;
use gantrycd_support::programs::{Tool, with_each_tool};
use gantrycd_support::states::{SECRET, StateServer, bucket};
use indoc::{formatdoc, indoc};

use crate::refresh::{Run, run_binary, scan_for_secrets};

const DATA: &str = indoc! {r#"
    resource "terraform_data" "d" {
      input = 1
    }
"#};
const BUCKET: &str = "resource \"aws_s3_bucket\" \"b\" {}\n";

/// Runs `gantrycd-ls` with `tool` on the `PATH` and credentials for the `http` backend.
pub(crate) fn run(tool: Tool, world: &Example, arguments: &[&str]) -> Run {
    let mut command = std::process::Command::new(env!("CARGO_BIN_EXE_gantrycd-ls"));
    command
        .current_dir(world.root())
        .args(arguments)
        .stdin(std::process::Stdio::null())
        .env("PATH", tool.search_path())
        .env("GANTRYCD_LS_NO_CACHE", "1")
        .env_remove("TF_WORKSPACE")
        .envs(StateServer::credentials());
    run_binary(&mut command)
}

fn run_tool(tool: Tool, directory: &Path, arguments: &[&str]) {
    tool.run(directory, arguments, &StateServer::credentials());
}

/// Initializes a stack if necessary, and uploads `state` with `state push`.
pub(crate) fn push(tool: Tool, world: &Example, stack: &str, state: &serde_json::Value) {
    let directory = world.path(stack);
    if !directory.join(".terraform").exists() {
        run_tool(tool, &directory, &["init", "-input=false"]);
    }
    let file = Example::empty();
    file.write("state.json", state.to_string());
    let path = file.path("state.json");
    run_tool(tool, &directory, &["state", "push", path.to_str().unwrap()]);
}

#[test]
#[ignore = "needs OpenTofu and Terraform"]
fn local_backend_is_fetched_from_a_custom_path_and_from_all_workspaces() {
    with_each_tool(refresh_local_backend);
}

fn refresh_local_backend(tool: Tool) {
    let world = Example::empty();
    world.write("gantrycd.hcl", "");
    let backend = indoc! {r#"
        terraform {
          backend "local" {
            path = "../deep/x.state"
          }
        }
    "#};
    world.write("named/main.tf", format!("{backend}{DATA}"));
    world.write(
        "spaces/main.tf",
        formatdoc! {r#"
            terraform {{
              backend "local" {{}}
            }}
            {DATA}"#},
    );
    for stack in ["named", "spaces"] {
        let apply = ["apply", "-auto-approve", "-input=false"];
        run_tool(tool, &world.path(stack), &["init", "-input=false"]);
        run_tool(tool, &world.path(stack), &apply);
    }
    for workspace in ["dev", "prod"] {
        let directory = world.path("spaces");
        run_tool(tool, &directory, &["workspace", "new", workspace]);
        run_tool(
            tool,
            &directory,
            &["apply", "-auto-approve", "-input=false"],
        );
    }
    let uninitialized = formatdoc! {r#"
        terraform {{
          backend "local" {{}}
        }}
        {BUCKET}"#};
    world.write("new/main.tf", uninitialized);

    // `prod` is the selected workspace, but `refresh` still reads `default`.
    let refreshed = run(tool, &world, &["refresh", "named", "spaces", "new"]);
    assert_eq!(refreshed.code, Some(1));
    let messages = refreshed.stack_messages();
    assert_eq!(messages[0], "named: 1 resource, serial 1");
    assert_eq!(messages[2], "spaces: 1 resource, serial 1");
    assert!(
        messages[1].starts_with(&format!(
            "new: not initialized: run `{0} init` in new: Error: Backend initialization required, \
             please run \"{0} init\"",
            tool.name()
        )),
        "{messages:#?}"
    );
    let all = run(tool, &world, &["refresh", "spaces", "--all-workspaces"]);
    let fetched = |name: &str| format!("{name}: 1 resource, serial 1");
    assert_eq!(
        all.stack_messages(),
        [
            fetched("spaces"),
            fetched("spaces@dev"),
            fetched("spaces@prod")
        ]
    );
    let lineage = |name: &str| {
        let inventory = fs::read(world.path(&format!(".gantrycd/state/{name}.json"))).unwrap();
        let inventory: serde_json::Value = serde_json::from_slice(&inventory).unwrap();
        assert_eq!(inventory["name"], *name);
        assert_eq!(inventory["resources"][0]["address"], "terraform_data.d");
        inventory["state"]["lineage"].as_str().unwrap().to_owned()
    };
    let lineages = ["spaces", "spaces@dev", "spaces@prod"].map(lineage);
    assert!(lineages[0] != lineages[1] && lineages[1] != lineages[2]);
    let gone = run(tool, &world, &["refresh", "spaces@nope"]);
    assert_eq!(
        gone.stack_messages(),
        [
            "spaces@nope: there is no workspace `nope` in spaces: the backend has `default`, `dev` \
             and `prod`"
        ]
    );
    assert!(!world.path("spaces/terraform.tfstate.d/nope").exists());
}

#[test]
#[ignore = "needs OpenTofu and Terraform"]
fn http_backend_is_fetched_while_locked_but_not_with_a_wrong_password() {
    with_each_tool(refresh_http_backend);
}

fn refresh_http_backend(tool: Tool) {
    let (world, server) = (Example::empty(), StateServer::start());
    world.write("gantrycd.hcl", "");
    for stack in ["a", "b", "applied", "empty"] {
        let own = if stack == "applied" { DATA } else { "" };
        world.write(&format!("{stack}/main.tf"), server.backend(stack) + own);
    }
    for stack in ["a", "b"] {
        push(tool, &world, stack, &bucket("arn:aws:s3:::shared", 4));
        // Add the resource after `init`, which would download its provider. `state pull` doesn't
        // need it.
        world.write(&format!("{stack}/main.tf"), server.backend(stack) + BUCKET);
    }
    for stack in ["applied", "empty"] {
        run_tool(tool, &world.path(stack), &["init", "-input=false"]);
    }
    let apply = ["apply", "-auto-approve", "-input=false"];
    run_tool(tool, &world.path("applied"), &apply);
    // Discard the requests made so far.
    server.requests();

    // A lock doesn't prevent reading.
    server.lock("b");
    let refreshed = run(tool, &world, &["refresh", "--all", "--all-workspaces"]);
    assert_eq!(
        refreshed.stack_messages(),
        [
            "a: 2 resources, serial 1",
            "applied: 1 resource, serial 1",
            "b: 2 resources, serial 1",
            "empty: no state yet"
        ]
    );
    assert_eq!(
        refreshed.out,
        "3 of 4 stacks refreshed, 1 without state yet\n"
    );
    let asked = server.requests();
    assert!(asked.len() >= 4);
    assert!(asked.iter().all(|it| it.starts_with("GET ")), "{asked:?}");

    let checked = run(tool, &world, &["check"]);
    let duplicate = "This bucket is also managed by stack `b`";
    assert!(checked.out.contains(duplicate), "{}", checked.out);
    let status = run(tool, &world, &["status"]);
    let line = "a: .gantrycd/state/a.json, serial 1, cached less than a minute ago";
    assert!(status.out.lines().any(|it| it == line), "{}", status.out);
    assert!(scan_for_secrets(world.root()) > 8);

    // A wrong password is reported as missing credentials.
    let mut other = std::process::Command::new(env!("CARGO_BIN_EXE_gantrycd-ls"));
    other.current_dir(world.root()).args(["refresh", "a"]);
    other
        .env("PATH", tool.search_path())
        .env("TF_HTTP_USERNAME", "user")
        .env("TF_HTTP_PASSWORD", format!("{SECRET}-wrong"));
    let refused = run_binary(&mut other);
    assert_eq!(refused.code, Some(1));
    assert!(
        refused.stack_messages()[0].starts_with("a: no credentials: "),
        "{refused:?}"
    );
    let out = "0 of 1 stack refreshed, 1 failed (1 without credentials)\n";
    assert_eq!(refused.out, out);
}
