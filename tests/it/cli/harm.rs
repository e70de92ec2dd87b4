//! Tests how changes that break another stack are reported, and whether baselines and comments can
//! suppress them. A finding's `harm` field says what the next apply does, such as `overwrites` or
//! `destroys`.
//!
//! A baseline is a file of known findings. The comment `# gantrycd-ls: allow CODE` suppresses one
//! kind of finding, and `# gantrycd:resource-identity: ignore=true` marks a duplicate as intended.
//!
//! In `workspace()`, the stacks `account` and `legacy` both manage the bucket
//! `example-shop-uploads-…`, so each has a finding. Its `baseline.json`, written by an earlier
//! release, suppresses both.

use gantrycd_support::example::Example;
use indoc::formatdoc;
use serde_json::Value;

use crate::cli::released::workspace;
use crate::cli::{json, run};

/// The start of the bucket's block in both stacks, above which the tests insert comments.
const BUCKET: &str = r#"resource "aws_s3_bucket" "#;
const WRITE_BASELINE: [&str; 3] = ["check", "--write-baseline", "new.json"];
const NO_FINDINGS: [&str; 0] = [];

/// Replaces `old`, which must be present, with `new` in `file`.
fn replace(workspace: &Example, file: &str, old: &str, new: &str) {
    let text = workspace.read(file);
    assert!(text.contains(old), "{text}");
    workspace.write(file, text.replace(old, new));
}

/// Renames the bucket in `legacy`, so that its next apply destroys the one that `account` manages.
fn destroy_bucket(workspace: &Example) {
    replace(workspace, "legacy/main.tf", "example-shop", "other");
}

/// Returns the JSON findings, except for two checks that aren't relevant here.
fn findings(workspace: &Example, options: &[&str]) -> Vec<Value> {
    let check = [
        "check",
        "--format",
        "json",
        "--exclude",
        "bare-null,data-loss",
    ];
    let report = json(&run(workspace.root(), &[&check, options].concat()));
    report["findings"].as_array().unwrap().clone()
}

/// Returns the `harm` field of each finding.
fn harms(workspace: &Example, options: &[&str]) -> Vec<Value> {
    findings(workspace, options)
        .iter()
        .map(|finding| finding["harm"].clone())
        .collect()
}

#[test]
fn a_baselined_duplicate_is_reported_again_when_an_apply_would_destroy_it() {
    let workspace = workspace();
    assert_eq!(harms(&workspace, &[]), ["overwrites"; 2]);
    run(workspace.root(), &WRITE_BASELINE);
    destroy_bucket(&workspace);
    for file in ["baseline.json", "new.json"] {
        assert_eq!(harms(&workspace, &["--baseline", file]), ["destroys"; 2]);
        assert_eq!(
            run(workspace.root(), &["check", "--baseline", file]).code,
            Some(1)
        );
    }

    // A baseline that records the destruction suppresses it, and also the milder duplicate that
    // remains once the rename is undone.
    run(workspace.root(), &WRITE_BASELINE);
    assert_eq!(harms(&workspace, &["--baseline", "new.json"]), NO_FINDINGS);
    replace(&workspace, "legacy/main.tf", "other", "example-shop");
    assert_eq!(harms(&workspace, &["--baseline", "new.json"]), NO_FINDINGS);
}

#[test]
fn an_allow_comment_does_not_suppress_the_destruction_of_a_duplicate() {
    let workspace = workspace();
    for file in ["account/main.tf", "legacy/main.tf"] {
        replace(
            &workspace,
            file,
            BUCKET,
            &format!("# gantrycd-ls: allow duplicate-identity\n{BUCKET}"),
        );
    }
    assert_eq!(harms(&workspace, &[]), NO_FINDINGS);
    destroy_bucket(&workspace);
    assert_eq!(harms(&workspace, &[]), ["destroys"; 2]);
}

#[test]
fn text_report_points_first_at_the_stack_that_destroys_the_object() {
    let workspace = workspace();
    destroy_bucket(&workspace);
    let text = run(workspace.root(), &["check", "--only", "duplicate-identity"]).out;
    let start = "error[duplicate-identity]: The next apply destroys a bucket managed by stack \
         `account`\n  --> legacy/";
    assert!(text.starts_with(start), "{text}");
}

/// SARIF results have two fingerprints, and only `v2` takes the `harm` into account.
#[test]
fn only_the_v2_sarif_fingerprint_changes_when_a_duplicate_becomes_destructive() {
    let workspace = workspace();
    let sarif = ["check", "--format", "sarif"];
    let before = json(&run(workspace.root(), &sarif));
    destroy_bucket(&workspace);
    let after = json(&run(workspace.root(), &sarif));
    let results = [&before, &after].map(|log| &log["runs"][0]["results"][0]);
    assert_eq!(
        results.map(|it| &it["properties"]["harm"]),
        ["overwrites", "destroys"]
    );
    let [before, after] = results.map(|it| &it["partialFingerprints"]);
    assert_eq!(before["gantrycdFinding/v1"], after["gantrycdFinding/v1"]);
    assert_ne!(before["gantrycdFinding/v2"], after["gantrycdFinding/v2"]);
}

