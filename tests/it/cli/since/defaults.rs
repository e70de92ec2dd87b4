//! Tests for edits whose effect depends on a variable's default. A CI pipeline may override any
//! default, so these edits are only reported as breaking if the state of the edited stack, `a`,
//! confirms that the default was used. The last test covers defaults in stacks that have no state.

use indoc::indoc;

use super::deployed::{SUBNET_LOOKUP, output_consumer};
use super::*;

/// The code of stack `a`. Every resource depends on `var.key`, whose deployed value can be read
/// from the topic's name.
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
/// name in the state matches the default of `var.key`. `consumer` is the code of the downstream
/// stack, and `consumer_resource` is the address and attributes of the only resource in its state.
#[track_caller]
fn assert_breaks_only_if_default_is_confirmed(
    consumer: &str,
    consumer_resource: (&str, Value),
    [old, new]: [&str; 2],
) {
    let repository = Repository::new(&[("a", OWNER), ("b", consumer)]);
    repository.import_state("b", &[consumer_resource]);
    repository.edit("a/main.tf", old, new);
    for (name, exit_code) in [("sales", 1), ("other", 0)] {
        let topic = json!({ "arn": TOPIC_ARN.replace("sales", name), "name": name });
        let owner_state = [
            ("aws_sns_topic.sales", topic),
            (r#"aws_subnet.db["sales"]"#, subnet()),
            ("aws_api_gateway_rest_api.public", api()),
            ("output.ids", json!([subnet()["id"]])),
        ];
        repository.import_state("a", &owner_state);
        let report = repository.run("check --since=HEAD --only=breaks-reader");
        assert_eq!(report.code, Some(exit_code), "{name}: {}", report.out);
    }
}

#[test]
fn changed_tag_breaks_a_lookup_only_if_state_shows_that_the_variable_default_was_used() {
    // `SUBNET_LOOKUP` finds the subnet by its tag, `Tier = "db"`.
    assert_breaks_only_if_default_is_confirmed(
        SUBNET_LOOKUP,
        ("data.aws_subnet.db", subnet()),
        [r#"= "db""#, r#"= "data""#],
    );
}

#[test]
fn in_place_rename_breaks_a_lookup_only_if_state_shows_that_the_variable_default_was_used() {
    let reader = "data \"aws_api_gateway_rest_api\" \"x\" { name = \"sales-public\" }\n";
    assert_breaks_only_if_default_is_confirmed(
        reader,
        ("data.aws_api_gateway_rest_api.x", api()),
        ["-public", "-external"],
    );
}

#[test]
fn changed_output_type_is_breaking_only_if_state_shows_that_the_variable_default_was_used() {
    // `OUTPUTS` stands for the remote state outputs of `a`. The edit turns the list `ids` into a
    // map.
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
    // With an incomplete backend and one variable file per environment, `gantrycd-ls init` sets up
    // the stacks `a@t1`, `a@t2` and `a@prod`.
    repository.edit("a/setup.tf", r#"bucket = "states""#, "");
    for name in ["t1", "t2", "prod"] {
        repository.write(&format!("a/{name}.tfvars"), format!(r#"env = "{name}""#));
    }
    repository.run("init");
    repository.commit();
    // The topic of `a@t2` only has this name if `var.product` keeps its default.
    repository.write("b/main.tf", TOPIC.replace(r#"= "sales""#, r#"= "shop-t2""#));
    let findings = repository.new_findings();
    assert!(
        findings.contains(&"warning duplicate-identity a@t2".to_owned()),
        "{findings:?}"
    );
}
