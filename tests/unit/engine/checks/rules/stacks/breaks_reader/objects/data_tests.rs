//! Tests for an object that loses its data by being destroyed and recreated with the same ID.

use gantrycd_checks::Severity;
use gantrycd_support::fixture::{Fixture, run_without_data_loss};
use indoc::{formatdoc, indoc};

const TABLE: &str = "arn:aws:dynamodb:eu-west-1:111122223333:table/orders";
const READER: &str = indoc! {r#"
    #- b/main.tf
    data "TYPE" "x" { name = "orders" }
    #- b/terraform.tfstate
    data.TYPE.x arn=ARN .name=orders
"#};
const USER: &str = "#- b/terraform.tfstate\naws_appsync_datasource.d .table_arn=ARN\n";
const MODULE: &str = indoc! {r#"
    #- m/main.tf
    variable "scales" { default = false }
    resource "TYPE" "plain" {
      count = var.scales ? 0 : 1
      name  = "orders"
    }
    resource "TYPE" "scaled" {
      count = var.scales ? 1 : 0
      name  = "orders"
    }
"#};

/// The severity, the title and the titles of the fixes of each finding.
fn findings(
    object: (&str, &str),
    owner: &str,
    row: &str,
    other: &str,
) -> Vec<(Severity, String, Vec<String>)> {
    let text = formatdoc! {"
        {MODULE}{other}#- a/main.tf
        {owner}
        #- a/terraform.tfstate
        {row} arn=ARN
    "};
    let text = text.replace("TYPE", object.0).replace("ARN", object.1);
    let snapshot = Fixture::new(&text).snapshot();
    let findings = run_without_data_loss(&snapshot, &Default::default()).into_iter();
    let findings = findings.map(|finding| {
        let fixes = finding.fixes(&snapshot).into_iter().map(|fix| fix.title);
        (
            finding.severity,
            finding.text.title.clone(),
            fixes.collect(),
        )
    });
    findings.collect()
}

/// A configuration, the row in its state, and the start of the `moved` block that keeps the object.
const CHANGES: [(&str, &str, Option<&str>); 4] = [
    (
        r#"resource "TYPE" "new" { name = "orders" }"#,
        "TYPE.old",
        Some("move `aws_dynamodb_table.old` to"),
    ),
    (
        r#"module "new" { source = "../m" }"#,
        "module.old.TYPE.plain[0]",
        Some("move `module.old` to `module.new`"),
    ),
    (
        indoc! {r#"
            module "m" {
              source = "../m"
              scales = true
            }"#},
        "module.m.TYPE.plain[0]",
        Some("to `module.m.aws_dynamodb_table.scaled[0]`"),
    ),
    (
        r#"resource "TYPE" "x" { name = "orders" }"#,
        "TYPE.x tainted",
        None,
    ),
];

#[test]
fn readers_and_users_lose_the_data() {
    for (owner, row, moved) in CHANGES {
        for (other, verb) in [(READER, "reads"), (USER, "uses")] {
            let found = findings(("aws_dynamodb_table", TABLE), owner, row, other);
            let [(severity, title, fixes)] = &found[..] else {
                panic!("{owner} {verb}: {found:?}")
            };
            assert_eq!(*severity, Severity::Warning);
            assert_eq!(
                *title,
                format!("The next apply empties a table that stack `b` {verb}")
            );
            assert_eq!(fixes.len(), moved.iter().len(), "{owner}: {fixes:?}");
            assert!(
                moved.is_none_or(|moved| fixes[0].contains(moved)),
                "{fixes:?}"
            );
        }
    }
}

#[test]
fn a_new_object_replaces_one_without_data_or_without_users() {
    let topic = ("aws_sns_topic", "arn:aws:sns:eu-west-1:111122223333:orders");
    for (owner, row, _) in CHANGES {
        assert_eq!(findings(topic, owner, row, READER), [], "{owner}");
        assert_eq!(findings(topic, owner, row, USER), [], "{owner}");
        assert_eq!(
            findings(("aws_dynamodb_table", TABLE), owner, row, ""),
            [],
            "{owner}"
        );
    }
}

#[test]
fn a_moved_block_keeps_the_data() {
    let (owner, row, _) = CHANGES[0];
    let owner = formatdoc! {"
        {owner}
        moved {{
          from = TYPE.old
          to = TYPE.new
        }}"};
    assert_eq!(
        findings(("aws_dynamodb_table", TABLE), &owner, row, READER),
        []
    );
}
