//! Tests that baselines and `allow` comments track each consumer affected by a conflict between
//! stacks, so that suppressing one doesn't hide the others. Findings are written as `STACK CODE`.

use indoc::{formatdoc, indoc};

use super::*;

const NONE: [&str; 0] = [];

/// Writes `base.json`, and asserts that it suppresses all current findings.
fn write_baseline(workspace: &Example) {
    run(
        workspace.root(),
        &["check", "--write-baseline", "base.json"],
    );
    assert_eq!(new_findings(workspace), NONE);
}

/// Rewrites the baseline in the format of older releases, which had no `conflicts` field.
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
    reported(workspace, &["--baseline", "base.json"])
}

/// Creates a workspace in which stack `a` deletes a topic that `count` stacks look up. They are
/// named `r00`, `r01` and so on.
fn with_readers(count: usize) -> Example {
    let workspace = workspace();
    write_with_state(&workspace, "a", "", &[topic("aws_sns_topic.t", "pages")]);
    (0..count).for_each(|number| write_reader(&workspace, &format!("r{number:02}")));
    workspace
}

#[test]
fn a_baseline_tolerates_a_removed_consumer_but_reports_an_added_one() {
    // A finding lists at most 20 related locations, so some of these consumers aren't listed.
    let workspace = with_readers(22);
    write_baseline(&workspace);
    write_with_state(&workspace, "r00", "", &[]);
    assert_eq!(new_findings(&workspace), NONE);
    write_reader(&workspace, "r99");
    assert_eq!(new_findings(&workspace), ["a breaks-reader"]);
}

#[test]
fn a_breaking_change_is_suppressed_only_if_every_consumer_has_an_allow_comment() {
    let workspace = with_readers(22);
    let report = check(&workspace, &[]);
    let fixes = report["findings"][0]["fixes"].as_array().unwrap();
    assert!(fixes.iter().all(|fix| !fix.to_string().contains("allow")));
    for number in 0..22 {
        // The finding remains while the last consumer has no comment.
        if number == 21 {
            assert_eq!(reported(&workspace, &[]), ["a breaks-reader"]);
        }
        let code = format!("{PROVIDER}# gantrycd-ls: allow breaks-reader\n{READER}");
        workspace.write(&format!("r{number:02}/main.tf"), code);
    }
    assert_eq!(reported(&workspace, &[]), NONE);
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
fn topics(names: &[&str]) -> String {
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
fn write_copy(workspace: &Example, kept: &[&str]) {
    let names = ["x", "y", "z"];
    let rows = names.map(|name| topic(&format!("aws_sns_topic.{name}"), name));
    write_with_state(workspace, "a", &topics(&names), &rows);
    workspace.write("copy/main.tf", format!("{PROVIDER}{}", topics(kept)));
}

#[test]
fn a_baseline_reports_each_additional_resource_destroyed_through_shared_state() {
    let workspace = workspace();
    write_copy(&workspace, &["x", "y"]);
    write_baseline(&workspace);
    for kept in [&["x"][..], &["x", "z"]] {
        write_copy(&workspace, kept);
        assert_eq!(
            new_findings(&workspace),
            ["a shared-state", "copy shared-state"]
        );
    }
    write_copy(&workspace, &["x"]);
    write_baseline(&workspace);
    write_copy(&workspace, &["x", "z"]);
    assert_eq!(new_findings(&workspace), NONE);
}

#[test]
fn an_older_baseline_warns_that_it_may_hide_newly_affected_resources() {
    let workspace = workspace();
    write_copy(&workspace, &["x", "y"]);
    write_baseline(&workspace);
    downgrade_baseline(&workspace);
    let check = || run(workspace.root(), &["check", "--baseline", "base.json"]);
    assert_eq!((check().code, &*check().err), (Some(0), ""));
    write_copy(&workspace, &["x"]);
    let warning = "may hide resources that are newly affected";
    assert!(check().err.contains(warning));
}

/// Writes stacks that all manage the notification of the same bucket. Each entry is a stack's name
/// and whether its state records Terraform's resource identity, as newer states do. The conflict is
/// reported as `duplicate-identity` if it does, and as `same-slot` otherwise.
fn write_notifications(workspace: &Example, stacks: &[(&str, bool)]) {
    for (stack, has_identity) in stacks {
        let code = indoc! {r#"
            resource "aws_s3_bucket_notification" "n" {
              bucket = "logs"
            }
        "#};
        let attributes = json!({ "id": "logs", "bucket": "logs", "region": "eu-west-1" });
        let mut row = resource("aws_s3_bucket_notification.n", attributes);
        if *has_identity {
            row["instances"][0]["identity"] =
                json!({ "account_id": "111122223333", "bucket": "logs", "region": "eu-west-1" });
        }
        write_with_state(workspace, stack, code, &[row]);
    }
}

#[test]
fn a_baseline_still_suppresses_a_conflict_whose_finding_code_changes() {
    for (had_identity, is_older) in [(false, false), (true, false), (false, true), (true, true)] {
        let workspace = workspace();
        write_notifications(&workspace, &[("a", had_identity), ("b", had_identity)]);
        let before = reported(&workspace, &[]);
        write_baseline(&workspace);
        if is_older {
            downgrade_baseline(&workspace);
        }
        write_notifications(&workspace, &[("a", !had_identity), ("b", !had_identity)]);
        let mut codes = [before, reported(&workspace, &[])].map(|it| it.join(", "));
        codes.sort();
        assert_eq!(
            codes,
            [
                "a duplicate-identity, b duplicate-identity",
                "a same-slot, b same-slot"
            ]
        );
        assert_eq!(new_findings(&workspace), NONE, "{had_identity} {is_older}");
    }
}

#[test]
fn a_baseline_survives_states_gaining_resource_identities_one_by_one() {
    let workspace = workspace();
    write_notifications(&workspace, &[("a", false), ("b", false), ("c", false)]);
    write_baseline(&workspace);
    write_notifications(&workspace, &[("a", true), ("b", true)]);
    assert_eq!(new_findings(&workspace), NONE);
    write_notifications(&workspace, &[("c", true), ("d", true)]);
    assert_eq!(new_findings(&workspace), ["d duplicate-identity"]);
}
