//! Tests for `import-state`, which caches state obtained without `refresh`, such as from a
//! colleague, and for the cached state that a renamed stack leaves behind.
//!
//! `World::new` creates stacks with an `s3` backend and a fake `tofu`. `bucket(arn, serial)` builds
//! a state with two resources, that bucket and a queue, and `arn(stack)` is the ARN of a stack's
//! own bucket.

use std::io::Write as _;
use std::process::Stdio;

use gantrycd_support::states::{SECRET, bucket};
use indoc::indoc;
use serde_json::json;

use crate::refresh::{Run, World, arn};

/// Runs `import-state STACK -` with `text` on stdin.
fn import_from_stdin(world: &World, stack: &str, text: &str) -> Run {
    let mut command = world.command(&["import-state", stack, "-"]);
    let command = command
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped());
    let mut child = command.spawn().unwrap();
    // Writing fails if the command stops reading early.
    _ = child.stdin.take().unwrap().write_all(text.as_bytes());
    let output = child.wait_with_output().unwrap();
    Run {
        code: output.status.code(),
        out: String::from_utf8(output.stdout).unwrap(),
        err: String::from_utf8(output.stderr).unwrap(),
    }
}

/// Builds the output of `terraform show -json` for a bucket with sensitive attributes.
fn show_output() -> String {
    let values = json!({
        "arn": arn("a"), "bucket": format!("{SECRET}-1"), "tags": {},
        "tags_all": { "gantrycd:resource-identity-realm": format!("{SECRET}-2") },
    });
    let resource = json!({
        "address": "aws_s3_bucket.b", "mode": "managed", "type": "aws_s3_bucket", "name": "b",
        "provider_name": "registry.terraform.io/hashicorp/aws", "values": values,
        "sensitive_values": {
            "bucket": true, "tags": {}, "tags_all": { "gantrycd:resource-identity-realm": true },
        },
    });
    json!({
        "format_version": "1.0",
        "values": { "root_module": { "resources": [resource] } },
    })
    .to_string()
}

#[test]
fn state_and_show_output_can_be_imported_from_a_file_or_stdin() {
    let world = World::new(&["a"]);
    world
        .outside
        .write("state.json", bucket(&arn("a"), 3).to_string());
    // This file starts with a byte order mark, which must be skipped.
    world
        .outside
        .write("shown.json", format!("\u{feff}{}", show_output()));
    let import_file = |name: &str| {
        let path = world.outside.path(name);
        world.run(&["import-state", "a", path.to_str().unwrap()])
    };
    let imported = import_file("state.json");
    assert_eq!(
        (imported.code, &*imported.out),
        (Some(0), "a: 2 resources, serial 3\n")
    );
    let from_file = world.cached("a").unwrap();
    let piped = import_from_stdin(&world, "a", &bucket(&arn("a"), 3).to_string());
    assert_eq!(
        (piped.code, &*piped.out),
        (Some(0), "a: 2 resources, serial 3\n")
    );
    // Both imports cache the same thing, apart from the timestamp.
    let without_time = |it: Vec<u8>| {
        let mut cached: serde_json::Value = serde_json::from_slice(&it).unwrap();
        assert!(cached["cached_at"].take().is_u64());
        cached
    };
    assert_eq!(
        without_time(world.cached("a").unwrap()),
        without_time(from_file)
    );

    // The output of `terraform show -json` is accepted too, although it has no serial.
    assert_eq!(import_file("shown.json").out, "a: 1 resource\n");
    assert_eq!(
        import_from_stdin(&world, "a", &show_output()).out,
        "a: 1 resource\n"
    );
    let status = world.run(&["status", "--format", "json"]);
    let status: serde_json::Value = serde_json::from_str(&status.out).unwrap();
    let state = &status["stacks"][0]["state"];
    assert_eq!(status["version"], 1);
    assert_eq!(state["path"], ".gantrycd/state/a.json");
    assert_eq!(
        // `inventory` is the name of the format of cached state.
        (&state["format"], &state["serial"]),
        (&json!("inventory"), &json!(null))
    );
    assert_eq!(state["is_old"], false);

    // `a@dev` is the Terraform workspace `dev` of stack `a`.
    let other = import_from_stdin(&world, "a@dev", &show_output());
    assert_eq!(other.out, "a@dev: 1 resource\n");

    // Sensitive values are neither written to disk nor shown.
    world.expect_no_secrets();
    let explained = world.run(&["explain", "a/aws_s3_bucket.b"]);
    assert!(
        explained.out.contains("(sensitive value)"),
        "{}",
        explained.out
    );
    assert_eq!(world.take_calls(), [""; 0], "importing ran `tofu`");
}

