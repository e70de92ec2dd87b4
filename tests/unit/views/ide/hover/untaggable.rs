//! Tests for hovering over a gantrycd tag on a resource type that can't carry it.
//!
//! The tag `"gantrycd:resource-identity" = "null"` normally excludes a resource from duplicate
//! detection. In a fixture, `#- PATH` starts a file, and `$0` marks the cursor.

use gantrycd_support::fixture::hover;
use indoc::indoc;

#[test]
fn hover_explains_that_an_identity_tag_has_no_effect_on_an_untaggable_type() {
    let in_map = indoc! {r#"
        #- main.tf
        resource "aws_kms_alias" "a" {
          tags = { "gantrycd$0:resource-identity" = "null" }
        }
    "#};
    assert_eq!(
        hover(in_map).unwrap(),
        "This tag has no effect: `aws_kms_alias` doesn't support tags (hashicorp/aws 6.75.0)."
    );
    // gantrycd only reads tags from a map, not from `tag` blocks.
    let in_block = indoc! {r#"
        #- main.tf
        resource "aws_autoscaling_group" "g" {
          tag {
            key = "gantrycd:resource-identity"
            value = "nu$0ll"
          }
        }
    "#};
    assert!(
        hover(in_block)
            .unwrap()
            .contains("`aws_autoscaling_group` defines tags as blocks")
    );
}

#[test]
fn identity_tag_is_not_called_ineffective_if_a_taggable_resource_also_uses_it() {
    // The alias can't have tags, but the queue can.
    let text = indoc! {r#"
        #- main.tf
        locals {
          tags = { "gantrycd$0:resource-identity" = "null" }
        }
        resource "aws_kms_alias" "a" {
          tags = local.tags
        }
        resource "aws_sqs_queue" "q" {
          tags = local.tags
        }
    "#};
    let shown = hover(text).unwrap();
    assert!(shown.starts_with("`local.tags."), "{shown}");
}
