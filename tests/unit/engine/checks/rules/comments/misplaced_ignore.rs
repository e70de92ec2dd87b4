//! Tests for `misplaced-ignore`, which reports an ignore comment that has no effect because it
//! isn't attached to a `resource` or `data` block.
//!
//! In a fixture, `#- path` starts a file, `^^^ CODE: TEXT` marks an expected finding whose message
//! contains `TEXT`, and `$0` is the cursor. Any unmarked finding fails the test.

use gantrycd_support::fixture::{TWO_STACKS, actions, check, check_action};
use indoc::{formatdoc, indoc};

#[test]
fn fix_moves_the_comment_above_its_block() {
    let after = indoc! {r#"
        # gantrycd:resource-identity: ignore=true
        resource "aws_vpc" "v" {BODY}
    "#};
    // Each case is the file before the fix, and what remains of the block's body after it.
    for (before, body) in [
        (
            indoc! {r#"
                # $0gantrycd:resource-identity: ignore=true

                resource "aws_vpc" "v" {}
            "#},
            "",
        ),
        (
            indoc! {r#"
                resource "aws_vpc" "v" {
                  timeouts {
                    # é
                    # gantrycd:resource-identity: $0ignore=true
                  }
                }
            "#},
            "\n  timeouts {\n    # é\n  }\n",
        ),
        (
            indoc! {r#"
                resource "aws_vpc" "v" {
                  tags = {
                    a = 1 # gantrycd:resource-identity: ignore=true$0
                  }
                }
            "#},
            "\n  tags = {\n    a = 1\n  }\n",
        ),
        (
            indoc! {r#"
                resource "aws_vpc" "v" {
                  a = 1
                } // gantrycd:$0resource-identity: ignore=true
            "#},
            "\n  a = 1\n",
        ),
    ] {
        let after = after.replace("BODY", body);
        // The blank line that separated the comment from its block stays at the top of the file.
        let blank = if before.starts_with('#') { "\n" } else { "" };
        check_action(
            &format!("#- main.tf\n{before}"),
            "Move the ignore comment above aws_vpc.v",
            &format!("{blank}{after}"),
        );
    }
}

#[test]
fn only_removal_is_offered_if_moving_the_comment_would_not_help() {
    for text in [
        // There is no resource below these comments to attach them to.
        indoc! {r#"
            # $0gantrycd:resource-identity: ignore=true
            module "m" {
              source = "./m"
            }
        "#},
        "# $0gantrycd:resource-identity: ignore=true\n",
        indoc! {"
            # $0gantrycd:resource-identity: ignore=true

            locals {}
        "},
        // `ignore=false` is the default anyway.
        indoc! {r#"
            # $0gantrycd:resource-identity: ignore=false

            resource "aws_vpc" "v" {}
        "#},
        // The resource already has a correctly placed comment.
        indoc! {r#"
            # gantrycd:resource-identity: ignore=true
            resource "aws_vpc" "v" {
              a = { # $0gantrycd:resource-identity: ignore=true
              }
            }
        "#},
    ] {
        let offered = actions(&format!("#- main.tf\n{text}"));
        assert_eq!(offered, ["Remove the ignore comment"], "{text}");
    }
}

#[test]
fn comment_in_an_override_file_is_reported() {
    check(indoc! {r#"
        #- main.tf
        resource "aws_vpc" "v" {}
        #- main_override.tf
        # gantrycd:resource-identity: ignore=true
          ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ misplaced-ignore: it is in an override file
        resource "aws_vpc" "v" {}
    "#});
}

#[test]
fn comment_attached_to_a_resource_or_data_block_is_not_reported() {
    check(indoc! {r#"
        #- main.tf
        # tfsec:ignore:aws-x
        # gantrycd:resource-identity: ignore=true
        # checkov:skip=CKV_AWS_1: reason
        resource "aws_vpc" "above" {}

        /* gantrycd:resource-identity: ignore=true */
        # tflint-ignore: all
        data "aws_vpc" "above" {}

        resource "aws_vpc" "line" { # gantrycd:resource-identity: ignore=true
        }
        resource "aws_vpc" "one_line" {} # gantrycd:resource-identity: ignore=true
        # gantrycd:resource-identity: ignore=false
        resource "aws_vpc" "body" {
          # gantrycd:resource-identity: ignore=true
          cidr_block = "10.0.0.0/16"
        }
    "#});
}

#[test]
fn detached_or_nested_comment_is_reported() {
    check(indoc! {r#"
        #- main.tf
        # gantrycd:resource-identity: ignore=true
          ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ misplaced-ignore: it isn't attached to a `resource` or `data` block

        resource "aws_vpc" "blank_line" {}

        # gantrycd:resource-identity: ignore=true
          ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ misplaced-ignore: on a module call, it only works for downloaded modules
        module "m" {
          source = "./m"
        }

        provider "aws" { # gantrycd:resource-identity: ignore=true
                           ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ misplaced-ignore: it doesn't apply to `provider` blocks
        }

        resource "aws_vpc" "deep" {
          timeouts {
            # gantrycd:resource-identity: ignore=true
              ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ misplaced-ignore: it is in a nested block or value
          }
          tags = {
            # gantrycd:resource-identity: ignore=false
              ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ misplaced-ignore: nested
          }
        } # gantrycd:resource-identity: ignore=true
            ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ misplaced-ignore
        #- m/main.tf
    "#});
}

#[test]
fn comment_in_a_shared_module_is_reported_once() {
    // `TWO_STACKS` contains two stacks that both call the module `m`.
    check(&formatdoc! {"
        {TWO_STACKS}
        #- m/main.tf
        locals {{
          # é gantrycd:resource-identity: ignore=true
              ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ misplaced-ignore
        }}
    "});
}
