//! Tests for `unsupported-provider`, which reports a gantrycd tag that has no effect because
//! gantrycd doesn't support the resource's provider.
//!
//! `check` asserts that a fixture has exactly the findings marked with
//! `^^^ code: part of the message`, and none if it has no marks. `#- path` starts a file.
//! `TWO_STACKS` adds the stacks `a` and `b`, which both call the module in `m`.

use gantrycd_support::fixture::{TWO_STACKS, check};
use indoc::{formatdoc, indoc};

#[test]
fn gantrycd_tags_are_reported_if_the_provider_is_unsupported_or_from_a_private_registry() {
    check(indoc! {r#"
        #- main.tf
        terraform {
          required_providers {
            mirror = { source = "registry.example.com/hashicorp/aws" }
          }
        }
        provider "mirror" {
          default_tags {
            tags = { "gantrycd:resource-identity-realm" = "é" }
                     ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ unsupported-provider
          }
        }
        resource "azuread_storage_account" "s" {
          tags = {
            "gantrycd:resource-identity"       = "x"
            ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ unsupported-provider: `gantrycd:resource-identity` has no effect: gantrycd does not support the provider `registry.terraform.io/hashicorp/azuread`. Note: it only supports these providers from the public registries: hashicorp/aws, hashicorp/google, hashicorp/google-beta, hashicorp/azurerm.
            "gantrycd:resource-identity-realm" = var.realm
            ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ unsupported-provider
          }
        }
        resource "aws_sqs_queue" "q" {
          provider = mirror
          tags     = { "gantrycd:resource-identity" = "x" }
                       ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ unsupported-provider: registry.example.com/hashicorp/aws
        }
    "#});
}

/// The tag in the local isn't wrong, since it works for the queue. It gives the queue the same ID
/// in both stacks, which explains the duplicate.
#[test]
fn tag_shared_with_a_supported_resource_is_reported_at_the_tags_argument() {
    check(&formatdoc! {r#"
        {TWO_STACKS}
        #- m/main.tf
        locals {{
          tags = {{ "gantrycd:resource-identity" = "x" }}
        }}
        resource "aws_sqs_queue" "supported" {{
        ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ information duplicate-identity
          tags = local.tags
        }}
        resource "azuread_storage_account" "s" {{
          tags = local.tags
                 ^^^^^^^^^^ unsupported-provider
        }}
    "#});
}

#[test]
fn tag_is_reported_in_json_configuration() {
    check(indoc! {r#"
        #- main.tf.json
        {"resource": {"oracle_thing": {"q": {"tags": {"gantrycd:resource-identity": "x"}}}}}
                                                      ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ unsupported-provider
    "#});
}

#[test]
fn tag_is_not_reported_if_its_provider_may_be_supported_or_it_is_never_read() {
    check(indoc! {r#"
        #- main.tf
        terraform {
          required_providers {
            aws  = { source = "Registry.OpenTofu.org/HashiCorp/AWS" }
            some = { source = local.source }
          }
        }
        resource "aws_sqs_queue" "listed" {
          tags = { "gantrycd:resource-identity" = "x" }
        }
        resource "some_thing" "unknown" {
          tags = { "gantrycd:resource-identity" = "x" }
        }
        # `azuread` is unsupported, but none of these blocks has a tag that gantrycd would read.
        resource "azuread_thing" "other_tags" {
          tags = { Name = "gantrycd:resource-identity" }
        }
        # gantrycd:resource-identity: ignore=true
        resource "azuread_thing" "ignored" {
          tags = { "gantrycd:resource-identity" = "x" }
        }
        data "azuread_thing" "data" {
          tags = { "gantrycd:resource-identity" = "x" }
        }
    "#});
}
