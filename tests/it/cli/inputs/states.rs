//! Tests how `check` and `import-state` read state files, plans and cached state that are damaged
//! or were saved in unusual ways, and how they tell which files are state and which stack they
//! belong to.
//!
//! In `two_stacks()`, stack `a` manages a bucket and `b` has no state yet. `state(lineage)` and
//! `shown_state()` contain that bucket, as a state file and as `show -json` output. So if the
//! finding codes from `codes()` equal `DUPLICATE`, the state that a test gave to `b` was read.
//!
//! `saved_forms(text)` returns labeled variants of a file: in other encodings, such as PowerShell's
//! UTF-16, and surrounded by log lines.

use std::fs::File;

use indoc::indoc;

use super::*;
use crate::cli::binary;

/// Returns a plan with sorted keys, as `jq -S` prints it, so `format_version` doesn't come first.
fn sorted_plan() -> String {
    let plan = json!({
        "applyable": false, "format_version": "1.2", "planned_values": {},
        "prior_state": { "values": shown_values() },
    });
    format!("{plan:#}\n")
}

#[test]
fn state_is_read_despite_other_encodings_and_surrounding_log_lines() {
    // The format must be recognized even if `format_version` isn't the first key.
    let values_first = format!(
        "{{\"values\":{},\"format_version\":\"1.0\"}}\n",
        shown_values()
    );
    for (file, text) in [
        ("b/terraform.tfstate", state("b")),
        ("b/state.json", shown_state()),
        ("b/state.json", values_first),
        ("b/plan.json", sorted_plan()),
    ] {
        let workspace = two_stacks();
        assert!(codes(&workspace).is_empty());
        for (form, bytes) in saved_forms(&text) {
            workspace.write(file, bytes);
            assert_eq!(codes(&workspace), DUPLICATE, "{file}, {form}");
        }
    }
}

#[test]
fn import_state_accepts_other_encodings_and_surrounding_log_lines() {
    for (form, bytes) in saved_forms(&state("b")) {
        let workspace = two_stacks();
        workspace.write("saved", bytes);
        for file in ["saved", "-"] {
            let mut import = binary(workspace.root(), &["import-state", "b", file]);
            let done = import
                .stdin(File::open(workspace.path("saved")).unwrap())
                .output()
                .unwrap();
            assert_eq!(
                done.stdout, b"b: 1 resource, serial 1\n",
                "{form}, {file}: {done:?}"
            );
            assert_eq!(done.stderr, b"");
        }
        assert_eq!(codes(&workspace), DUPLICATE, "{form}");
    }
}

#[test]
fn a_plan_is_read_despite_other_encodings_and_surrounding_log_lines() {
    let workspace = two_stacks();
    let check = || run(workspace.root(), &["check", "--plan", "b=saved"]);
    for (form, bytes) in saved_forms(&sorted_plan()) {
        workspace.write("saved", bytes);
        assert!(check().out.contains("error[duplicate-identity]"), "{form}");
    }
    // Two plans in one file are rejected.
    workspace.write("saved", sorted_plan().repeat(2));
    assert_eq!(check().code, Some(2));
}

#[test]
fn damaged_state_is_reported_with_its_path_and_the_reason() {
    let (shown, plan) = (shown_state(), sorted_plan());
    // Each case is a file, its damaged content, and part of the expected message.
    for (file, bytes, problem) in [
        ("b/state.json", shown[..shown.len() / 2].into(), "truncated"),
        ("b/state.json", utf16(&shown[..30]), "truncated"),
        ("b/plan.json", plan[..20].into(), "truncated"),
        ("b/state.json", shown.repeat(2).into(), "more text"),
        // A log prefix on the same line as the JSON can't be skipped.
        (
            "b/state.json",
            format!("12:00 STDOUT tofu: {shown}").into(),
            "a state file must start with",
        ),
        // The `format_version` is from the future.
        (
            "b/state.json",
            shown.replace("1.0", "9.0").into(),
            "is too new",
        ),
        (
            "b/terraform.tfstate",
            state("b").repeat(2).into(),
            "more text",
        ),
        // The line number of the stray `x` includes the two lines that were skipped.
        (
            "b/terraform.tfstate",
            b"hook\n\n{\n  x\n}".to_vec(),
            "at line 4 column",
        ),
        (
            "b/terraform.tfstate",
            b"\0GITCRYPT\0x".to_vec(),
            "git-crypt unlock",
        ),
        (".gantrycd/state/b.json", Vec::new(), "is empty"),
    ] {
        let workspace = two_stacks();
        workspace.write(file, bytes);
        assert_eq!(codes(&workspace), ["unreadable-state"], "{file}: {problem}");
        let message = findings(&workspace)[0]["message"].to_string();
        assert!(
            message.contains(file) && message.contains(problem),
            "{message}"
        );
    }
}

#[test]
fn unreadable_state_outside_the_checked_path_produces_a_warning() {
    let workspace = two_stacks();
    workspace.write("b/terraform.tfstate", "{");
    let checked = run(workspace.root(), &["check", "a"]);
    assert!(
        checked
            .err
            .starts_with("warning: b/terraform.tfstate: the file is truncated"),
        "{checked:?}"
    );
    // Inside the checked path, it is reported as a finding instead.
    assert_eq!(run(workspace.root(), &["check", "b"]).err, "");
}

