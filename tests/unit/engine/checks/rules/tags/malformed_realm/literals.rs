//! Tests that `malformed-realm` also checks literal realm tags in code that no stack evaluates, as
//! long as the value would end up as a resource's realm. In a fixture, `#- path` starts a file and
//! `^^^` marks an expected finding.

use gantrycd_support::fixture::check;
use indoc::indoc;

#[test]
fn invalid_literal_is_reported_in_tags_that_no_stack_evaluates() {
    check(indoc! {r#"
        #- live/main.tf
        terraform {
          backend "s3" {}
        }
        module "not_installed" {
          source      = "acme/vpc/aws"
          subnet_tags = { "gantrycd:resource-identity-realm" = "a/b" }
                                                                ^^^ malformed-realm: gantrycd rejects this value as a realm.
        }
        resource "aws_sqs_queue" "disabled" {
          count = 0
          tags  = merge(var.tags, { "gantrycd:resource-identity-realm" = "a/b" })
                                                                          ^^^ malformed-realm
        }
        #- modules/unused/main.tf
        output "queues" {
          value = [for it in var.all : merge(it, { "gantrycd:resource-identity-realm" = "a/b" })]
                                                                                         ^^^ malformed-realm
        }
    "#});
}

#[test]
fn silent_if_the_value_may_not_become_a_realm() {
    check(indoc! {r#"
        #- main.tf
        locals {
          descriptions = { "gantrycd:resource-identity-realm" = "The realm of the resource" }
          replaceable  = merge(merge({ "gantrycd:resource-identity-realm" = "a/b" }), var.tags)
          secret_tags  = { "gantrycd:resource-identity-realm" = sensitive("a/b") }
          ignored_tags = { "gantrycd:resource-identity-realm" = "a/b" }
          opted_out_tags = {
            "gantrycd:resource-identity"       = "null"
            "gantrycd:resource-identity-realm" = "a/b"
          }
        }
        # gantrycd:resource-identity: ignore=true
        resource "aws_sqs_queue" "ignored" {
          tags = local.ignored_tags
        }
        resource "acme_queue" "unsupported" {
          count = 0
          tags  = { "gantrycd:resource-identity-realm" = "a/b" }
        }
    "#});
}
