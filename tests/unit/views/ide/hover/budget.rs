//! Tests that a resource's hover stays short, and says what the resource is compared by.

use gantrycd_support::fixture::hover;
use indoc::{formatdoc, indoc};

#[test]
fn hover_of_many_instances_with_long_ids_shows_only_what_differs() {
    let text = hover(indoc! {r#"
        #- main.tf
        terraform {
          backend "s3" {}
        }
        provider "azurerm" {
          subscription_id = "11111111-2222-3333-4444-555555555555"
        }
        resource "azurerm_subnet" $0"all" {
          for_each             = toset([for i in range(12) : "subnet-${i}"])
          name                 = each.key
          resource_group_name  = "network-production"
          virtual_network_name = "production-westeurope"
        }
    "#})
    .unwrap();
    assert_eq!(text.matches("/subscriptions/").count(), 1, "{text}");
    assert!(text.contains("`…/subnet-1`"), "{text}");
    assert!(
        text.lines().count() <= 6 && text.contains(" more"),
        "{text}"
    );
}

#[test]
fn hover_in_a_module_shows_an_identity_once_for_all_stacks_that_share_it() {
    let stacks = ["dev", "staging", "prod"].map(|stack| {
        formatdoc! {r#"
            #- {stack}/main.tf
            module "m" {{ source = "../m" }}
            #- {stack}/terraform.tfstate
            module.m.aws_s3_bucket.b arn=arn:aws:s3:::exports
        "#}
    });
    let module = "#- m/main.tf\nresource \"aws_s3_bucket\" $0\"b\" {}\n";
    let text = hover(&(stacks.concat() + module)).unwrap();
    assert_eq!(text.matches("arn:aws:s3:::exports").count(), 1, "{text}");
    assert!(text.lines().count() <= 2, "{text}");
}

#[test]
fn hover_of_a_type_without_an_id_shows_the_values_that_it_is_compared_by() {
    let text = hover(indoc! {r#"
        #- main.tf
        locals {
          role = "ci"
        }
        resource "aws_iam_role_policy_attachment" $0"a" {
          role       = local.role
          policy_arn = "arn:aws:iam::aws:policy/ReadOnlyAccess"
        }
    "#})
    .unwrap();
    for value in ["`ci`", "`arn:aws:iam::aws:policy/ReadOnlyAccess`"] {
        assert!(text.contains(value), "{text}");
    }
}
