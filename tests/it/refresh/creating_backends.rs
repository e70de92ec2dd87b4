//! Tests that `refresh` doesn't create state in backends such as `gcs`, where `terraform state
//! pull` creates a missing `default` state just by reading it. `STACK@NAME` is a stack's Terraform
//! workspace `NAME`.
//!
//! The first two tests use a mock bucket. `refresh` doesn't trust an endpoint that only the
//! repository names, so it runs real Terraform or OpenTofu instead of reading that bucket itself.
//! The other tests use a `World`, whose fake `tofu` lists the workspaces `default` and `dev`.

use gantrycd_support::example::Example;
use gantrycd_support::mock::{ReadOnlyServer, init, isolated_command, state};
use gantrycd_support::programs::{Tool, with_each_tool};
use indoc::{formatdoc, indoc};
use serde_json::{Value, json};

use crate::refresh::{World, run_binary};

/// The states in the bucket, as `STACK/WORKSPACE.tfstate`. Only `net` has none for `default`.
const OBJECTS: [&str; 4] = [
    "net/prod.tfstate",
    "both/default.tfstate",
    "both/prod.tfstate",
    "plain/default.tfstate",
];

/// Starts a mock of the Cloud Storage bucket `bk`, which contains [`OBJECTS`].
fn start_bucket() -> ReadOnlyServer {
    ReadOnlyServer::start(|_, path, query| {
        if path == "/storage/v1/b/bk/o" {
            let prefix = query.split('&').find_map(|it| it.strip_prefix("prefix="))?;
            let names = OBJECTS.iter().filter(|name| name.starts_with(prefix));
            let items = Value::from_iter(names.map(|name| json!({ "name": name })));
            return Some(json!({ "items": items }).to_string());
        }
        let name = OBJECTS.iter().find(|name| path.ends_with(**name))?;
        Some(if query.contains("alt=json") {
            json!({ "name": name }).to_string()
        } else {
            state(name, 1)
        })
    })
}

