//! Tests for edits whose effect depends on a variable's default. A pipeline may override any
//! default, so these edits are only reported as breaking if the state of stack `a` confirms that
//! the default was used.

use indoc::indoc;

use super::deployed::{SUBNET_LOOKUP, output_consumer};
use super::*;

const OWNER: &str = indoc! {r#"
    variable "key" { default = "sales" }
    resource "aws_sns_topic" "sales" { name = var.key }
    resource "aws_subnet" "db" {
      for_each = toset([var.key])
      tags     = { Tier = "db" }
    }
    resource "aws_api_gateway_rest_api" "public" { name = "${var.key}-public" }
    output "ids" { value = [for subnet in aws_subnet.db : subnet.id] }
"#};

/// Returns the state attributes of the subnet in [`OWNER`].
fn subnet() -> Value {
    let (arn, tags) = (
        "arn:aws:ec2:eu-west-1:111122223333:subnet/subnet-0a1b2c3d",
        json!({ "Tier": "db" }),
    );
    json!({ "arn": arn, "id": "subnet-0a1b2c3d", "tags": tags, "tags_all": tags })
}

/// Returns the state attributes of the REST API in [`OWNER`].
fn api() -> Value {
    json!({ "arn": "arn:aws:apigateway:eu-west-1::/restapis/a1b2c3d4e5", "id": "a1b2c3d4e5", "name": "sales-public" })
}

/// Replaces `old` with `new` in [`OWNER`], and asserts that the check only fails if the topic's
/// name in the state matches the default of `var.key`. `user` is the code of the downstream stack,
/// and `row` is the only resource in its state.
#[track_caller]
fn assert_breaks_only_if_default_is_confirmed(
    user: &str,
    row: (&str, Value),
    [old, new]: [&str; 2],
) {
    let repository = Repository::new(&[("a", OWNER), ("b", user)]);
    repository.import_state("b", &[row]);
    repository.edit("a/main.tf", old, new);
    for (name, code) in [("sales", 1), ("other", 0)] {
        let topic = json!({ "arn": TOPIC_ARN.replace("sales", name), "name": name });
        let rows = [
            ("aws_sns_topic.sales", topic),
            (r#"aws_subnet.db["sales"]"#, subnet()),
            ("aws_api_gateway_rest_api.public", api()),
            ("output.ids", json!([subnet()["id"]])),
        ];
        repository.import_state("a", &rows);
        let report = repository.run("check --since=HEAD --only=breaks-reader");
        assert_eq!(report.code, Some(code), "{name}: {}", report.out);
    }
}

#[test]
fn changed_tag_breaks_a_lookup_only_if_state_confirms_the_default() {
    assert_breaks_only_if_default_is_confirmed(
        SUBNET_LOOKUP,
        ("data.aws_subnet.db", subnet()),
        [r#"= "db""#, r#"= "data""#],
    );
}

#[test]
fn in_place_rename_breaks_a_lookup_only_if_state_confirms_the_default() {
    let reader = "data \"aws_api_gateway_rest_api\" \"x\" { name = \"sales-public\" }\n";
    assert_breaks_only_if_default_is_confirmed(
        reader,
        ("data.aws_api_gateway_rest_api.x", api()),
        ["-public", "-external"],
    );
}

#[test]
fn changed_output_type_breaks_a_consumer_only_if_state_confirms_the_default() {
    assert_breaks_only_if_default_is_confirmed(
        &output_consumer("aws_instance", "subnet_id = OUTPUTS.ids[0]"),
        ("aws_instance.x", json!({})),
        [
            "[for subnet in aws_subnet.db : subnet.id]",
            "{ for key, subnet in aws_subnet.db : key => subnet.id }",
        ],
    );
}

#[test]
fn environments_detected_by_init_use_variable_defaults_to_find_duplicates() {
    let topic = indoc! {r#"
        variable "env" {}
        variable "product" { default = "shop" }
        resource "aws_sns_topic" "sales" { name = "${var.product}-${var.env}" }
    "#};
    let repository = Repository::new(&[("a", topic), ("b", "")]);
    repository.edit("a/setup.tf", r#"bucket = "states""#, "");
    for name in ["t1", "t2", "prod"] {
        repository.write(&format!("a/{name}.tfvars"), format!(r#"env = "{name}""#));
    }
    repository.run("init");
    repository.commit();
    repository.write("b/main.tf", TOPIC.replace(r#"= "sales""#, r#"= "shop-t2""#));
    let findings = repository.new_findings();
    assert!(
        findings.contains(&"error duplicate-identity a@t2".to_owned()),
        "{findings:?}"
    );
}
