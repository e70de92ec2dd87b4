//! Tests `refresh` on the `pg` backend, against a real PostgreSQL server that the test starts.
//!
//! The stacks `a` and `b` manage the same bucket, and `a` also has the Terraform workspace `dev`.
//! The database password is `SECRET`, and `run_binary` panics if it is printed.

use std::path::Path;
use std::process::Command;

use gantrycd_support::example::Example;
use gantrycd_support::postgres::Postgres;
use gantrycd_support::programs::{Tool, with_each_tool};
use gantrycd_support::states::{SECRET, bucket};
use indoc::formatdoc;

use crate::refresh::{run_binary, scan_for_secrets};

/// Uploads `state` with `state push`.
fn push(tool: Tool, directory: &Path, environment: &[(&str, &str)], state: &serde_json::Value) {
    let file = Example::empty();
    file.write("state.json", state.to_string());
    let path = file.path("state.json");
    let push = ["state", "push", path.to_str().unwrap()];
    tool.run(directory, &push, environment);
}

#[test]
#[ignore = "needs PostgreSQL, OpenTofu and Terraform"]
fn all_workspaces_of_a_pg_backend_are_fetched_without_leaking_the_password() {
    with_each_tool(refresh_pg_backend);
}

fn refresh_pg_backend(tool: Tool) {
    let postgres = Postgres::started();
    postgres.sql(
        "postgres",
        &format!("create role tester login superuser password '{SECRET}'"),
    );
    let connection_string =
        |password| postgres.url(&format!("tester:{password}"), "postgres?sslmode=disable");
    let project = Example::empty();
    project.write("gantrycd.hcl", "");
    let backend = |stack: &str| {
        formatdoc! {r#"
            terraform {{
              backend "pg" {{
                schema_name = "{stack}"
              }}
            }}
        "#}
    };
    let connection = connection_string(SECRET);
    let environment = [("PG_CONN_STR", &*connection)];
    for stack in ["a", "b"] {
        let main = format!("{stack}/main.tf");
        project.write(&main, backend(stack));
        let init = ["init", "-input=false"];
        tool.run(&project.path(stack), &init, &environment);
        push(
            tool,
            &project.path(stack),
            &environment,
            &bucket("arn:aws:s3:::shared", 3),
        );
        // Add the resource only now, so that `terraform init` doesn't download its provider. `state
        // pull` doesn't need the provider.
        let resource = "resource \"aws_s3_bucket\" \"b\" {}\n";
        project.write(&main, backend(stack) + resource);
    }
    tool.run(
        &project.path("a"),
        &["workspace", "new", "dev"],
        &environment,
    );
    push(
        tool,
        &project.path("a"),
        &environment,
        &bucket("arn:aws:s3:::dev", 9),
    );

    let run = |arguments: &[&str], connection: &str| {
        let mut command = Command::new(env!("CARGO_BIN_EXE_gantrycd-ls"));
        command.current_dir(project.root()).args(arguments);
        command
            .env("PG_CONN_STR", connection)
            .env("PATH", tool.search_path())
            .env("GANTRYCD_LS_NO_CACHE", "1");
        run_binary(&mut command)
    };
    // `bucket(ARN, SERIAL)` built these states with two resources each. The serials differ from its
    // arguments because `state push` assigns new ones.
    let refreshed = run(&["refresh", "--all", "--all-workspaces"], &connection);
    assert_eq!(
        refreshed.stack_messages(),
        [
            "a: 2 resources, serial 1",
            "a@dev: 2 resources, serial 10",
            "b: 2 resources, serial 1"
        ]
    );
    // Asking for an unknown workspace lists the ones that exist.
    let missing = run(&["refresh", "a@nope"], &connection);
    assert_eq!(
        missing.stack_messages(),
        ["a@nope: there is no workspace `nope` in a: the backend has `default` and `dev`"]
    );
    // The fetched state is used, so the shared bucket is reported.
    let checked = run(&["check"], &connection);
    let duplicate = "This bucket is also managed by stack `b`";
    assert!(checked.out.contains(duplicate), "{}", checked.out);
    // A wrong password is reported as missing credentials, and isn't printed either.
    let refused = run(&["refresh", "b"], &connection_string("wrong-password"));
    assert!(
        refused.stack_messages()[0].starts_with("b: no credentials: "),
        "{refused:?}"
    );
    assert!(!refused.err.contains("wrong-password"), "{}", refused.err);
    // This panics if any file contains the password.
    let scanned_files = scan_for_secrets(project.root());
    assert!(scanned_files > 5);
}
