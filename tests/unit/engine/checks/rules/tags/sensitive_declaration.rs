//! Tests for `sensitive-declaration`, which reports a sensitive value in the tags that set a
//! resource's custom ID or its realm (a namespace for IDs). Terraform redacts such a value, so
//! gantrycd can't read it.
//!
//! `check` asserts that a fixture has exactly the findings marked with
//! `^^^ code: part of the message`, and none if it has no marks. `#- path` starts a file.

use gantrycd_support::fixture::{Fixture, check};
use indoc::{formatdoc, indoc};
use serde_json::json;

#[test]
fn sensitive_tag_is_reported_at_its_value() {
    let text = indoc! {r#"
        #- main.tf
        variable "secret" {
          sensitive = true
        }
        variable "plain" {
          default = "x"
        }
        locals {
          realm = lower(var.secret)
        }
        resource "aws_vpc" "v" {
          tags = {
            "gantrycd:resource-identity" = var.secret
                                           ^^^^^^^^^^ sensitive-declaration: The value of `gantrycd:resource-identity` is sensitive: gantrycd only sees "(sensitive value)". Note: all resources with a sensitive ID look like duplicates of each other. Help: use a value that is not sensitive.
            "gantrycd:resource-identity-realm" = "é-${local.realm}"
                                                 ^^^^^^^^^^^^^^^^^^ sensitive-declaration: resources with a sensitive realm have no identity, so they aren't checked for duplicates.
          }
        }
        resource "aws_vpc" "function" {
          tags = { "gantrycd:resource-identity" = sensitive("x") }
                                                  ^^^^^^^^^^^^^^ sensitive-declaration
        }
        resource "aws_vpc" "plain" {
          tags = { "gantrycd:resource-identity" = var.plain }
        }
        resource "aws_vpc" "revealed" {
          tags = { "gantrycd:resource-identity" = nonsensitive(var.secret) }
        }
    "#};
    check(text);
    let findings = gantrycd_checks::run(&Fixture::new(text).snapshot(), &Default::default());
    // The first two findings are caused by `var.secret`, so they also point to `sensitive = true`
    // in its declaration. The third has no variable to point to.
    let related: Vec<_> = findings.iter().map(|it| it.text.related.len()).collect();
    assert_eq!(related, [1, 1, 0]);
    assert_eq!(
        findings[1].text.related[0].message,
        "the variable is sensitive"
    );
    let (_, main) = text.split_once("#- main.tf\n").unwrap();
    let argument = "sensitive = true";
    let start = main.find(argument).unwrap();
    assert_eq!(
        findings[1].text.related[0].location.span.range(),
        start..start + argument.len()
    );
}

#[test]
fn sensitive_input_of_a_shared_module_is_reported_once() {
    let call = |name: &str| {
        formatdoc! {r#"
            #- {name}/main.tf
            variable "token" {{
              sensitive = true
            }}
            module "m" {{
              source = "../m"
              name   = var.token
            }}
        "#}
    };
    let a = call("a");
    let b = call("b");
    let text = formatdoc! {r#"
        {a}{b}
        #- m/main.tf
        variable "name" {{}}
        provider "aws" {{
          default_tags {{
            tags = {{ "gantrycd:resource-identity-realm" = var.name }}
          }}
        }}
        resource "aws_vpc" "v" {{
          tags = {{ "gantrycd:resource-identity-realm" = var.name }}
                                                        ^^^^^^^^ sensitive-declaration
        }}
    "#};
    check(&text);
    let findings = gantrycd_checks::run(&Fixture::new(&text).snapshot(), &Default::default());
    // The finding points to the sensitive variable in the first of the two callers.
    assert!(
        findings[0].text.related[0]
            .location
            .path
            .ends_with("a/main.tf")
    );
}

/// Both instances of the VPC receive the same ID, so they are also reported as duplicates.
#[test]
fn resource_with_several_instances_is_listed_once_as_having_the_sensitive_tag() {
    let text = indoc! {r#"
        #- main.tf
        variable "secret" {
          sensitive = true
        }
        locals {
          tags = { "gantrycd:resource-identity" = var.secret }
                                                  ^^^^^^^^^^ sensitive-declaration
        }
        #- other.tf
        resource "aws_vpc" "v" {
        ^^^^^^^^^^^^^^^^^^^^^^ information duplicate-in-stack
          for_each = toset(["a", "b"])
          tags     = local.tags
        }
    "#};
    check(text);
    let findings = gantrycd_checks::run(&Fixture::new(text).snapshot(), &Default::default());
    let related: Vec<_> = findings[0]
        .text
        .related
        .iter()
        .map(|it| &*it.message)
        .collect();
    assert_eq!(
        related,
        [
            "the variable is sensitive",
            "`aws_vpc.v` in the root stack has this tag"
        ]
    );
}

#[test]
fn sensitive_tag_is_reported_in_json_configuration() {
    check(indoc! {r#"
        #- main.tf.json
        {"variable": {"s": {"sensitive": true}}, "resource": {"aws_vpc": {"q": {"tags": {"gantrycd:resource-identity": "${var.s}"}}}}}
                                                                                                                       ^^^^^^^^^^ sensitive-declaration
    "#});
}

/// gantrycd sees every sensitive ID as `(sensitive value)`, so they all look like the same object.
#[test]
fn sensitive_identity_tags_are_reported_as_duplicates_without_revealing_their_values() {
    let stack = |name: &str| {
        let tags = json!({"gantrycd:resource-identity": "s3cr3t"});
        let path_to_tag = json!([
            {"type": "get_attr", "value": "tags"},
            {"type": "index", "value": {"value": "gantrycd:resource-identity", "type": "string"}},
        ]);
        let state = json!({
            "version": 4, "serial": 1, "lineage": name,
            "resources": [{
                "mode": "managed", "type": "aws_vpc", "name": "v",
                "provider": r#"provider["registry.terraform.io/hashicorp/aws"]"#,
                "instances": [{
                    "attributes": {"tags": tags, "tags_all": tags},
                    "sensitive_attributes": [path_to_tag],
                }],
            }],
        });
        formatdoc! {r#"
            #- {name}/main.tf
            variable "id" {{
              sensitive = true
            }}
            resource "aws_vpc" "v" {{
            ^^^^^^^^^^^^^^^^^^^^^^ duplicate-identity: `(sensitive value)` (`aws_vpc`, no realm)
              tags = {{ "gantrycd:resource-identity" = var.id }}
                                                      ^^^^^^ sensitive-declaration
            }}
            #- {name}/terraform.tfstate
            {state}
        "#}
    };
    check(&[stack("a"), stack("b")].concat());
}

#[test]
fn sensitive_value_is_not_reported_if_gantrycd_may_never_read_the_tag() {
    check(indoc! {r#"
        #- main.tf
        variable "secret" {
          sensitive = true
        }
        provider "aws" {
          alias = "ignoring"
          ignore_tags {
            key_prefixes = var.unknown
          }
        }
        resource "aws_vpc" "perhaps_kept_from_the_state" {
          provider = aws.ignoring
          tags     = { "gantrycd:resource-identity" = var.secret }
        }
        # gantrycd:resource-identity: ignore=true
        resource "aws_vpc" "ignored" {
          tags = { "gantrycd:resource-identity" = var.secret }
        }
        resource "aws_vpc" "other" {
          tags = { Name = var.secret }
        }
        data "aws_vpc" "data" {
          tags = { "gantrycd:resource-identity" = var.secret }
        }
    "#});
}
