//! Tests for `identity-in-default-tags`, which reports a custom ID in a provider's default tags,
//! where every resource would inherit it. The values `"null"` and `""` are allowed, because they
//! opt out of duplicate detection. In a fixture, `#- path` starts a file and `^^^` marks an
//! expected finding.

use gantrycd_support::fixture::{TWO_STACKS, check};
use indoc::{formatdoc, indoc};

#[test]
fn id_in_default_tags_is_reported() {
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

#[test]
fn silent_for_an_opt_out_an_unknown_value_or_an_unsupported_provider() {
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
fn id_from_a_local_in_a_shared_module_is_reported_once_at_its_source() {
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
fn id_in_default_tags_is_reported_in_json_configuration() {
    check(indoc! {r#"
        #- main.tf.json
        {"provider": {"aws": {"default_tags": {"tags": {"gantrycd:resource-identity": "net/a"}}}}}
                                                                                       ^^^^^ identity-in-default-tags
    "#});
}