#[test]
fn unrelated_json_files_are_not_mistaken_for_state() {
    let workspace = two_stacks();
    // Each file resembles state in some way, by its keys or by being invalid JSON. None may be read
    // as state, or reported as unreadable.
    for (name, text) in [
        (
            "policy",
            r#"{"Version": "2012-10-17", "Statement": [${statements}]}"#,
        ),
        (
            "schemas",
            r#"{"format_version": "1.0", "provider_schemas": {}}"#,
        ),
        (
            "table",
            r#"{"format_version": "1", "name": "t", "values": [1]}"#,
        ),
        (
            "pack",
            r#"{"name": "t", "format_version": "1.16", "values": {"a": 1}}"#,
        ),
        ("log", "{\"@level\": \"info\"}\n{\"@level\": \"info\"}\n"),
        ("list", "[\n{\"a\": 1}\n]"),
        ("empty", ""),
    ] {
        workspace.write(&format!("b/{name}.json"), text);
    }
    assert!(codes(&workspace).is_empty());
    assert!(
        run(workspace.root(), &["status"])
            .out
            .contains("b: no state")
    );
}

#[test]
fn duplicates_are_still_found_in_state_that_has_some_malformed_resources() {
    // Appends two malformed `entries` to the list of resources at a JSON pointer. This is done for
    // each format: a state file, `show -json` output, and our own cached state.
    let with_malformed = |text: &str, pointer: &str, entries: [Value; 2]| {
        let mut document: Value = serde_json::from_str(text).unwrap();
        let resources = document
            .pointer_mut(pointer)
            .unwrap()
            .as_array_mut()
            .unwrap();
        resources.extend(entries);
        document.to_string()
    };
    let cached = json!({ "version": 1, "resources": [
        { "address": "aws_s3_bucket.b", "cloud_identity_id": "arn:aws:s3:::files-one" },
    ]});
    let misspelled = json!({ "adress": "aws_vpc.v", "cloud_identity_id": "v" });
    let nameless = json!({ "mode": "managed", "type": "aws_vpc", "instances": [{}] });
    let state = with_malformed(&state("b"), "/resources", [nameless.clone(), json!(7)]);
    let shown = with_malformed(
        &shown_state(),
        "/values/root_module/resources",
        [nameless, json!(7)],
    );
    let cached = with_malformed(&cached.to_string(), "/resources", [misspelled, json!(null)]);
    for (file, text) in [
        ("b/terraform.tfstate", &state),
        ("b/state.json", &shown),
        (".gantrycd/state/b.json", &cached),
        ("imported", &state),
    ] {
        let workspace = two_stacks();
        workspace.write(file, text);
        if file == "imported" {
            run(workspace.root(), &["import-state", "b", file]);
        }
        assert_eq!(
            codes(&workspace),
            [&DUPLICATE[..], &["unreadable-state"]].concat(),
            "{file}"
        );
        // `--require-states` doesn't accept partly readable state.
        let checked = run(workspace.root(), &["check", "--require-states"]);
        assert!(
            checked.out.contains("2 resources in it are malformed"),
            "{checked:?}"
        );
        assert_eq!(checked.code, Some(2));
    }
}

#[test]
fn an_ephemeral_resource_in_state_is_not_reported_as_malformed() {
    let workspace = two_stacks();
    for (file, text) in [
        ("b/state.json", shown_state()),
        ("b/terraform.tfstate", state("b")),
    ] {
        // Change the bucket's `mode`, so that it is no longer a managed resource, or a duplicate.
        workspace.write(file, text.replace("managed", "ephemeral"));
        assert!(codes(&workspace).is_empty(), "{file}");
    }
}

/// macOS stores the metadata of `NAME` in a binary file `._NAME` on some file systems. The test
/// puts one in each place where we look for files by pattern.
#[test]
fn macos_appledouble_files_are_skipped() {
    let workspace = two_stacks();
    workspace.write(
        "gantrycd.hcl",
        indoc! {r#"
            states {
              external "x" { path = "c/*" }
            }
        "#},
    );
    workspace.write(
        "b/backend.tf",
        indoc! {r#"
            terraform {
              backend "s3" {}
            }
        "#},
    );
    workspace.write("b/prod.tfbackend", "key = \"prod\"\n");
    for file in [
        "b/._terraform.tfstate",
        "b/._terraform.tfvars",
        "b/._prod.tfbackend",
        "c/._x",
        ".gantrycd/state/._a.json",
        ".gantrycd/schemas/._x.json",
        ".github/workflows/._apply.yml",
    ] {
        workspace.write(file, b"\0\x05\x16\x07\0\x02\0\0Mac OS X \xff{");
    }
    assert!(codes(&workspace).is_empty());
    // `b@prod` comes from the real `prod.tfbackend`. No `._` file adds a stack.
    assert_eq!(stack_names(&workspace), ["a", "b@prod"]);
    let warnings = run(workspace.root(), &["check"]).err;
    assert!(!warnings.contains("._"), "{warnings}");
}

#[test]
fn import_state_accepts_a_relative_path_as_the_stack() {
    // Each case is the working directory, the argument, and the stack that it should select.
    for (directory, stack, expected) in [
        (".", "b/", "b"),
        (".", "./b", "b"),
        (".", "./b@blue", "b@blue"),
        ("a", "../b/", "b"),
        ("a", "b", "b"),
        ("b", ".", "b"),
    ] {
        let workspace = two_stacks();
        workspace.write("b/.terraform.lock.hcl", "");
        workspace.write("saved", state("b"));
        let saved = workspace.path("saved");
        let arguments = ["import-state", stack, saved.to_str().unwrap()];
        let imported = run(&workspace.path(directory), &arguments);
        assert_eq!(
            imported.out,
            format!("{expected}: 1 resource, serial 1\n"),
            "{imported:?}"
        );
    }
    // A path that isn't a stack is rejected.
    let refused = run(two_stacks().root(), &["import-state", "./nowhere/", "-"]);
    assert!(
        refused
            .err
            .contains("no stack named `nowhere` in this workspace"),
        "{refused:?}"
    );
}
