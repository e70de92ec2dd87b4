//! Tests for `bare-null`, which reports a gantrycd tag whose value is `null`, because Terraform
//! drops such a tag. To opt out of duplicate detection, the identity tag must be the string
//! `"null"`. The realm tag, which tells apart objects with the same ID, needs a name.
//!
//! `check` asserts that a fixture has exactly the findings marked with
//! `^^^ code: part of the message`, and none if it has no marks. `#- path` starts a file.
//! `check_action` applies the quick fix at the cursor `$0` whose title contains the given text, and
//! compares the resulting file.

use gantrycd_support::fixture::{Fixture, actions, check, check_action};
use indoc::{formatdoc, indoc};

#[test]
fn null_tag_is_reported_at_the_null_literal() {
    check(indoc! {r#"
        #- main.tf
        resource "aws_sqs_queue" "q" {
          tags = {
            Name                               = null
            "gantrycd:resource-identity"       = null
                                                 ^^^^ bare-null: `gantrycd:resource-identity` is null. Help: to opt out of duplicate detection, write `"null"` in quotes.
            "gantrycd:resource-identity-realm" = null
                                                 ^^^^ bare-null: `gantrycd:resource-identity-realm` is null. Help: write a realm name in quotes, or remove the tag.
          }
        }
        provider "aws" {
          default_tags {
            tags = { "gantrycd:resource-identity" = null }
                                                    ^^^^ bare-null
          }
        }
    "#});
}

#[test]
fn null_passed_through_variables_and_merge_is_reported_once_at_its_source() {
    check(indoc! {r#"
        #- a/main.tf
        module "m" {
          source = "../m"
          tags   = { "gantrycd:resource-identity" : null }
                                                    ^^^^ bare-null
        }
        #- b/main.tf
        module "m" {
          source = "../m"
          tags   = {}
        }
        #- m/main.tf
        variable "tags" {
          type = map(string)
        }
        locals {
          common = merge(var.tags, { Name = "ü", "gantrycd:resource-identity-realm" = null })
                                                                                      ^^^^ bare-null
        }
        resource "aws_sqs_queue" "q" {
          count = 2
          tags  = local.common
        }
    "#});
}

#[test]
fn null_tag_is_reported_in_json_configuration() {
    check(indoc! {r#"
        #- main.tf.json
        {"resource": {"aws_sqs_queue": {"q": {"tags": {"gantrycd:resource-identity": null}}}}}
                                                                                     ^^^^ bare-null
    "#});
}

#[test]
fn null_is_not_reported_unless_it_is_the_literal_value_of_an_effective_tag() {
    check(indoc! {r#"
        #- main.tf
        variable "optional" {
          default = null
        }
        locals {
          unused  = { "gantrycd:resource-identity" = null }
          nothing = null
        }
        # A computed null is a normal way to make a tag optional.
        resource "aws_sqs_queue" "variable" {
          tags = { "gantrycd:resource-identity" = var.optional }
        }
        resource "aws_sqs_queue" "local" {
          tags = { "gantrycd:resource-identity" = local.nothing }
        }
        resource "aws_sqs_queue" "conditional" {
          tags = { "gantrycd:resource-identity" = true ? null : "x" }
        }
        # None of the remaining blocks has a null tag that gantrycd would read.
        resource "aws_sqs_queue" "no_map" {
          tags = null
        }
        resource "aws_sqs_queue" "quoted" {
          tags = { "gantrycd:resource-identity" = "null" }
        }
        resource "aws_sqs_queue" "overlaid" {
          tags = merge({ "gantrycd:resource-identity" = null }, { "gantrycd:resource-identity" = "x" })
        }
        # gantrycd:resource-identity: ignore=true
        resource "aws_sqs_queue" "ignored" {
          tags = { "gantrycd:resource-identity" = null }
        }
        resource "azuread_thing" "other" {
          tags = { Name = "gantrycd:resource-identity = null" }
        }
        data "aws_vpc" "filter" {
          tags = { "gantrycd:resource-identity" = null }
        }
    "#});
}

#[test]
fn fix_puts_a_null_identity_tag_in_quotes() {
    // CRLF line endings, non-ASCII text and a byte order mark mustn't shift the edit.
    for (prefix, suffix) in [("", ""), ("\u{feff}", "# é\r\n")] {
        let text = |value: &str| {
            let block = formatdoc! {r#"
                resource "aws_sqs_queue" "q" {{
                  tags = {{
                    Name                         = "ü"
                    "gantrycd:resource-identity" = {value}
                  }}
                }}
            "#}
            .replace('\n', "\r\n");
            format!("{prefix}{block}{suffix}")
        };
        check_action(
            &format!("#- main.tf\n{}", text("nu$0ll")),
            "in quotes",
            &text("\"null\""),
        );
    }
}

#[test]
fn fix_removes_the_entry_of_a_null_realm() {
    check_action(
        indoc! {r#"
            #- main.tf
            resource "aws_sqs_queue" "q" {
              tags = {
                Name                               = "q"
                "gantrycd:resource-identity-realm" = null$0
                Team                               = "x"

                Other = 1
              }
            }
        "#},
        "Remove",
        indoc! {r#"
            resource "aws_sqs_queue" "q" {
              tags = {
                Name = "q"
                Team = "x"

                Other = 1
              }
            }
        "#},
    );
    // `KEY` stands for the key of the realm tag.
    for (before, after) in [
        ("{ KEY = null$0 }", "{}"),
        ("{ KEY = null$0, a = 1 }", "{ a = 1 }"),
        ("{ a = 1, KEY = null$0 }", "{ a = 1 }"),
        ("{ a = 1, KEY = null$0, b = 2 }", "{ a = 1, b = 2 }"),
        ("merge({ KEY = $0null }, { a = 1 })", "merge({}, { a = 1 })"),
    ] {
        let text = |tags: &str| {
            formatdoc! {r#"
                resource "aws_sqs_queue" "q" {{
                  tags = {tags}
                }}
            "#}
            .replace("KEY", "\"gantrycd:resource-identity-realm\"")
        };
        check_action(
            &format!("#- main.tf\n{}", text(before)),
            "Remove",
            &text(after),
        );
    }
}

/// `check --fix` only applies safe fixes. In `default_tags`, `"null"` would opt out every resource.
#[test]
fn fix_that_quotes_a_null_identity_tag_is_marked_unsafe_in_default_tags() {
    let text = |block: &str| {
        formatdoc! {r#"
            #- main.tf
            {block}
            locals {{
              tags = {{ "gantrycd:resource-identity" = null }}
            }}
        "#}
    };
    let is_fix_safe = |text: &str| {
        let snapshot = Fixture::new(text).snapshot();
        let findings = gantrycd_checks::run(&snapshot, &Default::default());
        findings[0].fixes(&snapshot)[0].is_safe
    };
    let resource = indoc! {r#"
        resource "aws_sqs_queue" "q" {
          tags = local.tags
        }"#};
    let provider = indoc! {r#"
        provider "aws" {
          default_tags {
            tags = local.tags
          }
        }"#};
    assert!(is_fix_safe(&text(resource)));
    assert!(!is_fix_safe(&text(provider)));
    assert!(!is_fix_safe(&text(&format!("{resource}\n{provider}"))));
}

#[test]
fn null_tag_in_json_can_be_quoted_by_a_fix_but_not_removed() {
    let json = |key: &str| {
        formatdoc! {r#"
            #- main.tf.json
            {{"resource": {{"aws_sqs_queue": {{"q": {{"tags": {{"{key}": nu$0ll}}}}}}}}}}
        "#}
    };
    // `actions` lists the fixes at the cursor. A realm tag's fix would have to remove the entry.
    assert_eq!(actions(&json("gantrycd:resource-identity-realm")), [""; 0]);
    assert_eq!(actions(&json("gantrycd:resource-identity")).len(), 1);
    // Inside a template, the quotes would need escapes.
    let template = indoc! {r#"
        #- main.tf.json
        {"resource": {"aws_sqs_queue": {"q": {"tags": "${merge({}, { \"gantrycd:resource-identity\" = nu$0ll })}"}}}}
    "#};
    assert_eq!(actions(template), [""; 0]);
}

/// `twice` has two instances, which receive the tags both directly and from the provider.
/// `by_default` is the third resource, and a KMS alias doesn't support tags. The finding for the
/// misspelled key `gantrycd:realm` counts resources in the same way.
#[test]
fn number_of_affected_resources_counts_each_taggable_instance_once() {
    check(indoc! {r#"
        #- main.tf
        locals {
          tags = {
            "gantrycd:resource-identity" = null
                                           ^^^^ bare-null: this affects 3 resources in 1 stack.
            "gantrycd:realm"             = "a"
            ^^^^^^^^^^^^^^^^ unknown-gantrycd-tag: this affects 3 resources in 1 stack.
          }
        }
        provider "aws" {
          default_tags {
            tags = local.tags
          }
        }
        resource "aws_sqs_queue" "twice" {
          count = 2
          tags  = local.tags
        }
        resource "aws_sqs_queue" "by_default" {}
        resource "aws_kms_alias" "untaggable" {}
    "#});
}
