//! Tests for the "This change affects" section of a report, which lists the *touched* objects:
//! those that the change edits and that other stacks use. It omits objects that a finding already
//! covers. `Repository::touched` returns the section's lines.
//!
//! `Repository::new` commits each stack's `main.tf`, and later edits are the change under test.
//! `TOPIC` declares the SNS topic `sales`, and `TOPIC_LOOKUP` is a data source that reads it.

use indoc::{formatdoc, indoc};

use super::{NOTHING, Repository, TOPIC, TOPIC_LOOKUP, json};

#[test]
fn new_azure_resource_lists_its_security_group_as_updated_but_not_its_resource_group() {
    let provider = indoc! {r#"
        provider "azurerm" {
          subscription_id = "11111111-1111-1111-1111-111111111111"
        }
    "#};
    // Builds a resource of type `azurerm_{kind}` named `shop`, with further `arguments`.
    let block = |kind: &str, arguments: &str| {
        formatdoc! {r#"
            resource "azurerm_{kind}" "x" {{
              name = "shop"
            {arguments}}}
        "#}
    };
    let in_group = "  resource_group_name = \"shop\"\n";
    let owned = [
        provider,
        &block("resource_group", ""),
        &block("network_security_group", in_group),
    ]
    .concat();
    // Stack `a` manages both groups, and stack `b` reads them.
    let repository = Repository::new(&[
        ("a", &owned),
        ("b", &owned.replace("resource \"", "data \"")),
    ]);
    // Adding something to a resource group doesn't change the group.
    repository.write("a/new.tf", block("dns_zone", in_group));
    assert_eq!(repository.touched(), NOTHING);

    // A new rule does change its security group.
    let in_both = format!("{in_group}  network_security_group_name = \"shop\"\n");
    repository.write("a/new.tf", block("network_security_rule", &in_both));
    assert_eq!(
        repository.touched(),
        [
            "stack `a` updates `azurerm_network_security_group.x`, which stack `b` uses (edited: \
             `azurerm_network_security_rule.x`)"
        ]
    );
}

#[test]
fn value_that_becomes_unknown_is_listed_as_not_checked_rather_than_as_an_update() {
    // The topic has `name = var.name` and `display_name = "old"`.
    let topic = TOPIC.replace(r#"= "sales""#, "= var.name\n  display_name = \"old\"")
        + "variable \"name\" {}\n";
    let repository = Repository::new(&[("a", &topic), ("b", TOPIC_LOOKUP)]);
    repository.write("a/terraform.tfvars", "name = \"sales\"\n");
    let attributes = json!({ "arn": super::TOPIC_ARN, "name": "sales" });
    repository.import_state("a", &[("aws_sns_topic.sales", attributes)]);
    repository.commit();
    // The topic's name is now unknown, so it may or may not have changed.
    repository.remove("a/terraform.tfvars");
    assert_eq!(repository.touched(), NOTHING);
    assert!(
        repository
            .report("--details")
            .contains("(unknown value): changes `var.name`")
    );

    // A definite edit to the same topic is still listed.
    repository.edit("a/main.tf", "old", "new");
    assert_eq!(
        repository.touched(),
        [
            "stack `a` updates `aws_sns_topic.sales`, which stack `b` uses (edited: \
             `display_name`)"
        ]
    );
}

#[test]
fn tag_edit_is_listed_as_affecting_a_consumer_only_if_the_consumer_looks_up_that_tag() {
    let vpc = indoc! {r#"
        resource "aws_vpc" "v" {
          tags = { Name = "main" }
        }
    "#};
    let repository = Repository::new(&[("a", vpc), ("b", &vpc.replace("resource", "data"))]);
    let tags = json!({ "Name": "main" });
    let arn = "arn:aws:ec2:eu-west-1:111122223333:vpc/vpc-0a0a0a0a";
    let attributes = json!({ "arn": arn, "id": "vpc-0a0a0a0a", "tags": tags, "tags_all": tags });
    repository.import_state("a", &[("aws_vpc.v", attributes.clone())]);
    repository.import_state("b", &[("data.aws_vpc.v", attributes)]);
    // Add an `Owner` tag. Stack `b` finds the VPC by its `Name` tag, so this doesn't affect it.
    repository.edit("a/main.tf", "{ Name", r#"{ Owner = "me", Name"#);
    assert_eq!(repository.touched(), NOTHING);

    // Give the `Name` tag an unknown value. The lookup may or may not break, so the edit is listed
    // but isn't a finding.
    repository.edit("a/main.tf", "\"main\"", "timestamp()");
    assert_eq!(
        repository.touched(),
        ["stack `a` updates `aws_vpc.v`, which stack `b` uses (edited: `tags`)"]
    );
}

#[test]
fn text_report_omits_an_object_from_the_affected_list_if_it_has_an_apply_order_finding() {
    let vpc = "resource \"aws_vpc\" \"v\" {}\n";
    let group = indoc! {r#"
        resource "aws_security_group" "g" {
          vpc_id = "vpc-0a0a0a0a"
        }
    "#};
    let repository = Repository::new(&[("a", vpc), ("b", group)]);
    let arn = |end: &str| format!("arn:aws:ec2:eu-west-1:111122223333:{end}");
    let vpc = json!({ "arn": arn("vpc/vpc-0a0a0a0a"), "id": "vpc-0a0a0a0a" });
    let group = json!({ "arn": arn("security-group/sg-0c0c0c0c"), "vpc_id": "vpc-0a0a0a0a" });
    repository.import_state("a", &[("aws_vpc.v", vpc)]);
    repository.import_state("b", &[("aws_security_group.g", group)]);
    // Delete the VPC and the security group in it, which means that stack `b` has to go first.
    repository.write("a/main.tf", "");
    repository.write("b/main.tf", "");
    assert_eq!(repository.new_findings(), ["information apply-order a"]);
    assert_eq!(repository.touched(), NOTHING);
    // The JSON report still lists the VPC.
    let report = json(&repository.run("check --since=HEAD --format=json"));
    assert_eq!(report["touched"][0]["address"], "aws_vpc.v");
}

#[test]
fn new_secret_value_is_listed_as_affecting_only_the_stacks_that_read_that_secret() {
    let secret = indoc! {r#"
        resource "aws_secretsmanager_secret" "db" { name = "shop-db" }
        resource "aws_secretsmanager_secret_version" "db" {
          secret_id     = aws_secretsmanager_secret.db.id
          secret_string = jsonencode({ endpoint = "x" })
        }
    "#};
    let reader = r#"data "aws_secretsmanager_secret_version" "db" { secret_id = "shop-db" }"#;
    // Stack `c` reads another secret, so it must not be listed.
    let other_reader = reader.replace("shop-db", "bank-db");
    let repository = Repository::new(&[("a", secret), ("b", reader), ("c", &other_reader)]);
    // Change the secret's value by renaming its JSON key.
    repository.edit("a/main.tf", "endpoint", "url");
    let expected = [
        "stack `a` updates `aws_secretsmanager_secret.db`, which stack `b` uses (edited: \
         `aws_secretsmanager_secret_version.db`)",
    ];
    let arn = "arn:aws:secretsmanager:eu-west-1:111122223333:secret:shop-db-AbCdEf";
    let resources = [
        (
            "aws_secretsmanager_secret.db",
            json!({ "arn": arn, "id": arn, "name": "shop-db" }),
        ),
        (
            "aws_secretsmanager_secret_version.db",
            json!({ "arn": arn, "secret_id": arn }),
        ),
    ];
    repository.import_state("a", &resources);
    let read = json!({ "arn": arn, "secret_id": "shop-db" });
    repository.import_state("b", &[("data.aws_secretsmanager_secret_version.db", read)]);
    assert_eq!(repository.touched(), expected);
}
