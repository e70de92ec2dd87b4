//! Tests that `malformed-realm` also checks literal values in code that no stack evaluates, as long
//! as they would end up as a resource's realm. A *realm* is a tag that tells apart objects with the
//! same ID, for example in separate emulators. It can't contain spaces or slashes.
//!
//! `check` asserts that a fixture has exactly the findings marked with
//! `^^^ code: part of the message`, and none if it has no marks. `#- path` starts a file.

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
fn invalid_literal_is_not_reported_if_it_may_never_be_used_as_a_realm() {
    check(indoc! {r#"
        #- main.tf
        locals {
          # The name doesn't suggest a map of tags.
          descriptions = { "gantrycd:resource-identity-realm" = "The realm of the resource" }
          # `var.tags` may override the realm.
          replaceable  = merge(merge({ "gantrycd:resource-identity-realm" = "a/b" }), var.tags)
          # The message would reveal a sensitive value.
          secret_tags  = { "gantrycd:resource-identity-realm" = sensitive("a/b") }
          # Only a resource with an ignore comment uses these tags.
          ignored_tags = { "gantrycd:resource-identity-realm" = "a/b" }
          # An identity of "null" opts out of duplicate detection, so the realm has no effect.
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