#[test]
fn importing_invalid_state_fails_and_leaves_the_cache_unchanged() {
    let world = World::new(&["a"]);
    let whole = bucket(&arn("a"), 3).to_string();
    assert_eq!(import_from_stdin(&world, "a", &whole).code, Some(0));
    let before = world.cached("a");
    let cached_state = String::from_utf8(before.clone().unwrap()).unwrap();
    for (text, expected_error) in [
        ("", "the file is empty"),
        (
            &whole[..300],
            "the file is truncated, so its JSON is incomplete",
        ),
        ("no state", "invalid JSON: a state file must start with `{`"),
        (r#"{"a": b}"#, "invalid JSON: "),
        ("{}", "not a state"),
        (r#"{"version": 3}"#, "state format 3 is too old"),
        // Our own cache format isn't Terraform state.
        (&cached_state, "not a state"),
        (
            &bucket(&arn("a"), 2).to_string(),
            "this state (serial 2) is older than the cached state (serial 3): use `--force` to \
             overwrite the cached state",
        ),
    ] {
        let refused = import_from_stdin(&world, "a", text);
        assert_eq!(refused.code, Some(2), "{refused:?}");
        assert!(refused.err.starts_with("error: "), "{refused:?}");
        assert!(
            refused.err.contains(expected_error),
            "{expected_error}: {refused:?}"
        );
        assert!(world.cached("a") == before, "{expected_error}");
    }

    // Passing the cache file by its path produces a more specific error.
    let file = world.cached_path("a");
    let refused = world.run(&["import-state", "a", file.to_str().unwrap()]);
    let advice = "this file is already gantrycd-ls cached state: copy it to .gantrycd/state";
    assert!(refused.err.contains(advice), "{refused:?}");

    // An unknown stack and a missing file are errors too.
    let unknown = world.run(&["import-state", "elsewhere", "nowhere"]);
    assert_eq!(unknown.code, Some(2));
    assert!(unknown.err.contains(
        "named `elsewhere` in this workspace: run `gantrycd-ls status` to list the stacks"
    ));
    let nowhere = world.run(&["import-state", "a", "nowhere"]);
    assert!(nowhere.err.contains("nowhere: No such file"), "{nowhere:?}");
}

#[test]
fn imported_state_produces_the_same_findings_as_the_original_file() {
    let world = World::new(&["a", "b"]);
    // Both stacks tag their queue with the same identity. They also manage the same VPC, but the
    // ignore comment suppresses that duplicate.
    let configuration = indoc! {r#"
        resource "aws_sqs_queue" "q" {
          tags = {
            "gantrycd:resource-identity" = "shared"
          }
        }
        # gantrycd:resource-identity: ignore=true
        resource "aws_vpc" "v" {}
    "#};
    let states = ["a", "b"].map(|stack| {
        world
            .workspace
            .write(&format!("{stack}/main.tf"), configuration);
        let queue = json!({
            "arn": format!("arn:aws:sqs:eu-west-1:111122223333:{stack}"), "x": null,
            "tags": {}, "tags_all": {},
        });
        let vpc = json!({ "arn": "arn:aws:ec2:eu-west-1:111122223333:vpc/1", "x": null });
        let resource = |kind: &str, name: &str, attributes: &serde_json::Value| {
            json!({
                "mode": "managed", "type": kind, "name": name,
                "provider": r#"provider["registry.terraform.io/hashicorp/aws"]"#,
                "instances": [{ "attributes": attributes, "sensitive_attributes": [] }],
            })
        };
        json!({
            "version": 4, "serial": 1, "lineage": stack,
            "resources": [
                resource("aws_sqs_queue", "q", &queue),
                resource("aws_vpc", "v", &vpc),
            ],
        })
        .to_string()
    });
    // Compare the findings for the original state files with those for the cached state.
    for (stack, state) in ["a", "b"].iter().zip(&states) {
        world
            .workspace
            .write(&format!("{stack}/terraform.tfstate"), state);
    }
    let original = world.run(&["check"]);
    assert!(
        original
            .out
            .contains("Another queue in stack `b` has the same identity tag"),
        "{}",
        original.out
    );
    for (stack, state) in ["a", "b"].iter().zip(&states) {
        world
            .workspace
            .remove(&format!("{stack}/terraform.tfstate"));
        assert_eq!(import_from_stdin(&world, stack, state).code, Some(0));
    }
    assert_eq!(world.run(&["check"]).out, original.out);
    // Turning off an ignore comment takes effect, even though it was on when the state was cached.
    for stack in ["a", "b"] {
        let text = configuration.replace("ignore=true", "ignore=false");
        world.workspace.write(&format!("{stack}/main.tf"), text);
    }
    let checked = world.run(&["check"]);
    assert!(checked.out.contains("vpc/1"), "{}", checked.out);
}

#[test]
fn renamed_stack_is_not_reported_as_a_duplicate_of_its_old_name() {
    let world = World::new(&[]);
    let main = indoc! {r#"
        terraform {
          backend "s3" {}
        }
        resource "aws_s3_bucket" "b" { bucket = "shop" }
    "#};
    world.workspace.write("old/main.tf", main);
    let state = bucket("arn:aws:s3:::shop", 1).to_string();
    assert_eq!(import_from_stdin(&world, "old", &state).code, Some(0));
    // The cached state of `old` stays behind. It must cause no finding, either before or after the
    // same state is imported for `new`. `data-loss` is excluded because the state's queue isn't in
    // the configuration.
    std::fs::rename(world.workspace.path("old"), world.workspace.path("new")).unwrap();
    assert_eq!(
        world.run(&["check", "--quiet", "--exclude=data-loss"]).out,
        ""
    );
    assert_eq!(import_from_stdin(&world, "new", &state).code, Some(0));
    assert_eq!(
        world.run(&["check", "--quiet", "--exclude=data-loss"]).out,
        ""
    );
}

#[test]
fn refresh_suggests_deleting_the_cached_state_of_a_removed_stack_but_not_of_a_renamed_one() {
    for (new_lineage, new_bucket, suggests_deletion) in [
        // `new` has the state that `old` had, so the stack was only renamed.
        ("first", "arn:aws:s3:::shop", false),
        // `new` has unrelated state, so no stack accounts for the cached state of `old`.
        ("second", "arn:aws:s3:::blog", true),
    ] {
        let world = World::new(&["old"]);
        let mut state = bucket("arn:aws:s3:::shop", 1);
        state["lineage"] = "first".into();
        world.state("old", &state);
        assert_eq!(world.run(&["refresh", "--all"]).code, Some(0));
        std::fs::rename(world.workspace.path("old"), world.workspace.path("new")).unwrap();
        let mut state = bucket(new_bucket, 1);
        state["lineage"] = new_lineage.into();
        world.state("new", &state);
        let notes = world.run(&["refresh", "--all"]).err;
        assert_eq!(
            notes.contains("refresh --force old"),
            suggests_deletion,
            "{notes}"
        );
    }
}
