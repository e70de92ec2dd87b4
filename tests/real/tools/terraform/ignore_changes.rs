//! Tests that `ignore_changes` affects a map of tags as it does in Terraform, by comparing the
//! value of the *realm* tag after the next apply. That tag is part of a resource's identity.
//!
//! Every kind of `ignore_changes` entry is combined with every change to a small map. We analyze
//! the map as the `tags` of a queue. Terraform gets it as the `input` of a `terraform_data`
//! resource, which needs no provider.

use std::fs;

use gantrycd_claims::RowRef;
use gantrycd_identity::REALM_TAG;
use gantrycd_plan::IdentityAfter;
use gantrycd_support::terraform;
use indoc::formatdoc;
use serde_json::{Value as Json, json};

use crate::tools::terraform::analyze;

/// The values of `ignore_changes` to try. `MAP` is a placeholder for the argument that holds the
/// tags, and `KEY` for the key of the realm tag.
const IGNORE_CHANGES: [&str; 15] = [
    "[]",
    "all",
    "[MAP]",
    r#"["MAP"]"#,
    r#"[MAP["KEY"]]"#,
    r#"[MAP["Name"]]"#,
    r#"[MAP["Name"], MAP["KEY"]]"#,
    r#"[MAP["Name"], MAP]"#,
    r#"[MAP["missing"]]"#,
    "[MAP.Name]",
    r#"["MAP.Name"]"#,
    r#"[MAP.Name, MAP["KEY"]]"#,
    r#"["MAP[\"KEY\"]"]"#,
    r#"["MAP[\"Name\"]"]"#,
    // An unrelated argument.
    "[triggers_replace]",
];

/// Returns the tag maps to try, with and without a realm tag.
fn tag_maps() -> [Json; 6] {
    [
        json!({}),
        json!({ "Name": "n" }),
        json!({ REALM_TAG: "one" }),
        json!({ REALM_TAG: "two" }),
        json!({ REALM_TAG: "one", "Name": "n" }),
        json!({ REALM_TAG: "two", "Name": "m" }),
    ]
}

/// A resource whose tags are edited from `before` to `after`.
#[derive(Debug)]
struct Case {
    ignore_changes: &'static str,
    before: Json,
    after: Json,
}

/// Returns every combination of an `ignore_changes` value and two tag maps.
fn cases() -> Vec<Case> {
    let mut cases = Vec::new();
    for ignore_changes in IGNORE_CHANGES {
        for before in tag_maps() {
            for after in tag_maps() {
                cases.push(Case {
                    ignore_changes,
                    before: before.clone(),
                    after,
                });
            }
        }
    }
    cases
}

/// Generates a resource named `rINDEX` for each case, with `argument` set to the result of `value`.
fn configuration(resource_type: &str, argument: &str, value: impl Fn(&Case) -> String) -> String {
    let mut text = String::new();
    for (index, case) in cases().iter().enumerate() {
        let ignored = case
            .ignore_changes
            .replace("MAP", argument)
            .replace("KEY", REALM_TAG);
        let value = value(case);
        text += &formatdoc! {r#"
            resource "{resource_type}" "r{index}" {{
              {argument} = {value}
              lifecycle {{
                ignore_changes = {ignored}
              }}
            }}
        "#};
    }
    text
}

/// Returns each case's realm after the next apply, according to Terraform's plan.
fn plan_realms() -> Vec<Option<String>> {
    let directory = tempfile::tempdir().unwrap();
    let root = directory.path();
    let main = root.join("main.tf");
    let before = |case: &Case| format!("tomap({})", case.before);
    fs::write(&main, configuration("terraform_data", "input", before)).unwrap();
    terraform::apply(root);
    let after = |case: &Case| format!("tomap({})", case.after);
    fs::write(&main, configuration("terraform_data", "input", after)).unwrap();
    let plan = terraform::plan(root);
    let changes = plan["resource_changes"].as_array().unwrap();
    let realm = |index: usize| {
        let name = format!("r{index}");
        let change = changes.iter().find(|it| it["name"] == *name).unwrap();
        let realm = &change["change"]["after"]["input"][REALM_TAG];
        realm.as_str().map(str::to_owned)
    };
    (0..cases().len()).map(realm).collect()
}

/// Returns each case's realm after the next apply, according to our analysis.
fn predict_realms() -> Vec<Option<String>> {
    let directory = tempfile::tempdir().unwrap();
    let root = directory.path();
    let after = |case: &Case| case.after.to_string();
    let main = configuration("aws_sqs_queue", "tags", after);
    fs::write(root.join("main.tf"), main).unwrap();
    let resource = |(index, Case { before, .. }): (usize, &Case)| {
        let arn = format!("arn:aws:sqs:eu-west-1:111122223333:q{index}");
        json!({
            "mode": "managed",
            "type": "aws_sqs_queue",
            "name": format!("r{index}"),
            "provider": r#"provider["registry.terraform.io/hashicorp/aws"]"#,
            "instances": [{ "attributes": { "arn": arn, "tags": before, "tags_all": before } }],
        })
    };
    let resources: Vec<_> = cases().iter().enumerate().map(resource).collect();
    let state = json!({ "version": 4, "serial": 1, "lineage": "l", "resources": resources });
    fs::write(root.join("terraform.tfstate"), state.to_string()).unwrap();

    let snapshot = analyze(root, ".");
    let stack = snapshot.stacks.plan_at(0);
    let mut realms = vec![None; cases().len()];
    // Each row is a resource instance, whose name `rINDEX` identifies its case.
    for (row, instance) in stack.rows.unpack_all().iter_enumerated() {
        let outcome = snapshot.planned_outcome(RowRef {
            stack: stack.id,
            row,
        });
        let identity = match outcome.change.identity_after {
            IdentityAfter::Changed(identity) => identity,
            // `claim` is the identity according to the state.
            IdentityAfter::Unchanged => instance.claim.clone().unwrap(),
            other => panic!("{other:?}"),
        };
        let name = &stack.address(row).name;
        let index: usize = name.strip_prefix('r').unwrap().parse().unwrap();
        realms[index] = identity.unwrap().realm.map(|it| it.as_str().to_owned());
    }
    realms
}

#[test]
fn tags_listed_in_ignore_changes_keep_their_old_value_as_in_terraform() {
    let theirs = terraform::recorded("ignore_changes", plan_realms);
    let ours = predict_realms();
    assert_eq!(ours.len(), theirs.len());
    let realms = ours.iter().zip(&theirs);
    let wrong = cases()
        .into_iter()
        .zip(realms)
        .filter(|(_, (ours, theirs))| ours != theirs);
    let wrong: Vec<_> = wrong.collect();
    assert!(wrong.is_empty(), "{wrong:#?}");
}
