//! Tests that `breaks-reader` warns when stack `a` destroys and recreates an object whose data
//! stack `b` needs. The object keeps its ID, but comes back empty.
//!
//! In the fixtures, `#- path` starts a file, and `TYPE` and `ARN` stand for the object's resource
//! type and ARN. A state has one line per resource: its address, then attributes written as `arn=…`
//! or `.NAME=…`.

use gantrycd_checks::Severity;
use gantrycd_support::fixture::{Fixture, run_without_data_loss};
use indoc::{formatdoc, indoc};

const TABLE_ARN: &str = "arn:aws:dynamodb:eu-west-1:111122223333:table/orders";
/// A stack that reads the object with a data source.
const READER: &str = indoc! {r#"
    #- b/main.tf
    data "TYPE" "x" { name = "orders" }
    #- b/terraform.tfstate
    data.TYPE.x arn=ARN .name=orders
"#};
/// A stack with a resource that refers to the object by its ARN.
const USER: &str = "#- b/terraform.tfstate\naws_appsync_datasource.d .table_arn=ARN\n";
/// A module that declares the object at one of two addresses, depending on `var.scales`.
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

/// Returns the severity, title and fix titles of each finding. The arguments are:
///
/// - `type_and_arn`: the object's resource type and ARN, which replace `TYPE` and `ARN`
/// - `owner`: the new configuration of stack `a`
/// - `instance`: the object's address in the state of `a`
/// - `consumer`: the files of stack `b`
fn findings(
    type_and_arn: (&str, &str),
    owner: &str,
    instance: &str,
    consumer: &str,
) -> Vec<(Severity, String, Vec<String>)> {
    // A module that nothing calls would be taken for another stack.
    let module = if owner.contains("../m") { MODULE } else { "" };
    let text = formatdoc! {"
        {module}{consumer}
        #- a/main.tf
        {owner}
        #- a/terraform.tfstate
        {instance} arn=ARN
    "};
    let text = text
        .replace("TYPE", type_and_arn.0)
        .replace("ARN", type_and_arn.1);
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

/// The edits that recreate the object. Each is the new configuration of `a`, the object's address
/// in its state, and part of the title of the fix that adds a `moved` block, if one is offered.
const RECREATING_EDITS: [(&str, &str, Option<&str>); 4] = [
    // The resource is renamed.
    (
        r#"resource "TYPE" "new" { name = "orders" }"#,
        "TYPE.old",
        Some("move `aws_dynamodb_table.old` to"),
    ),
    // The module call is renamed.
    (
        r#"module "new" { source = "../m" }"#,
        "module.old.TYPE.plain[0]",
        Some("move `module.old` to `module.new`"),
    ),
    // An input switches the module from one resource to the other.
    (
        indoc! {r#"
            module "m" {
              source = "../m"
              scales = true
            }"#},
        "module.m.TYPE.plain[0]",
        Some("to `module.m.aws_dynamodb_table.scaled[0]`"),
    ),
    // The resource is tainted, which no `moved` block can fix.
    (
        r#"resource "TYPE" "x" { name = "orders" }"#,
        "TYPE.x tainted",
        None,
    ),
];

#[test]
fn recreating_a_table_that_another_stack_needs_warns_about_its_data() {
    for (owner, instance, fix_title) in RECREATING_EDITS {
        for (consumer, verb) in [(READER, "reads"), (USER, "uses")] {
            let found = findings(("aws_dynamodb_table", TABLE_ARN), owner, instance, consumer);
            let [(severity, title, fixes)] = &found[..] else {
                panic!("{owner} {verb}: {found:?}")
            };
            assert_eq!(*severity, Severity::Warning);
            assert_eq!(
                *title,
                format!("The next apply empties a table that stack `b` {verb}")
            );
            assert_eq!(
                fixes.len(),
                usize::from(fix_title.is_some()),
                "{owner}: {fixes:?}"
            );
            assert!(
                fix_title.is_none_or(|fix_title| fixes[0].contains(fix_title)),
                "{fixes:?}"
            );
        }
    }
}

#[test]
fn recreating_an_object_without_data_or_consumers_is_not_reported() {
    // A topic holds no data, so its consumers lose nothing.
    let topic = ("aws_sns_topic", "arn:aws:sns:eu-west-1:111122223333:orders");
    for (owner, instance, _) in RECREATING_EDITS {
        assert_eq!(findings(topic, owner, instance, READER), [], "{owner}");
        assert_eq!(findings(topic, owner, instance, USER), [], "{owner}");
        // The table holds data, but no other stack needs it.
        assert_eq!(
            findings(("aws_dynamodb_table", TABLE_ARN), owner, instance, ""),
            [],
            "{owner}"
        );
    }
}

#[test]
fn moved_block_resolves_the_warning_about_a_recreated_table() {
    // The resource is renamed from `old` to `new`.
    let (owner, instance, _) = RECREATING_EDITS[0];
    let owner = formatdoc! {"
        {owner}
        moved {{
          from = TYPE.old
          to = TYPE.new
        }}"};
    assert_eq!(
        findings(("aws_dynamodb_table", TABLE_ARN), &owner, instance, READER),
        []
    );
}
