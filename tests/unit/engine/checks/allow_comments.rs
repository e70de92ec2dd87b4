//! Tests which findings a `gantrycd-ls: allow` comment suppresses.

use gantrycd_support::fixture::check;
use indoc::indoc;

#[test]
fn a_comment_covers_its_line_or_the_item_below_it() {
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
fn another_code_or_a_blank_line_hides_nothing() {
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
fn an_allowed_duplicate_keeps_its_identity() {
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
