//! Tests for `identity-in-default-tags`, which reports a custom ID in a provider's default tags,
//! where every resource would inherit it. The values `"null"` and `""` are allowed, because they
//! opt out of duplicate detection.
//!
//! `check` asserts that a fixture has exactly the findings marked with
//! `^^^ code: part of the message`, and none if it has no marks. `#- path` starts a file.
//! `TWO_STACKS` adds the stacks `a` and `b`, which both call the module in `m`.

use gantrycd_support::fixture::{TWO_STACKS, check};
use indoc::{formatdoc, indoc};

#[test]
fn identity_tag_with_a_custom_id_is_reported() {
    check(indoc! {r#"
        #- main.tf
        provider "aws" {
          default_tags {
            tags = {
              "gantrycd:resource-identity" = "net/a"
                                              ^^^^^ identity-in-default-tags: The ID "net/a" in `default_tags` applies to every resource: an ID must be unique, so resources that inherit it aren't checked for duplicates. Help: set the ID in the `tags` of a single resource instead.
            }
          }
        }
    "#});
}

/// Stacks `a` and `b` opt out, and `d` and `e` refer to undefined locals, whose values are unknown.
/// A bare `null` and an unsupported provider are reported by other checks instead.
#[test]
fn default_tag_is_not_reported_unless_it_is_known_to_set_a_custom_id() {
    check(indoc! {r#"
        #- a/main.tf
        provider "aws" {
          default_tags {
            tags = { "gantrycd:resource-identity" = "null" }
          }
        }
        #- b/main.tf
        provider "aws" {
          default_tags {
            tags = { "gantrycd:resource-identity" = "" }
          }
        }
        #- c/main.tf
        provider "aws" {
          default_tags {
            tags = { "gantrycd:resource-identity" = null }
                                                    ^^^^ bare-null
          }
        }
        #- d/main.tf
        provider "aws" {
          default_tags {
            tags = { "gantrycd:resource-identity" = local.id }
          }
        }
        #- e/main.tf
        provider "aws" {
          default_tags {
            tags = local.tags
          }
        }
        provider "oracle" {
          default_tags {
            tags = { "gantrycd:resource-identity" = "x" }
                     ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ unsupported-provider
          }
        }
    "#});
}

#[test]
fn custom_id_from_a_local_in_a_shared_module_is_reported_once_at_the_local() {
    check(&formatdoc! {r#"
        {TWO_STACKS}
        #- m/main.tf
        locals {{
          common = {{ Team = "x" }}
          id     = "é"
                    ^ identity-in-default-tags: The ID "é"
        }}
        provider "aws" {{
          default_tags {{
            tags = merge(local.common, {{ "gantrycd:resource-identity" = local.id }})
          }}
        }}
    "#});
}

#[test]
fn identity_tag_with_a_custom_id_is_reported_in_json_configuration() {
    check(indoc! {r#"
        #- main.tf.json
        {"provider": {"aws": {"default_tags": {"tags": {"gantrycd:resource-identity": "net/a"}}}}}
                                                                                       ^^^^^ identity-in-default-tags
    "#});
}