/// Writes a stack with a `gcs` backend. `prefix` is the whole argument, or empty to omit it.
fn add_gcs_stack(world: &Example, bucket: &ReadOnlyServer, stack: &str, prefix: &str) {
    let endpoint = format!(
        r#"storage_custom_endpoint = "http://{}/storage/v1/""#,
        bucket.host
    );
    let arguments = [r#"bucket = "bk""#, prefix, &endpoint];
    world.stack(stack).backend("gcs", &arguments).write();
    world.write("gantrycd.hcl", "");
    // An empty CLI configuration for Terraform or OpenTofu.
    world.write("tool.tfrc", "");
}

/// The message for a `default` workspace that `refresh` doesn't dare to read.
const NOT_READ: &str = "the `default` workspace wasn't read, because reading it creates its state \
                        if there is none. If it already has state, use `--workspace default`";

#[test]
#[ignore = "needs OpenTofu and Terraform"]
fn refresh_does_not_create_default_state_in_gcs() {
    with_each_tool(refresh_initialized);
}

/// Refreshes stacks in which `terraform init` has already run.
fn refresh_initialized(tool: Tool) {
    let (world, bucket) = (Example::empty(), start_bucket());
    for (stack, workspace) in [("net", "prod"), ("both", "prod"), ("plain", "default")] {
        add_gcs_stack(&world, &bucket, stack, &format!(r#"prefix = "{stack}""#));
        init(tool, &world, stack, workspace);
    }
    let refresh = |arguments: &str| {
        let run = run_binary(&mut isolated_command(tool, &world, arguments));
        assert_eq!(bucket.take_writes(), [""; 0], "{arguments}");
        run
    };
    let fetched = |name: &str| format!("{name}: 1 resource, serial 1");
    let refused = |name: &str| {
        format!(
            "{name}: {NOT_READ}. Besides `default`, the backend has `prod`: fetch them with \
             `--workspace NAME` or `--all-workspaces`"
        )
    };
    // Terraform lists `default` even if it has no state, so `refresh` only reads it if there is no
    // other workspace, as in `plain`.
    let first = refresh("refresh --all");
    assert_eq!(
        first.stack_messages(),
        [refused("both"), refused("net"), fetched("plain")]
    );
    assert_eq!(first.code, Some(1));

    let requested = refresh("refresh both --workspace default");
    assert_eq!(requested.stack_messages(), [fetched("both")]);
    // The cached state of `both` now proves that its `default` workspace exists.
    let all = refresh("refresh both net --all-workspaces");
    assert_eq!(
        all.stack_messages(),
        [
            fetched("both"),
            fetched("both@prod"),
            "net: skipped".to_owned(),
            fetched("net@prod")
        ]
    );
    assert_eq!(all.out, "3 of 4 stacks refreshed, 1 skipped\n");
    assert!(all.err.contains(&format!("note: net: {NOT_READ}")));
    assert_eq!(refresh("refresh --all").code, Some(0));

    // Asking for `default` explicitly does cause a write, so the mock is able to detect one.
    let arguments = "refresh net --workspace default";
    run_binary(&mut isolated_command(tool, &world, arguments));
    assert!(bucket.take_writes()[0].contains("net/default.tflock"));
}

#[test]
#[ignore = "needs OpenTofu and Terraform"]
fn refresh_with_init_flag_does_not_create_default_state_when_fetching_a_named_workspace() {
    with_each_tool(refresh_fresh_clone);
}

/// Refreshes uninitialized stacks with `--init`, and asserts that nothing is written to the bucket.
fn refresh_fresh_clone(tool: Tool) {
    let (world, bucket) = (Example::empty(), start_bucket());
    add_gcs_stack(&world, &bucket, "net", r#"prefix = "net""#);
    add_gcs_stack(&world, &bucket, "both", r#"prefix = "both""#);
    add_gcs_stack(&world, &bucket, "plain", r#"prefix = "plain""#);
    add_gcs_stack(&world, &bucket, "partial", "");
    let arguments = "refresh --init net@prod plain@prd partial both";
    let run = run_binary(&mut isolated_command(tool, &world, arguments));
    assert_eq!(bucket.take_writes(), [""; 0]);
    // The messages are sorted by stack: `both`, `net@prod`, `partial` and `plain@prd`.
    let messages = run.stack_messages();
    assert_eq!(messages[1], "net@prod: 1 resource, serial 1");
    // Without a prefix, the state's location is unknown, so even `--init` can't initialize it.
    let partial = format!(
        "partial: not initialized: run `{} init` in partial, or set `backend_files`",
        tool.name()
    );
    assert!(messages[2].starts_with(&partial), "{messages:#?}");
    // A misspelled workspace is reported instead of being created.
    assert_eq!(
        messages[3],
        "plain@prd: there is no workspace `prd` in plain: the backend has `default`"
    );
    let note = "note: both: besides the `default` workspace, the backend has `prod`";
    assert!(run.err.contains(note), "{run:?}");
}

#[test]
fn refresh_lists_workspaces_first_only_for_backends_where_state_pull_could_create_state() {
    for (kind, expected_command) in [
        // Reading these two backends can create state.
        ("azurerm", "workspace list"),
        ("kubernetes", "workspace list"),
        ("consul", "state pull"),
    ] {
        let world = World::new(&["a"]);
        let backend = formatdoc! {r#"
            terraform {{
              backend "{kind}" {{}}
            }}
        "#};
        world.workspace.write("a/main.tf", backend);
        // The output of `show -json` can come from any workspace, so importing it doesn't prove
        // that `default` exists.
        let shown = r#"{"format_version":"1.0","values":{"root_module":{}}}"#;
        world.outside.write("shown.json", shown);
        let file = world.outside.path("shown.json");
        let imported = world.run(&["import-state", "a", file.to_str().unwrap()]);
        assert_eq!(imported.code, Some(0), "{imported:?}");
        world.run(&["refresh", "a"]);
        // Each call is logged as `STACK|ARGUMENTS|TF_WORKSPACE|TF_IN_AUTOMATION|TF_INPUT`.
        assert_eq!(
            world.take_calls(),
            [format!("a|{expected_command} -no-color|default|1|0")]
        );
    }
}

#[test]
fn refresh_mentions_other_workspaces_if_the_default_workspace_has_no_resources() {
    let world = World::new(&["a"]);
    let backend = indoc! {r#"
        terraform {
          backend "gcs" {}
        }
    "#};
    world.workspace.write("a/main.tf", backend);
    let empty = json!({ "version": 4, "serial": 1, "lineage": "l", "resources": [] });
    world.state("a", &empty);
    // Cache the state first, so that `default` is known to exist.
    world.run(&["refresh", "a", "--workspace", "default"]);
    let run = world.run(&["refresh", "a"]);
    assert_eq!(run.stack_messages(), ["a: 0 resources, serial 1"]);
    assert!(run.err.contains("the backend has `dev`"), "{run:?}");
}
