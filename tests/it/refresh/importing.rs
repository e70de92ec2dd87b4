//! Tests for `import-state`, which caches state obtained some other way, such as from a colleague.

use std::io::Write as _;
use std::process::Stdio;

use gantrycd_support::states::{SECRET, bucket};
use indoc::indoc;
use serde_json::json;

use crate::refresh::{Run, World, arn};

/// Runs `import-state STACK -` with `text` on stdin.
fn import_from_a_pipe(world: &World, stack: &str, text: &str) -> Run {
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
fn a_state_can_be_imported_from_a_file_or_a_pipe() {
    let world = World::new(&["a"]);
    world
        .outside
        .write("state.json", bucket(&arn("a"), 3).to_string());
    world
        .outside
        .write("shown.json", format!("\u{feff}{}", show_output()));
    let file = |name: &str| {
        let path = world.outside.path(name);
        world.run(&["import-state", "a", path.to_str().unwrap()])
    };
    let imported = file("state.json");
    assert_eq!(
        (imported.code, &*imported.out),
        (Some(0), "a: 2 resources, serial 3\n")
    );
    let from_file = world.cached("a").unwrap();
    let piped = import_from_a_pipe(&world, "a", &bucket(&arn("a"), 3).to_string());
    assert_eq!(
        (piped.code, &*piped.out),
        (Some(0), "a: 2 resources, serial 3\n")
    );
    let without_time = |it: Vec<u8>| {
        let mut inventory: serde_json::Value = serde_json::from_slice(&it).unwrap();
        assert!(inventory["cached_at"].take().is_u64());
        inventory
    };
    assert_eq!(
        without_time(world.cached("a").unwrap()),
        without_time(from_file)
    );
    assert_eq!(file("shown.json").out, "a: 1 resource\n");
    assert_eq!(
        import_from_a_pipe(&world, "a", &show_output()).out,
        "a: 1 resource\n"
    );
    let status = world.run(&["status", "--format", "json"]);
    let status: serde_json::Value = serde_json::from_str(&status.out).unwrap();
    let state = &status["stacks"][0]["state"];
    assert_eq!(status["version"], 1);
    assert_eq!(state["path"], ".gantrycd/state/a.json");
    assert_eq!(
        (&state["format"], &state["serial"]),
        (&json!("inventory"), &json!(null))
    );
    assert_eq!(state["is_old"], false);
    let other = import_from_a_pipe(&world, "a@dev", &show_output());
    assert_eq!(other.out, "a@dev: 1 resource\n");
    world.expect_no_secrets();
    let explained = world.run(&["explain", "a/aws_s3_bucket.b"]);
    assert!(
        explained.out.contains("(sensitive value)"),
        "{}",
        explained.out
    );
    assert_eq!(world.take_calls(), [""; 0]);
}

#[test]
fn an_invalid_state_is_refused_and_the_cached_one_stays() {
    let world = World::new(&["a"]);
    let whole = bucket(&arn("a"), 3).to_string();
    assert_eq!(import_from_a_pipe(&world, "a", &whole).code, Some(0));
    let before = world.cached("a");
    let inventory = String::from_utf8(before.clone().unwrap()).unwrap();
    for (text, why) in [
        ("", "the file is empty"),
        (
            &whole[..300],
            "the file is truncated, so its JSON is incomplete",
        ),
        ("no state", "invalid JSON: a state file must start with `{`"),
        (r#"{"a": b}"#, "invalid JSON: "),
        ("{}", "not a state"),
        (r#"{"version": 3}"#, "state format 3 is too old"),
        (&inventory, "not a state"),
        (
            &bucket(&arn("a"), 2).to_string(),
            "this state (serial 2) is older than the cached state (serial 3): use `--force` to \
             overwrite the cached state",
        ),
    ] {
        let refused = import_from_a_pipe(&world, "a", text);
        assert_eq!(refused.code, Some(2), "{refused:?}");
        assert!(refused.err.starts_with("error: "), "{refused:?}");
        assert!(refused.err.contains(why), "{why}: {refused:?}");
        assert!(world.cached("a") == before, "{why}");
    }
    let file = world.cached_path("a");
    let refused = world.run(&["import-state", "a", file.to_str().unwrap()]);
    let copy = "this file is already gantrycd-ls cached state: copy it to .gantrycd/state";
    assert!(refused.err.contains(copy), "{refused:?}");
    let unknown = world.run(&["import-state", "elsewhere", "nowhere"]);
    assert_eq!(unknown.code, Some(2));
    assert!(unknown.err.contains(
        "named `elsewhere` in this workspace: run `gantrycd-ls status` to list the stacks"
    ));
    let nowhere = world.run(&["import-state", "a", "nowhere"]);
    assert!(nowhere.err.contains("nowhere: No such file"), "{nowhere:?}");
}

#[test]
fn a_cached_state_gives_the_same_findings_as_the_original() {
    let world = World::new(&["a", "b"]);
    let queue = indoc! {r#"
        resource "aws_sqs_queue" "q" {
          tags = {
            "gantrycd:resource-identity" = "shared"
          }
        }
        # gantrycd:resource-identity: ignore=true
        resource "aws_vpc" "v" {}
    "#};
    let states = ["a", "b"].map(|stack| {
        world.workspace.write(&format!("{stack}/main.tf"), queue);
        let attributes = json!({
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
                resource("aws_sqs_queue", "q", &attributes),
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
    let raw = world.run(&["check"]);
    assert!(
        raw.out
            .contains("Another queue in stack `b` has the same identity tag"),
        "{}",
        raw.out
    );
    for (stack, state) in ["a", "b"].iter().zip(&states) {
        world
            .workspace
            .remove(&format!("{stack}/terraform.tfstate"));
        assert_eq!(import_from_a_pipe(&world, stack, state).code, Some(0));
    }
    assert_eq!(world.run(&["check"]).out, raw.out);
    // Turning off an ignore comment takes effect, even though it was on when the state was cached.
    for stack in ["a", "b"] {
        let text = queue.replace("ignore=true", "ignore=false");
        world.workspace.write(&format!("{stack}/main.tf"), text);
    }
    let without = world.run(&["check"]);
    assert!(without.out.contains("vpc/1"), "{}", without.out);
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
    assert_eq!(import_from_a_pipe(&world, "old", &state).code, Some(0));
    std::fs::rename(world.workspace.path("old"), world.workspace.path("new")).unwrap();
    assert_eq!(
        world.run(&["check", "--quiet", "--exclude=data-loss"]).out,
        ""
    );
    assert_eq!(import_from_a_pipe(&world, "new", &state).code, Some(0));
    assert_eq!(
        world.run(&["check", "--quiet", "--exclude=data-loss"]).out,
        ""
    );
}

#[test]
fn leftover_state_of_a_renamed_stack_is_mentioned_only_if_its_lineage_differs() {
    for (lineage, is_mentioned) in [("first", false), ("second", true)] {
        let world = World::new(&["old"]);
        let mut state = bucket("arn:aws:s3:::shop", 1);
        state["lineage"] = "first".into();
        world.state("old", &state);
        assert_eq!(world.run(&["refresh", "--all"]).code, Some(0));
        std::fs::rename(world.workspace.path("old"), world.workspace.path("new")).unwrap();
        let mut state = bucket(
            if is_mentioned {
                "arn:aws:s3:::blog"
            } else {
                "arn:aws:s3:::shop"
            },
            1,
        );
        state["lineage"] = lineage.into();
        world.state("new", &state);
        let notes = world.run(&["refresh", "--all"]).err;
        assert_eq!(
            notes.contains("refresh --force old"),
            is_mentioned,
            "{notes}"
        );
    }
}
