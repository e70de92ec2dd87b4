//! Tests that `ignore_changes` affects a map of tags as it does in Terraform.
//!
//! Every kind of `ignore_changes` entry is combined with every change to a small map. On the
//! Terraform side, the map is the `input` of a `terraform_data` resource.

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
const IGNORED: [&str; 15] = [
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
    "[triggers_replace]",
];

/// Returns the tag maps to try, with and without a realm tag.
fn maps() -> [Json; 6] {
    [
        json!({}),
        json!({ "Name": "n" }),
        json!({ REALM_TAG: "one" }),
        json!({ REALM_TAG: "two" }),
        json!({ REALM_TAG: "one", "Name": "n" }),
        json!({ REALM_TAG: "two", "Name": "m" }),
    ]
}

/// Returns every combination of `(ignore_changes, tags before, tags after)`.
fn cases() -> Vec<(&'static str, Json, Json)> {
    let mut cases = Vec::new();
    for ignored in IGNORED {
        for before in maps() {
            for after in maps() {
                cases.push((ignored, before.clone(), after));
            }
        }
    }
    cases
}

/// Generates a resource named `rINDEX` for each case, with `argument` set to the result of `value`.
fn configuration(
    resource_type: &str,
    argument: &str,
    value: impl Fn(&(&str, Json, Json)) -> String,
) -> String {
    let mut text = String::new();
    for (index, case) in cases().iter().enumerate() {
        let ignored = case.0.replace("MAP", argument).replace("KEY", REALM_TAG);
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
    let before = |(_, before, _): &(&str, Json, Json)| format!("tomap({before})");
    fs::write(&main, configuration("terraform_data", "input", before)).unwrap();
    terraform::apply(root);
    let after = |(_, _, after): &(&str, Json, Json)| format!("tomap({after})");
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
    let after = |(_, _, after): &(&str, Json, Json)| after.to_string();
    let main = configuration("aws_sqs_queue", "tags", after);
    fs::write(root.join("main.tf"), main).unwrap();
    let resource = |(index, (_, before, _)): (usize, &(&str, Json, Json))| {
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
    for (row, it) in stack.rows.unpack_all().iter_enumerated() {
        let claim = match snapshot
            .planned_outcome(RowRef {
                stack: snapshot.stacks.plan_at(0).id,
                row,
            })
            .change
            .identity_after
        {
            IdentityAfter::Changed(claim) => claim,
            IdentityAfter::Unchanged => it.claim.clone().unwrap(),
            other => panic!("{other:?}"),
        };
        let index: usize = stack.address(row).name[1..].parse().unwrap();
        realms[index] = claim.unwrap().realm.map(|it| it.as_str().to_owned());
    }
    realms
}

#[test]
fn ignored_tags_keep_their_value_as_in_terraform() {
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
