//! Tests the `pg` backend against a real PostgreSQL server that the test starts.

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
    let login = |password| postgres.url(&format!("tester:{password}"), "postgres?sslmode=disable");
    let world = Example::empty();
    world.write("gantrycd.hcl", "");
    let backend = |stack: &str| {
        formatdoc! {r#"
            terraform {{
              backend "pg" {{
                schema_name = "{stack}"
              }}
            }}
        "#}
    };
    let address = login(SECRET);
    let environment = [("PG_CONN_STR", &*address)];
    for stack in ["a", "b"] {
        let main = format!("{stack}/main.tf");
        world.write(&main, backend(stack));
        let init = ["init", "-input=false"];
        tool.run(&world.path(stack), &init, &environment);
        push(
            tool,
            &world.path(stack),
            &environment,
            &bucket("arn:aws:s3:::shared", 3),
        );
        // Add the resource after `init`, which would download its provider. `state pull` doesn't
        // need it.
        let own = "resource \"aws_s3_bucket\" \"b\" {}\n";
        world.write(&main, backend(stack) + own);
    }
    tool.run(&world.path("a"), &["workspace", "new", "dev"], &environment);
    push(
        tool,
        &world.path("a"),
        &environment,
        &bucket("arn:aws:s3:::dev", 9),
    );

    let run = |arguments: &[&str], address: &str| {
        let mut command = Command::new(env!("CARGO_BIN_EXE_gantrycd-ls"));
        command.current_dir(world.root()).args(arguments);
        command
            .env("PG_CONN_STR", address)
            .env("PATH", tool.search_path())
            .env("GANTRYCD_LS_NO_CACHE", "1");
        run_binary(&mut command)
    };
    let refreshed = run(&["refresh", "--all", "--all-workspaces"], &address);
    assert_eq!(
        refreshed.stack_messages(),
        [
            "a: 2 resources, serial 1",
            "a@dev: 2 resources, serial 10",
            "b: 2 resources, serial 1"
        ]
    );
    let missing = run(&["refresh", "a@nope"], &address);
    assert_eq!(
        missing.stack_messages(),
        ["a@nope: there is no workspace `nope` in a: the backend has `default` and `dev`"]
    );
    let checked = run(&["check"], &address);
    let duplicate = "This bucket is also managed by stack `b`";
    assert!(checked.out.contains(duplicate), "{}", checked.out);
    let refused = run(&["refresh", "b"], &login("wrong-password"));
    assert!(
        refused.stack_messages()[0].starts_with("b: no credentials: "),
        "{refused:?}"
    );
    assert!(!refused.err.contains("wrong-password"), "{}", refused.err);
    assert!(scan_for_secrets(world.root()) > 5);
}
