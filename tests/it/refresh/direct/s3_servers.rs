//! Tests that `refresh` can read state that real Terraform and OpenTofu wrote to two S3 emulators:
//! moto, and `rclone serve s3`, which verifies request signatures.
//!
//! A `FreshClone` is an uninitialized repository. `STACK@NAME` is a stack's Terraform workspace
//! `NAME`.

use std::process::Command;

use gantrycd_support::example::Example;
use gantrycd_support::programs::{self, Tool};
use gantrycd_support::server::Server;
use indoc::indoc;

use super::gateway::{Gateway, respond};
use super::{FreshClone, without_serials};

#[test]
#[ignore = "needs rclone and OpenTofu"]
fn state_is_fetched_from_an_s3_server_that_verifies_signatures() {
    programs::require(&["rclone", "opentofu"]);
    let disk = Example::empty();
    // rclone serves each directory as a bucket, so this placeholder file creates `states`.
    disk.write("states/other", "");
    let mut command = Command::new(programs::directory("rclone").join("bin/rclone"));
    let arguments = "serve s3 --addr 127.0.0.1:0 --auth-key dummy,dummy".split(' ');
    command.env_clear().args(arguments).arg(disk.root());
    let server = Server::start(&mut command, r"(http://127\.0\.0\.1:\d+)/");
    let arguments = indoc! {r#"
        workspace_key_prefix = "my/spaces"
        skip_s3_checksum = true
        skip_credentials_validation = true
        skip_requesting_account_id = true
    "#};
    write_and_read(Tool::OpenTofu, &server, arguments);
}

#[test]
#[ignore = "needs moto and Terraform"]
fn state_is_fetched_from_moto_with_an_assumed_role() {
    programs::require(&["moto", "terraform"]);
    let mut command = Command::new(programs::directory("moto").join("bin/moto_server"));
    command.env_clear().args(["-H", "127.0.0.1", "-p", "0"]);
    let server = Server::start(&mut command, r"Running on (http://127\.0\.0\.1:\d+)\s");
    let create_bucket = ureq::put(format!("{}/states", server.address));
    create_bucket
        .config()
        .proxy(None)
        .build()
        .send_empty()
        .unwrap();
    let arguments = indoc! {r#"
        assume_role = { role_arn = "arn:aws:iam::123456789012:role/reader" }
        allowed_account_ids = ["123456789012"]
    "#};
    write_and_read(Tool::Terraform, &server, arguments);
}

/// Applies stacks with `tool`, and asserts that `refresh` reads their state from `server` without
/// contacting any other host. `arguments` are extra backend arguments.
fn write_and_read(tool: Tool, server: &Server, arguments: &str) {
    // The proxy records any request that doesn't go straight to `server`.
    let gateway = Gateway::start(|_| respond("403", ""));
    let variables = &[
        ("AWS_ENDPOINT_URL", &*server.address),
        ("AWS_ACCESS_KEY_ID", "dummy"),
        ("AWS_SECRET_ACCESS_KEY", "dummy"),
        ("AWS_EC2_METADATA_DISABLED", "true"),
    ];
    let clone = FreshClone::new(&gateway);
    // The stack `both` will have state in the workspaces `default` and `dev`, under a key that
    // needs escaping. The stack `new` is never applied.
    for (stack, key) in [("both", "live/a b+é=.tfstate"), ("new", "live/a")] {
        clone.add_stack(stack, &super::aws::backend(key, arguments));
    }
    // Apply four resources in the workspace `dev`.
    clone.apply(tool, "both@dev", 4, variables);
    // `default` is applied with two resources and then three, while `dev` stays unchanged.
    for (count, summary) in [(2, "refreshed,"), (3, "refreshed (1 unchanged),")] {
        clone.apply(tool, "both", count, variables);
        let run = clone.refresh("--all --all-workspaces", variables);
        let default = format!("both: {count} resources");
        assert_eq!(
            without_serials(&run),
            [&*default, "both@dev: 4 resources", "new: no state yet"],
            "{run:?}"
        );
        assert!(run.out.contains(summary), "{run:?}");
    }
    assert!(
        clone
            .refresh("--all", variables)
            .out
            .contains("(2 unchanged)")
    );
    assert!(gateway.take_requests().is_empty());
    // This fails if a secret from the state was cached.
    crate::refresh::scan_for_secrets(clone.files.root());
}
