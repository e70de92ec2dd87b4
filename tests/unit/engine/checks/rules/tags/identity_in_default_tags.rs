use gantrycd_support::fixture::{TWO_STACKS, check};
use indoc::{formatdoc, indoc};

#[test]
fn an_id_names_one_resource_only() {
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
fn silent_for_an_opt_out() {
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
fn through_evaluation_and_once_for_two_stacks() {
    check(&formatdoc! {r#"
        {TWO_STACKS}#- m/main.tf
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
fn in_json() {
    check(indoc! {r#"
        #- main.tf.json
        {"provider": {"aws": {"default_tags": {"tags": {"gantrycd:resource-identity": "net/a"}}}}}
                                                                                       ^^^^^ identity-in-default-tags
    "#});
}
