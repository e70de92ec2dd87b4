//! Tests that suppressing a conflict between stacks doesn't hide a consumer or resource that it
//! affects later. A conflict is suppressed by an `allow` comment or by a *baseline*, which is a
//! file of known findings.
//!
//! Findings are written as `STACK CODE`. `breaks-reader` means that the stack deletes something
//! that another stack consumes. `write_topic_consumer` writes a stack that looks up the SNS topic
//! `pages`, and `write_with_state` writes a stack from its configuration and the resources in its
//! state.

use indoc::{formatdoc, indoc};

use super::*;

const NO_FINDINGS: [&str; 0] = [];

/// Writes `base.json`, and asserts that it suppresses all current findings.
fn write_baseline(workspace: &Example) {
    run(
        workspace.root(),
        &["check", "--write-baseline", "base.json"],
    );
    assert_eq!(new_findings(workspace), NO_FINDINGS);
}

/// Rewrites the baseline in the format of older releases, which had no `conflicts` field to record
/// the resources that each conflict affects.
fn downgrade_baseline(workspace: &Example) {
    let mut baseline: Value = serde_json::from_str(&workspace.read("base.json")).unwrap();
    baseline
        .as_object_mut()
        .unwrap()
        .remove("conflicts")
        .unwrap();
    workspace.write("base.json", baseline.to_string());
}

/// Returns the findings that the baseline doesn't suppress.
fn new_findings(workspace: &Example) -> Vec<String> {
    list_findings(workspace, &["--baseline", "base.json"])
}

/// Creates a workspace in which stack `a` deletes a topic that `count` stacks look up. They are
/// named `r00`, `r01` and so on.
fn deleted_topic_with_consumers(count: usize) -> Example {
    let workspace = empty_workspace();
    write_with_state(
        &workspace,
        "a",
        "",
        &[topic_in_state("aws_sns_topic.t", "pages")],
    );
    (0..count).for_each(|number| write_topic_consumer(&workspace, &format!("r{number:02}")));
    workspace
}

#[test]
fn a_baselined_deletion_is_reported_again_only_if_it_gains_a_consumer() {
    // A finding lists at most 20 related locations, so some of these consumers aren't listed.
    let workspace = deleted_topic_with_consumers(22);
    write_baseline(&workspace);
    // `r00` stops looking up the topic, and then a new stack starts to.
    write_with_state(&workspace, "r00", "", &[]);
    assert_eq!(new_findings(&workspace), NO_FINDINGS);
    write_topic_consumer(&workspace, "r99");
    assert_eq!(new_findings(&workspace), ["a breaks-reader"]);
}

#[test]
fn a_breaking_change_is_suppressed_only_if_every_consumer_has_an_allow_comment() {
    let workspace = deleted_topic_with_consumers(22);
    let report = check_json(&workspace, &[]);
    // No quick fix inserts the comment, because `check` would pass while the apply did the damage.
    let fixes = report["findings"][0]["fixes"].as_array().unwrap();
    assert!(fixes.iter().all(|fix| !fix.to_string().contains("allow")));
    for number in 0..22 {
        // The finding remains while the last consumer has no comment.
        if number == 21 {
            assert_eq!(list_findings(&workspace, &[]), ["a breaks-reader"]);
        }
        let comment = "# gantrycd-ls: allow breaks-reader a/aws_sns_topic.t delete";
        let code = format!("{PROVIDER}{comment} for r{number:02}\n{TOPIC_LOOKUP}");
        workspace.write(&format!("r{number:02}/main.tf"), code);
    }
    assert_eq!(list_findings(&workspace, &[]), NO_FINDINGS);
}

