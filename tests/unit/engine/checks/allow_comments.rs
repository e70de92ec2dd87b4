//! Tests which findings a `gantrycd-ls: allow` comment suppresses.
//!
//! In a fixture, `#- path` starts a file, `^^^ CODE` marks an expected finding, and any other
//! finding fails the test. Most tests use `bare-null`, which reports one of our tags that is set to
//! `null` instead of the string `"null"`.

use gantrycd_support::fixture::check;
use indoc::indoc;

#[test]
fn allow_comment_suppresses_findings_on_its_line_or_in_the_block_or_argument_below() {
    // The comments cover a whole resource (`a`), their own line (`b`), the next argument (`c`), the
    // next map entry (`d`) and a nested block (the provider).
    check(indoc! {r#"
        #- main.tf
        # gantrycd-ls: allow syntax, bare-null -- a block
        # Another comment.
        resource "aws_vpc" "a" {
          tags = { "gantrycd:resource-identity" = null }
        }
        resource "aws_vpc" "b" {
          tags = {
            "gantrycd:resource-identity"       = null // gantrycd-ls: allow bare-null
            "gantrycd:resource-identity-realm" = null
                                                 ^^^^ bare-null
          }
        }
        resource "aws_vpc" "c" {
          /* gantrycd-ls: allow bare-null */
          tags = {
            "gantrycd:resource-identity" = null
          }
        }
        resource "aws_vpc" "d" {
          tags = {
            # gantrycd-ls: allow bare-null
            "gantrycd:resource-identity"       = null
            "gantrycd:resource-identity-realm" = null
                                                 ^^^^ bare-null
          }
        }
        provider "aws" {
          # gantrycd-ls: allow bare-null
          default_tags {
            tags = { "gantrycd:resource-identity" = null }
          }
        }
    "#});
}

#[test]
fn allow_comment_has_no_effect_on_other_codes_or_across_a_blank_line() {
    // The first comment is followed by a blank line. The second only mentions `bare-null` in its
    // reason, after `--`. The last has nothing below it.
    check(indoc! {r#"
        #- main.tf
        # gantrycd-ls: allow bare-null

        # gantrycd-ls: allow syntax -- not bare-null
        resource "aws_vpc" "a" {
          tags = { "gantrycd:resource-identity" = null }
                                                  ^^^^ bare-null
        }
        # gantrycd-ls: allow bare-null"#});
}

#[test]
fn duplicate_allowed_in_one_stack_is_still_reported_in_the_other() {
    // Both states contain a bucket with the same ARN.
    check(indoc! {r#"
        #- a/main.tf
        # gantrycd-ls: allow duplicate-identity
        resource "aws_s3_bucket" "b" {}
        #- a/terraform.tfstate
        aws_s3_bucket.b arn=arn:aws:s3:::x
        #- b/main.tf
        resource "aws_s3_bucket" "b" {}
        ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ duplicate-identity
        #- b/terraform.tfstate
        aws_s3_bucket.b arn=arn:aws:s3:::x
    "#});
}
