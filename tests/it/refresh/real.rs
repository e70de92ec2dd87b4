//! Tests `refresh` on the `local` and `http` backends with the real `terraform` and `tofu`.
//!
//! `stack_messages` returns the line that `refresh` prints for each stack, sorted by name.
//! `spaces@dev` is the Terraform workspace `dev` of the stack `spaces`. An `Example` is a temporary
//! directory, and `bucket(ARN, SERIAL)` builds a state with that bucket and a queue.

use std::fs;
use std::path::Path;

use gantrycd_support::example::Example;
use gantrycd_support::programs::{Tool, with_each_tool};
use gantrycd_support::states::{SECRET, StateServer, bucket};
use indoc::{formatdoc, indoc};

use crate::refresh::{Run, run_binary, scan_for_secrets};

/// A resource that can be applied without downloading a provider.
const BUILT_IN_RESOURCE: &str = indoc! {r#"
    resource "terraform_data" "d" {
      input = 1
    }
"#};
const BUCKET: &str = "resource \"aws_s3_bucket\" \"b\" {}\n";

/// Runs `gantrycd-ls` with `tool` on the `PATH` and credentials for the `http` backend.
pub(crate) fn run(tool: Tool, project: &Example, arguments: &[&str]) -> Run {
    let mut command = std::process::Command::new(env!("CARGO_BIN_EXE_gantrycd-ls"));
    command
        .current_dir(project.root())
        .args(arguments)
        .stdin(std::process::Stdio::null())
        .env("PATH", tool.search_path())
        .env("GANTRYCD_LS_NO_CACHE", "1")
        .env_remove("TF_WORKSPACE")
        .envs(StateServer::credentials());
    run_binary(&mut command)
}

/// Runs Terraform or OpenTofu itself, with credentials for the `http` backend.
fn run_tool(tool: Tool, directory: &Path, arguments: &[&str]) {
    tool.run(directory, arguments, &StateServer::credentials());
}

/// Initializes a stack if necessary, and uploads `state` with `state push`.
pub(crate) fn push(tool: Tool, project: &Example, stack: &str, state: &serde_json::Value) {
    let directory = project.path(stack);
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

/// Uses three stacks: `named` sets a custom state path, `spaces` has several Terraform workspaces,
/// and `new` has never been initialized.
fn refresh_local_backend(tool: Tool) {
    let project = Example::empty();
    project.write("gantrycd.hcl", "");
    let backend = indoc! {r#"
        terraform {
          backend "local" {
            path = "../deep/x.state"
          }
        }
    "#};
    project.write("named/main.tf", format!("{backend}{BUILT_IN_RESOURCE}"));
    project.write(
        "spaces/main.tf",
        formatdoc! {r#"
            terraform {{
              backend "local" {{}}
            }}
            {BUILT_IN_RESOURCE}"#},
    );
    for stack in ["named", "spaces"] {
        let apply = ["apply", "-auto-approve", "-input=false"];
        run_tool(tool, &project.path(stack), &["init", "-input=false"]);
        run_tool(tool, &project.path(stack), &apply);
    }
    for workspace in ["dev", "prod"] {
        let directory = project.path("spaces");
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
    project.write("new/main.tf", uninitialized);

    // `prod` is the selected workspace, but `refresh` still reads `default`.
    let refreshed = run(tool, &project, &["refresh", "named", "spaces", "new"]);
    assert_eq!(refreshed.code, Some(1), "`new` should fail");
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
    let all = run(tool, &project, &["refresh", "spaces", "--all-workspaces"]);
    let fetched = |name: &str| format!("{name}: 1 resource, serial 1");
    assert_eq!(
        all.stack_messages(),
        [
            fetched("spaces"),
            fetched("spaces@dev"),
            fetched("spaces@prod")
        ]
    );
    // The lineages differ, which shows that each workspace's own state was cached.
    let lineage = |name: &str| {
        let cached = fs::read(project.path(&format!(".gantrycd/state/{name}.json"))).unwrap();
        let cached: serde_json::Value = serde_json::from_slice(&cached).unwrap();
        assert_eq!(cached["name"], *name);
        assert_eq!(cached["resources"][0]["address"], "terraform_data.d");
        cached["state"]["lineage"].as_str().unwrap().to_owned()
    };
    let lineages = ["spaces", "spaces@dev", "spaces@prod"].map(lineage);
    assert!(lineages[0] != lineages[1] && lineages[1] != lineages[2]);
    // Asking for an unknown workspace fails, and doesn't create it.
    let gone = run(tool, &project, &["refresh", "spaces@nope"]);
    assert_eq!(
        gone.stack_messages(),
        [
            "spaces@nope: there is no workspace `nope` in spaces: the backend has `default`, `dev` \
             and `prod`"
        ]
    );
    assert!(!project.path("spaces/terraform.tfstate.d/nope").exists());
}

#[test]
#[ignore = "needs OpenTofu and Terraform"]
fn http_backend_is_fetched_while_locked_but_not_with_a_wrong_password() {
    with_each_tool(refresh_http_backend);
}

/// Uses four stacks: `a` and `b` manage the same bucket, `applied` is really applied, and `empty`
/// has no state.
fn refresh_http_backend(tool: Tool) {
    let (project, server) = (Example::empty(), StateServer::start());
    project.write("gantrycd.hcl", "");
    for stack in ["a", "b", "applied", "empty"] {
        let resources = if stack == "applied" {
            BUILT_IN_RESOURCE
        } else {
            ""
        };
        project.write(
            &format!("{stack}/main.tf"),
            server.backend(stack) + resources,
        );
    }
    for stack in ["a", "b"] {
        push(tool, &project, stack, &bucket("arn:aws:s3:::shared", 4));
        // Add the resource only now, so that `terraform init` doesn't download its provider. `state
        // pull` doesn't need the provider.
        project.write(&format!("{stack}/main.tf"), server.backend(stack) + BUCKET);
    }
    for stack in ["applied", "empty"] {
        run_tool(tool, &project.path(stack), &["init", "-input=false"]);
    }
    let apply = ["apply", "-auto-approve", "-input=false"];
    run_tool(tool, &project.path("applied"), &apply);
    // Discard the requests made so far.
    server.requests();

    // A lock doesn't prevent reading.
    server.lock("b");
    // `state push` assigned new serials, so they all start at 1.
    let refreshed = run(tool, &project, &["refresh", "--all", "--all-workspaces"]);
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
    // All four stacks were read, and nothing was written or locked.
    let requests = server.requests();
    assert!(requests.len() >= 4);
    assert!(
        requests.iter().all(|it| it.starts_with("GET ")),
        "{requests:?}"
    );

    let checked = run(tool, &project, &["check"]);
    let duplicate = "This bucket is also managed by stack `b`";
    assert!(checked.out.contains(duplicate), "{}", checked.out);
    let status = run(tool, &project, &["status"]);
    let line = "a: .gantrycd/state/a.json, serial 1, cached less than a minute ago";
    assert!(status.out.lines().any(|it| it == line), "{}", status.out);
    // This panics if any file contains a secret from the state.
    let scanned_files = scan_for_secrets(project.root());
    assert!(scanned_files > 8);

    // A wrong password is reported as missing credentials.
    let mut wrong_password = std::process::Command::new(env!("CARGO_BIN_EXE_gantrycd-ls"));
    wrong_password
        .current_dir(project.root())
        .args(["refresh", "a"]);
    wrong_password
        .env("PATH", tool.search_path())
        .env("TF_HTTP_USERNAME", "user")
        .env("TF_HTTP_PASSWORD", format!("{SECRET}-wrong"));
    let refused = run_binary(&mut wrong_password);
    assert_eq!(refused.code, Some(1));
    assert!(
        refused.stack_messages()[0].starts_with("a: no credentials: "),
        "{refused:?}"
    );
    let out = "0 of 1 stack refreshed, 1 failed (1 without credentials)\n";
    assert_eq!(refused.out, out);
}
