//! Tests for edge cases that users have reported against similar linters: where an ignore comment
//! may appear, which quick fixes a duplicate offers, and unusual ways of setting tags. A *realm* is
//! a tag that tells apart objects with the same ID, for example in separate emulators. It can't
//! contain `/` or `é`.
//!
//! `check` asserts that a fixture has exactly the findings marked with
//! `^^^ code: part of the message`, and none if it has no marks. `#- path` starts a file.
//! `check_action` applies the quick fix at the cursor `$0` whose title contains the given text, and
//! compares the resulting file. A state lists one resource per line, as its address and attributes,
//! where `realm=` sets the realm tag and `untaggable` omits all tag attributes.

use gantrycd_support::fixture::{actions, check, check_action, check_without_data_loss};
use indoc::{formatdoc, indoc};

/// Builds a fixture in which two stacks manage the same bucket. `block` is the configuration of the
/// first, which has a finding unless an ignore comment applies to it.
fn duplicate_buckets(block: &str) -> String {
    formatdoc! {"
        #- a/main.tf
        {block}#- a/terraform.tfstate
        aws_s3_bucket.x arn=arn:aws:s3:::x
        #- b/terraform.tfstate
        aws_s3_bucket.x arn=arn:aws:s3:::x
    "}
}

/// The text of the comment that excludes a resource from duplicate detection.
const IGNORE: &str = "gantrycd:resource-identity: ignore=true";

#[test]
fn ignore_comment_works_next_to_the_comments_of_other_linters() {
    for other in [
        "# tflint-ignore: aws_s3_bucket_name",
        "# checkov:skip=CKV_AWS_18: no logs here",
        "#tfsec:ignore:aws-s3-enable-bucket-logging",
        "#trivy:ignore:AVD-AWS-0089",
        "// nosemgrep: terraform.aws",
        "/* kics-scan ignore-block */",
        "# é: a bucket",
    ] {
        for comments in [
            format!("{other}\n# {IGNORE}\n"),
            format!("# {IGNORE}\n{other}\n"),
            format!("{other}\n// {IGNORE}\n{other}\n"),
        ] {
            check(&duplicate_buckets(&format!(
                "{comments}resource \"aws_s3_bucket\" \"x\" {{}}\n"
            )));
        }
        // Both directives can also share one comment.
        let combined = match other.strip_suffix("*/") {
            Some(unclosed) => format!("{unclosed}{IGNORE} */"),
            None => format!("{other} {IGNORE}"),
        };
        check(&duplicate_buckets(&formatdoc! {r#"
            {combined}
            resource "aws_s3_bucket" "x" {{}}
        "#}));
    }
}

#[test]
fn ignore_comment_works_above_or_inside_its_resource_block() {
    for block in [
        format!("resource \"aws_s3_bucket\" \"x\" {{ # {IGNORE}\n}}\n"),
        formatdoc! {r#"
            resource "aws_s3_bucket" "x" {{ /* x */ // {IGNORE}
              bucket = "x"
            }}
        "#},
        formatdoc! {r#"
            resource "aws_s3_bucket" "x" {{
              bucket = "x"
              # {IGNORE}
            }}
        "#},
        formatdoc! {r#"
            resource "aws_s3_bucket" "x" {{
              bucket = "x" # {IGNORE}
            }}
        "#},
        format!("resource \"aws_s3_bucket\" \"x\" {{}} # {IGNORE}\n"),
        format!("resource \"aws_s3_bucket\" \"x\" {{ bucket = \"x\" }} # {IGNORE}\n"),
        formatdoc! {r#"
            # shared with team b, so {IGNORE}, see the handbook
            resource "aws_s3_bucket" "x" {{}}
        "#},
        // There are no blank lines between the blocks.
        formatdoc! {r#"
            locals {{}}
            # {IGNORE}
            resource "aws_s3_bucket" "x" {{}}
            locals {{}}
        "#},
    ] {
        check(&duplicate_buckets(&block));
    }
}

#[test]
fn ignore_directive_has_no_effect_in_strings_or_misplaced_comments() {
    let header = r#"resource "aws_s3_bucket" "x" {"#;
    // The finding underlines the header without its trailing ` {`.
    let mark = format!("{} duplicate-identity", "^".repeat(header.len() - 2));
    for body in [
        // The directive is in a string, a heredoc or a string within a template.
        format!(r##"bucket = "# {IGNORE}""##),
        formatdoc! {"
            bucket = <<EOT
            # {IGNORE}
            EOT"},
        format!(r##"bucket = "${{lower("# {IGNORE}")}}""##),
        // The comment is nested inside an argument's value.
        formatdoc! {"
            tags = {{
              # {IGNORE}
                ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ misplaced-ignore
            }}"},
    ] {
        // Like `check`, but ignores the data loss that changing the bucket's name would cause.
        check_without_data_loss(&duplicate_buckets(&formatdoc! {"
            {header}
            {mark}
              {body}
            }}
        "}));
    }
    // The comment belongs to the block on the line before.
    check(&duplicate_buckets(&formatdoc! {r#"
        resource "aws_vpc" "v" {{
        }} # {IGNORE}
            ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ misplaced-ignore
        {header}}}
        {mark}
    "#}));
}

#[test]
fn ignore_comment_above_a_local_module_call_is_reported_as_misplaced() {
    check(indoc! {r#"
        #- a/main.tf
        # gantrycd:resource-identity: ignore=true
          ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ misplaced-ignore: on a module call, it only works for downloaded modules
        module "m" {
          for_each = toset(["a", "b"])
          source   = "../m"
        }
        #- a/terraform.tfstate
        module.m["a"].aws_s3_bucket.x arn=arn:aws:s3:::x
        #- m/main.tf
        resource "aws_s3_bucket" "x" {}
        ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ duplicate-identity
        #- b/terraform.tfstate
        aws_s3_bucket.x arn=arn:aws:s3:::x
    "#});
}

#[test]
fn fix_inserts_the_ignore_comment_above_the_comments_of_other_linters() {
    let block = |comments: &str, label: &str| {
        format!("{comments}resource \"aws_s3_bucket\" \"{label}\" {{}}\n")
    };
    let others = "# checkov:skip=CKV_AWS_18: é\n#tfsec:ignore:all\n";
    let (before, after) = (
        block(others, "x$0"),
        block(&format!("# {IGNORE}\n{others}"), "x"),
    );
    let text = duplicate_buckets(&before);
    check_action(&text, "Ignore aws_s3_bucket.x", &after);
}

#[test]
fn same_realm_in_tags_and_default_tags_is_reported_only_if_malformed() {
    check(indoc! {r#"
        #- main.tf
        provider "aws" {
          default_tags {
            tags = { "gantrycd:resource-identity-realm" = "é" }
                                                           ^ malformed-realm
          }
        }
        resource "aws_sqs_queue" "same" {
          tags = { "gantrycd:resource-identity-realm" = "é" }
                                                         ^ malformed-realm
        }
        #- b/main.tf
        provider "aws" {
          default_tags {
            tags = { "gantrycd:resource-identity-realm" = "live" }
          }
        }
        resource "aws_sqs_queue" "same" {
          tags = { "gantrycd:resource-identity-realm" = "live" }
        }
        #- b/terraform.tfstate
        aws_sqs_queue.same arn=arn:aws:sqs:eu-west-1:111122223333:q realm=live
    "#});
}

#[test]
fn gantrycd_tags_in_autoscaling_tag_blocks_are_reported_as_unsupported() {
    check(indoc! {r#"
        #- main.tf
        locals {
          tags = { "gantrycd:resource-identity-realm" = "live" }
        }
        resource "aws_autoscaling_group" "static" {
          tag {
            key                 = "gantrycd:resource-identity"
                                   ^^^^^^^^^^^^^^^^^^^^^^^^^^ untaggable-type: defines tags as blocks
            value               = "null"
            propagate_at_launch = true
          }
        }
        resource "aws_autoscaling_group" "dynamic" {
          dynamic "tag" {
            for_each = { "gantrycd:resource-identity-realm" = "live", Name = "é" }
                         ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ untaggable-type
            content {
              key   = tag.key
              value = tag.value
            }
          }
        }
        resource "aws_autoscaling_group" "unknown" {
          dynamic "tag" {
            for_each = var.tags
            content {
              key   = tag.key
              value = tag.value
            }
          }
        }
        # gantrycd:resource-identity: ignore=true
        resource "aws_autoscaling_group" "ignored" {
          tag {
            key   = "gantrycd:resource-identity"
            value = "null"
          }
        }
    "#});
}

#[test]
fn null_tag_maps_and_variables_neither_cause_nor_hide_findings() {
    check(indoc! {r#"
        #- main.tf
        variable "tags" {
          type    = map(string)
          default = null
        }
        variable "realm" {
          default = null
        }
        provider "aws" {
          default_tags {
            tags = null
          }
        }
        resource "aws_sqs_queue" "null_map" {
          tags = null
        }
        resource "aws_sqs_queue" "null_variable" {
          tags = var.tags
        }
        resource "aws_sqs_queue" "null_in_merge" {
          tags = merge(var.tags, null, { "gantrycd:resource-identity-realm" = "a/b" })
                                                                               ^^^ malformed-realm
        }
        resource "aws_sqs_queue" "null_value" {
          tags = { "gantrycd:resource-identity-realm" = var.realm, Name = null }
        }
    "#});
}

/// A KMS alias can't have tags, so it's reported for missing out on its provider's realm. That only
/// applies to `inherits`, because the realm passed to `is_given` is invalid anyway.
#[test]
fn default_tags_are_checked_for_aliased_and_inherited_providers() {
    check(indoc! {r#"
        #- main.tf
        provider "aws" {
          default_tags {
            tags = { "gantrycd:resource-identity-realm" = "one" }
          }
        }
        provider "aws" {
          alias = "two"
          default_tags {
            tags = { "gantrycd:resource-identity-realm" = "t/wo" }
                                                           ^^^^ malformed-realm
          }
        }
        module "inherits" {
          source = "./m"
        }
        module "is_given" {
          source    = "./m"
          providers = { aws = aws.two }
        }
        #- terraform.tfstate
        module.inherits.aws_kms_alias.a arn=arn:aws:kms:eu-west-1:111122223333:alias/a untaggable
        module.is_given.aws_kms_alias.a arn=arn:aws:kms:eu-west-1:111122223333:alias/b untaggable
        #- m/main.tf
        resource "aws_kms_alias" "a" {}
        ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ declaration-does-not-reach: The realm `one` in `default_tags` doesn't apply to `module.inherits.aws_kms_alias.a`
    "#});
}

#[test]
fn tags_with_unknown_keys_or_values_do_not_hide_a_malformed_realm_in_the_same_map() {
    check(indoc! {r#"
        #- main.tf
        data "aws_caller_identity" "me" {}
        variable "team" {}
        resource "aws_sqs_queue" "q" {
          tags = {
            Team                               = var.team
            Account                            = data.aws_caller_identity.me.account_id
            Version                            = file("nowhere")
            "gantrycd:resource-identity-realm" = "a/b"
                                                  ^^^ malformed-realm
          }
        }
        resource "aws_sqs_queue" "a_key_that_may_opt_out" {
          tags = {
            (var.team)                         = "null"
            "gantrycd:resource-identity-realm" = "a/b"
                                                  ^^^ malformed-realm: gantrycd rejects this value as a realm.
          }
        }
    "#});
}

#[test]
fn duplicate_bucket_offers_a_data_source_an_ignore_comment_and_an_opt_out_tag_as_fixes() {
    assert_eq!(
        actions(&duplicate_buckets(
            "resource \"aws_s3_bucket\" \"x$0\" {}\n#- b/main.tf\nresource \"aws_s3_bucket\" \"x\" {}\n"
        )),
        [
            "Replace with a data source, and keep it in stack `b`",
            "Ignore aws_s3_bucket.x with a comment",
            "Opt out aws_s3_bucket.x with a tag"
        ]
    );
}
