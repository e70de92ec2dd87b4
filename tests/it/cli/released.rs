//! Tests that the cached state and baseline written by an earlier release still work, and that our
//! JSON output is still compatible with that release's. Its files are in `tests/released`:
//! `workspace` has the stacks with their cached state and `baseline.json`, and `output` has what it
//! printed for them.

use gantrycd_support::example::Example;
use gantrycd_support::released::released;
use serde_json::Value;

use crate::cli::{json, run};

/// Copies the workspace in which stacks `account` and `legacy` manage the same bucket, and `web`
/// looks up a role that `account` manages.
pub(crate) fn workspace() -> Example {
    Example::copy_of(&released("workspace"))
}

/// Descriptions that were reworded after the release, as `[field, released text, current text]`.
/// The only one explains why a type supports tags, and scripts read the boolean next to it instead.
const REWORDED: [[&str; 3]; 1] = [[
    "explain.resources.takes_tags.evidence",
    "as aws_s3_bucket.customer_uploads in this stack's state shows",
    "judging by `aws_s3_bucket.customer_uploads` in this stack's state",
]];

/// Asserts that `new` has every field and value of `old`, although it may add fields. `path` is the
/// dotted path to both values, starting with the command's name.
fn assert_extends(new: &Value, old: &Value, path: &str) {
    const SENTENCES: [&str; 3] = [".message", ".title", ".question"];
    match (new, old) {
        (Value::Object(new), Value::Object(old)) => {
            for (key, old) in old {
                let path = format!("{path}.{key}");
                assert_extends(new.get(key).expect(&path), old, &path);
            }
        }
        (Value::Array(new), Value::Array(old)) => {
            assert_eq!(new.len(), old.len(), "{path}");
            for (new, old) in new.iter().zip(old) {
                assert_extends(new, old, path);
            }
        }
        // Sentences are meant for people, so their wording may change.
        (Value::String(_), Value::String(_)) if SENTENCES.iter().any(|key| path.ends_with(key)) => {
        }
        // Any other string may only change as listed in `REWORDED`.
        (Value::String(new), Value::String(old))
            if REWORDED.contains(&[path, old.as_str(), new.as_str()]) => {}
        _ => assert_eq!(new, old, "{path}"),
    }
}

#[test]
fn json_output_keeps_every_field_and_value_from_an_earlier_release() {
    let workspace = workspace();
    let explain = ["explain", "legacy/aws_s3_bucket.customer_uploads"];
    for command in [
        &explain[..],
        &["check"],
        &["export"],
        &["graph"],
        &["status"],
    ] {
        let old = std::fs::read(released(&format!("output/{}.json", command[0]))).unwrap();
        let new = run(workspace.root(), &[command, &["--format", "json"]].concat());
        assert_extends(
            &json(&new),
            &serde_json::from_slice(&old).unwrap(),
            command[0],
        );
    }
}

#[test]
fn baseline_from_a_release_still_suppresses_its_findings() {
    let workspace = workspace();
    assert_eq!(run(workspace.root(), &["check"]).code, Some(1));
    let done = run(
        workspace.root(),
        &["check", "-q", "--baseline", "baseline.json"],
    );
    assert_eq!((done.code, &*done.out, &*done.err), (Some(0), "", ""));
}

#[test]
fn duplicate_message_still_names_both_stacks_both_resources_and_the_arn() {
    let only = ["check", "--only", "duplicate-identity", "--format", "json"];
    let report = json(&run(workspace().root(), &only));
    let findings = report["findings"].as_array().unwrap();
    // There is one finding in each stack.
    assert_eq!(findings.len(), 2);
    for finding in findings {
        let message = finding["message"].as_str().unwrap();
        assert!(message.starts_with(finding["title"].as_str().unwrap()));
        for fact in [
            "account",
            "legacy",
            "aws_s3_bucket.uploads",
            "aws_s3_bucket.customer_uploads",
            "arn:aws:s3:::example-shop-uploads-eu-west-1",
        ] {
            assert!(message.contains(fact), "{fact}: {message}");
        }
    }
}