/// Creates a workspace in which `live/account` has deleted its output `zone_id`, and `live/web`
/// reads the output `name` from it. Reading `zone_id` is a breaking change (`breaks-reader`),
/// whereas reading an output that never existed is a `missing-output`.
fn without_outputs(name: &str) -> Example {
    let workspace = Example::with_remote_state();
    workspace.remove("live/account/outputs.tf");
    let heredoc = formatdoc! {"
        locals {{
          text = <<-EOT
            ${{data.terraform_remote_state.account.outputs.{name}}}
          EOT
        }}
    "};
    workspace.write(
        "live/web/remote.tf",
        workspace.read("live/web/remote.tf") + &heredoc,
    );
    workspace
}

/// Inserts `comment` above the first line of `location`, which is a JSON finding or edit.
fn insert_comment(workspace: &Example, location: &Value, comment: &str) {
    let path = location["path"].as_str().unwrap();
    let text = workspace.read(path);
    let mut lines: Vec<_> = text.split_inclusive('\n').collect();
    let line = location["range"]["start"]["line"].as_u64().unwrap();
    lines.insert(line as usize, comment);
    workspace.write(path, lines.concat());
}

/// Writes the suggested comment above each finding with this code, and asserts that this suppresses
/// it. Also asserts that no fix offers to write the comment.
fn assert_suppressible_only_by_hand(workspace: &Example, code: &str) {
    let found = findings(workspace, &["--only", code]);
    assert!(!found.is_empty(), "{code}");
    for finding in found {
        assert_eq!(finding["fixes"], Value::Array(Vec::new()));
        let comment = finding["group"]["allow"][0].as_str().unwrap();
        insert_comment(workspace, &finding, &format!("{comment}\n"));
    }
    assert_eq!(harms(workspace, &["--only", code]), NO_FINDINGS);
}

/// Writes an `allow` comment in the consumer from [`without_outputs`], and asserts that this
/// suppresses the breaking change. Also asserts that no fix offers to write the comment.
fn suppress_in_consumer_by_hand(workspace: &Example) {
    let only = ["--only", "breaks-reader"];
    let fixes = findings(workspace, &only)[0]["fixes"].to_string();
    assert!(!fixes.contains("Suppress"), "{fixes}");
    let comment =
        "# gantrycd-ls: allow breaks-reader live/account/output.* delete for live/web\nlocals {";
    replace(workspace, "live/web/remote.tf", "locals {", comment);
    assert_eq!(harms(workspace, &only), NO_FINDINGS);
}

#[test]
fn quick_fix_suppresses_a_missing_output_finding_with_an_allow_comment() {
    let workspace = without_outputs("never_declared");
    let only = ["--only", "missing-output"];
    let found = findings(&workspace, &only);
    assert!(!found.is_empty());
    for finding in found {
        // The fix that suppresses a finding is listed last.
        let fix = finding["fixes"].as_array().unwrap().last().unwrap();
        assert!(
            fix["title"].as_str().unwrap().starts_with("Suppress"),
            "{fix}"
        );
        let edit = &fix["edits"][0];
        insert_comment(&workspace, edit, edit["new_text"].as_str().unwrap());
    }
    assert_eq!(harms(&workspace, &only), NO_FINDINGS);
}

#[test]
fn a_breaking_change_can_be_suppressed_by_hand_but_not_by_a_quick_fix() {
    suppress_in_consumer_by_hand(&without_outputs("zone_id"));

    // The same goes for `shared-state`. `copy` declares a different bucket (`example-shop-logs-…`)
    // but keeps the backend key of `legacy`, so they share one state.
    let workspace = workspace();
    workspace.write(
        "copy/main.tf",
        workspace.read("legacy/main.tf").replace("uploads", "logs"),
    );
    assert_suppressible_only_by_hand(&workspace, "shared-state");
}

#[test]
fn an_ignore_comment_does_not_hide_the_destruction_of_a_shared_bucket() {
    let workspace = workspace();
    destroy_bucket(&workspace);
    // The comment has a `.` instead of a `:`. `--fix` leaves it alone, and the check still fails.
    let misspelled = format!("# gantrycd.resource-identity: ignore=true\n{BUCKET}");
    replace(&workspace, "legacy/main.tf", BUCKET, &misspelled);
    assert_eq!(run(workspace.root(), &["check", "--fix"]).code, Some(1));
    assert!(workspace.read("legacy/main.tf").contains(&misspelled));

    // Spelled correctly, the comment takes effect, so `export` no longer lists the duplicate.
    // `check` still reports the destruction.
    replace(
        &workspace,
        "legacy/main.tf",
        "gantrycd.resource",
        "gantrycd:resource",
    );
    assert_eq!(harms(&workspace, &[]), ["destroys"; 2]);
    let export = run(workspace.root(), &["export", "--format", "json"]);
    assert!(export.out.contains("opted-out-by-comment"), "{export:?}");
    assert_eq!(json(&export)["duplicates"], Value::Array(Vec::new()));
}

#[test]
fn suppressing_a_deleted_output_for_one_downstream_stack_does_not_hide_it_for_another() {
    let workspace = without_outputs("zone_id");
    let reader = workspace.read("live/web/remote.tf");
    run(workspace.root(), &WRITE_BASELINE);
    suppress_in_consumer_by_hand(&workspace);
    // The baseline and the comment only cover `live/web`. Now a second stack reads the output.
    workspace.write("live/orders/remote.tf", reader);
    assert_eq!(
        harms(
            &workspace,
            &["--baseline", "new.json", "--only", "breaks-reader"]
        ),
        ["breaks"]
    );
}
