//! Tests for `duplicate-in-stack`, which reports two resources in one stack that manage the same
//! object. Objects are the same if they have the same type, the same ARN or identity tag, and the
//! same optional *realm* tag, which separates environments such as emulators.
//!
//! In a fixture, `#- path` starts a file, and `^^^ CODE: TEXT` expects a finding on the line above,
//! with `TEXT` in its message. `check` fails on any other finding. A state has one line per
//! resource: its address, then `arn=…` or `.NAME=…` for an attribute, and `id=…` or `realm=…` for
//! the identity and realm tags.

use gantrycd_support::fixture::check;
use indoc::{formatdoc, indoc};

#[test]
fn one_object_at_two_addresses_is_reported_at_both() {
    check(indoc! {r#"
        #- a/main.tf
        resource "aws_iam_policy" "one" {}
        ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ duplicate-in-stack: `aws_iam_policy.one` in stack `a` is the same object as `aws_iam_policy.two[0]` in stack `a`: `arn:aws:iam::111122223333:policy/p` (`aws_iam_policy`, no realm). Note: destroying either resource destroys the object for both.
        resource "aws_iam_policy" "two" {
        ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ duplicate-in-stack: `aws_iam_policy.two[0]` in stack `a` is the same object as `aws_iam_policy.one` in stack `a`
          count = 2
        }
        #- a/terraform.tfstate
        aws_iam_policy.one arn=arn:aws:iam::111122223333:policy/p
        aws_iam_policy.two[0] arn=arn:aws:iam::111122223333:policy/p
        aws_iam_policy.two[1] arn=arn:aws:iam::111122223333:policy/q
    "#});
}

#[test]
fn instances_that_share_an_identity_tag_are_reported_once() {
    check(indoc! {r#"
        #- a/main.tf
        resource "aws_subnet" "s" {
        ^^^^^^^^^^^^^^^^^^^^^^^^^ duplicate-in-stack: `aws_subnet.s[0]` in stack `a` is the same object as `aws_subnet.s[1]` in stack `a` and `aws_subnet.s[2]` in stack `a`
          count = 3
          tags  = { "gantrycd:resource-identity" = "net/a" }
        }
        #- a/terraform.tfstate
        aws_subnet.s[0] id=net/a
        aws_subnet.s[1] id=net/a
        aws_subnet.s[2] id=net/a
    "#});
}

/// During a `create_before_destroy` replacement, the old (deposed) object and the new one share
/// their tags.
#[test]
fn deposed_and_current_object_at_one_address_are_not_reported() {
    check(indoc! {r#"
        #- a/main.tf
        resource "aws_lb" "l" {}
        #- a/terraform.tfstate
        aws_lb.l id=lb
        aws_lb.l id=lb deposed=745ba0c6
    "#});
}

#[test]
fn instances_that_will_share_a_computed_identity_tag_are_reported_before_the_first_apply() {
    check(indoc! {r#"
        #- a/main.tf
        terraform {
          backend "s3" {}
        }
        locals {
          id = join("/", ["net", "é"])
        }
        resource "aws_subnet" "s" {
        ^^^^^^^^^^^^^^^^^^^^^^^^^ duplicate-in-stack: `net/é` (`aws_subnet`, no realm). Note: the next apply introduces this duplicate.
          for_each = toset(["a", "b"])
          tags     = { "gantrycd:resource-identity" = local.id }
        }
    "#});
}

#[test]
fn duplicate_in_a_shared_module_is_reported_once_per_stack() {
    let stack = |name: &str| {
        formatdoc! {r#"
            #- {name}/main.tf
            module "m" {{
              source = "../m"
            }}
            #- {name}/terraform.tfstate
            module.m.aws_vpc.v[0] id={name}
            module.m.aws_vpc.v[1] id={name}
        "#}
    };
    let a = stack("a");
    let b = stack("b");
    check(&formatdoc! {r#"
        {a}{b}
        #- m/main.tf
        variable "id" {{}}
        resource "aws_vpc" "v" {{
        ^^^^^^^^^^^^^^^^^^^^^^ duplicate-in-stack: `a` (`aws_vpc`, no realm)
        ^^^^^^^^^^^^^^^^^^^^^^ duplicate-in-stack: `b` (`aws_vpc`, no realm)
          count = 2
          tags  = {{ "gantrycd:resource-identity" = var.id }}
        }}
    "#});
}

#[test]
fn message_names_the_arguments_that_make_two_subnets_collide() {
    check(indoc! {r#"
        #- main.tf
        terraform {
          backend "s3" {}
        }
        provider "aws" { region = "eu-west-1" }
        resource "aws_vpc" "main" {}
        resource "aws_subnet" "private" {
        ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ duplicate-in-stack: has the same `vpc_id` and `cidr_block`
          count      = 2
          vpc_id     = aws_vpc.main.id
          cidr_block = "10.0.1.0/24"
        }
    "#});
}

#[test]
fn copy_of_an_applied_subnet_is_reported_if_the_original_keeps_its_range() {
    let marks = "^^^^^^^^^^^^^^^^^^^^^^^^^^^^ duplicate-in-stack: This subnet is already managed \
                 by `aws_subnet.old`\n";
    let range_with_ignore_changes =
        "\"10.0.1.0/24\"\n  lifecycle { ignore_changes = [cidr_block] }";
    // Each case is the `cidr_block` of the original, and the finding expected on the copy, if any.
    for (old_range, marks) in [
        // The original keeps the range that the copy asks for.
        (r#""10.0.1.0/24""#, marks),
        // The original moves to another range, which frees the old one.
        (r#""10.0.2.0/24""#, ""),
        // The original's new range is unknown, so it may be moving.
        ("var.range", ""),
        // Under `ignore_changes`, the argument isn't trusted to be the subnet's real range.
        (range_with_ignore_changes, ""),
    ] {
        check(&formatdoc! {r#"
            #- main.tf
            provider "aws" {{ region = "eu-west-1" }}
            variable "range" {{}}
            resource "aws_vpc" "main" {{}}
            resource "aws_subnet" "old" {{
              vpc_id     = aws_vpc.main.id
              cidr_block = {old_range}
            }}
            resource "aws_subnet" "copy" {{
            {marks}  vpc_id     = aws_vpc.main.id
              cidr_block = "10.0.1.0/24"
            }}
            #- terraform.tfstate
            aws_vpc.main arn=arn:aws:ec2:eu-west-1:111122223333:vpc/vpc-1
            aws_subnet.old arn=arn:aws:ec2:eu-west-1:111122223333:subnet/subnet-1 .vpc_id=vpc-1 .cidr_block=10.0.1.0/24
        "#});
    }
}

/// This is what a copied block looks like before it gets its own address. Terraform rejects it, but
/// the `name` arguments show that the blocks describe different SSM parameters.
#[test]
fn two_blocks_with_one_address_are_not_duplicates_if_they_name_different_cloud_objects() {
    // The parameters' ARNs can only be predicted if the account is known, so try both ways.
    for account in ["", r#"allowed_account_ids = ["111122223333"]"#] {
        check(&formatdoc! {r#"
            #- main.tf
            terraform {{
              backend "s3" {{}}
            }}
            provider "aws" {{
              region = "eu-west-1"
              {account}
            }}
            resource "aws_ssm_parameter" "p" {{ name = "a" }}
            resource "aws_ssm_parameter" "p" {{ name = "b" }}
        "#});
    }
}

#[test]
fn duplicate_is_reported_in_json_configuration() {
    check(indoc! {r#"
        #- main.tf.json
        {"resource": {"aws_vpc": {"v": {"count": 2}}}}
                                  ^^^ duplicate-in-stack
        #- terraform.tfstate
        aws_vpc.v[0] id=net
        aws_vpc.v[1] id=net
    "#});
}

#[test]
fn resources_with_distinct_or_disabled_identities_are_not_reported() {
    check(indoc! {r#"
        #- main.tf
        resource "aws_vpc" "by_key" {
          for_each = toset(["a", "b"])
          tags     = { "gantrycd:resource-identity" = each.key }
        }
        resource "aws_vpc" "by_realm" {
          tags = { "gantrycd:resource-identity" = "a", "gantrycd:resource-identity-realm" = "r" }
        }
        resource "aws_subnet" "of_another_type" {
          tags = { "gantrycd:resource-identity" = "a" }
        }
        resource "aws_vpc" "opted_out" {
          count = 2
          tags  = { "gantrycd:resource-identity" = "null" }
        }
        # gantrycd:resource-identity: ignore=true
        resource "aws_vpc" "ignored" {
          tags = { "gantrycd:resource-identity" = "a" }
        }
        #- terraform.tfstate
        aws_vpc.by_key["a"] id=a
        aws_vpc.by_key["b"] id=b
        aws_vpc.by_realm id=a realm=r
        aws_subnet.of_another_type id=a
        aws_vpc.opted_out[0] id=null
        aws_vpc.opted_out[1] id=null
        aws_vpc.ignored id=a
    "#});
}