const BACKEND: &str = indoc! {r#"
    terraform {
      backend "s3" {
        bucket = "states"
        key = "a"
        region = "eu-west-1"
      }
    }
"#};

/// Returns [`BACKEND`] followed by a topic resource for each name.
fn backend_and_topics(names: &[&str]) -> String {
    let block = |name| {
        formatdoc! {r#"
            resource "aws_sns_topic" "{name}" {{
              name = "{name}"
            }}
        "#}
    };
    BACKEND.to_owned() + &String::from_iter(names.iter().map(block))
}

/// Writes stack `a` with the topics `x`, `y` and `z`, and stack `copy`, which has the same backend
/// key but only declares the topics in `kept`. Applying `copy` would destroy the others.
fn write_stacks_sharing_state(workspace: &Example, kept: &[&str]) {
    let names = ["x", "y", "z"];
    let resources = names.map(|name| topic_in_state(&format!("aws_sns_topic.{name}"), name));
    write_with_state(workspace, "a", &backend_and_topics(&names), &resources);
    workspace.write(
        "copy/main.tf",
        format!("{PROVIDER}{}", backend_and_topics(kept)),
    );
}

#[test]
fn baselined_stacks_that_share_a_state_are_reported_again_if_more_would_be_destroyed() {
    let workspace = empty_workspace();
    write_stacks_sharing_state(&workspace, &["x", "y"]);
    write_baseline(&workspace);
    // The baseline knows that `z` is destroyed. In both cases, `y` is now destroyed too or instead.
    for kept in [&["x"][..], &["x", "z"]] {
        write_stacks_sharing_state(&workspace, kept);
        assert_eq!(
            new_findings(&workspace),
            ["a shared-state", "copy shared-state"]
        );
    }
    // Destroying fewer topics than the baseline knows about is not a new finding.
    write_stacks_sharing_state(&workspace, &["x"]);
    write_baseline(&workspace);
    write_stacks_sharing_state(&workspace, &["x", "z"]);
    assert_eq!(new_findings(&workspace), NO_FINDINGS);
}

#[test]
fn a_baseline_in_the_old_format_warns_that_it_may_hide_newly_affected_resources() {
    let workspace = empty_workspace();
    write_stacks_sharing_state(&workspace, &["x", "y"]);
    write_baseline(&workspace);
    downgrade_baseline(&workspace);
    let check = || run(workspace.root(), &["check", "--baseline", "base.json"]);
    assert_eq!((check().code, &*check().err), (Some(0), ""));
    // `y` is now destroyed as well, which the older format has no way to track.
    write_stacks_sharing_state(&workspace, &["x"]);
    let warning = "may hide resources that are newly affected";
    assert!(check().err.contains(warning));
}

/// Writes stacks that all manage the notification settings of the same bucket. Each entry is a
/// stack's name and whether its state has Terraform's own `identity` field, as newer states do. The
/// conflict is reported as `duplicate-identity` if it does, and otherwise as `same-slot`, which
/// means that the stacks overwrite the same setting.
fn write_notifications(workspace: &Example, stacks: &[(&str, bool)]) {
    for (stack, has_identity) in stacks {
        let code = indoc! {r#"
            resource "aws_s3_bucket_notification" "n" {
              bucket = "logs"
            }
        "#};
        let attributes = json!({ "id": "logs", "bucket": "logs", "region": "eu-west-1" });
        let mut resource = resource_in_state("aws_s3_bucket_notification.n", attributes);
        if *has_identity {
            resource["instances"][0]["identity"] =
                json!({ "account_id": "111122223333", "bucket": "logs", "region": "eu-west-1" });
        }
        write_with_state(workspace, stack, code, &[resource]);
    }
}

#[test]
fn a_baseline_still_suppresses_a_conflict_whose_finding_code_changes() {
    // After the baseline is written, both states gain or lose the `identity` field, which changes
    // the finding's code. Each direction is tried with both baseline formats.
    for (had_identity, is_older_baseline) in
        [(false, false), (true, false), (false, true), (true, true)]
    {
        let workspace = empty_workspace();
        write_notifications(&workspace, &[("a", had_identity), ("b", had_identity)]);
        let before = list_findings(&workspace, &[]);
        write_baseline(&workspace);
        if is_older_baseline {
            downgrade_baseline(&workspace);
        }
        write_notifications(&workspace, &[("a", !had_identity), ("b", !had_identity)]);
        // The code changes in one direction or the other, so sort the two results.
        let mut codes = [before, list_findings(&workspace, &[])].map(|it| it.join(", "));
        codes.sort();
        assert_eq!(
            codes,
            [
                "a duplicate-identity, b duplicate-identity",
                "a same-slot, b same-slot"
            ]
        );
        assert_eq!(
            new_findings(&workspace),
            NO_FINDINGS,
            "{had_identity} {is_older_baseline}"
        );
    }
}

#[test]
fn a_baselined_conflict_stays_suppressed_as_each_state_gains_terraform_identity_fields() {
    let workspace = empty_workspace();
    // At first, none of the three states has the `identity` field.
    write_notifications(&workspace, &[("a", false), ("b", false), ("c", false)]);
    write_baseline(&workspace);
    // Two of them gain it.
    write_notifications(&workspace, &[("a", true), ("b", true)]);
    assert_eq!(new_findings(&workspace), NO_FINDINGS);
    // The third follows. Only `d`, which is new to the conflict, is reported.
    write_notifications(&workspace, &[("c", true), ("d", true)]);
    assert_eq!(new_findings(&workspace), ["d duplicate-identity"]);
}
