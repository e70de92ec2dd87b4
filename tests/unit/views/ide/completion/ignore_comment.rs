//! Tests for completing the ignore comment, [`COMMENT`], which excludes a resource or data source
//! from gantrycd's search for duplicates and dependencies. `$0` marks the cursor.

use gantrycd_support::fixture::completions;
use indoc::{formatdoc, indoc};

const COMMENT: &str = "# gantrycd:resource-identity: ignore=true";

/// Returns what the cursor's line would become after accepting each completion. Leaves out `#
/// gantrycd-ls: allow`, a different comment that starts with the same letters.
fn completed_lines(text: &str) -> Vec<String> {
    let offered = completions(&format!("#- a/main.tf\n{text}"));
    offered
        .into_iter()
        .map(|(_, line)| line)
        .filter(|line| !line.contains(gantrycd_inputs::config::ALLOW))
        .collect()
}

#[test]
fn ignore_comment_is_offered_above_a_block_and_directly_inside_it() {
    for text in [
        // Above a block, even with another comment in between.
        "$0\nresource \"aws_kms_alias\" \"k\" {}\n",
        "g$0\nresource \"aws_kms_alias\" \"k\" {}\n",
        indoc! {r#"
            locals {}

            $0
            # tfsec:ignore:x
            data "aws_vpc" "v" {}
        "#},
        // Inside a block, even one that isn't closed yet.
        indoc! {r#"
            resource "aws_kms_alias" "k" {
              gan$0
            }
        "#},
        indoc! {r#"
            resource "aws_kms_alias" "k" {
              name = "k"
              gan$0
              target = 1
            }
        "#},
        "resource \"aws_kms_alias\" \"k\" {\n  name = \"k\"\n  g$0",
    ] {
        let lines = completed_lines(text);
        assert_eq!(lines.len(), 1, "{text}: {lines:?}");
        assert_eq!(lines[0].trim(), COMMENT, "{text}");
    }
}

#[test]
fn every_prefix_of_the_ignore_comment_is_completed_in_a_line_comment() {
    let directive = COMMENT.strip_prefix("# ").unwrap();
    for length in 1..=directive.len() {
        let typed = &directive[..length];
        // Each case is a file with the partly typed comment, and that line after completion.
        for (text, line) in [
            (
                format!("# {typed}$0\nresource \"aws_kms_alias\" \"k\" {{}}\n"),
                COMMENT.to_owned(),
            ),
            (
                format!("#{typed}$0\nresource \"aws_kms_alias\" \"k\" {{}}\n"),
                format!("#{directive}"),
            ),
            (
                format!("// {typed}$0\nresource \"aws_kms_alias\" \"k\" {{}}\n"),
                format!("// {directive}"),
            ),
            (
                format!("resource \"aws_kms_alias\" \"k\" {{ # {typed}$0\n}}\n"),
                format!(r#"resource "aws_kms_alias" "k" {{ {COMMENT}"#),
            ),
            (
                formatdoc! {r#"
                    resource "aws_kms_alias" "k" {{
                      # {typed}$0
                    }}
                "#},
                format!("  {COMMENT}"),
            ),
        ] {
            assert_eq!(completed_lines(&text), [line], "{text}");
        }
    }
}

#[test]
fn ignore_comment_is_not_offered_where_it_would_have_no_effect() {
    for text in [
        // The comment's last word doesn't start the directive.
        "# $0\nresource \"aws_kms_alias\" \"k\" {}\n",
        "# x$0\nresource \"aws_kms_alias\" \"k\" {}\n",
        "# ngan$0\nresource \"aws_kms_alias\" \"k\" {}\n",
        // A blank line separates the comment from the block.
        indoc! {r#"
            # gan$0

            resource "aws_kms_alias" "k" {}
        "#},
        // The block isn't a resource or data source of a supported provider.
        indoc! {r#"
            # gan$0
            module "m" {
              source = "./m"
            }
        "#},
        "# gan$0\nresource \"oracle_storage_bucket\" \"k\" {}\n",
        "# gan$0\nlocals {}\n",
        indoc! {"
            locals {
              gan$0
            }
        "},
        // The word is the start of something else.
        "res$0\nresource \"aws_kms_alias\" \"k\" {}\n",
        // The cursor is in a nested block.
        indoc! {r#"
            resource "aws_kms_alias" "k" {
              lifecycle {
                # gan$0
              }
            }
        "#},
        indoc! {r#"
            resource "aws_kms_alias" "k" {
              lifecycle {
                gan$0
              }
            }
        "#},
        // The cursor is in an argument's value or name, a string or a heredoc.
        indoc! {r#"
            resource "aws_kms_alias" "k" {
              name = gan$0
            }
        "#},
        indoc! {r#"
            resource "aws_kms_alias" "k" {
              name$0
            }
        "#},
        indoc! {r##"
            resource "aws_kms_alias" "k" {
              name = "# gan$0"
            }
        "##},
        indoc! {r#"
            resource "aws_kms_alias" "k" {
              name = <<E
            # gan$0
            E
            }
        "#},
        // The block already has an ignore comment.
        indoc! {r#"
            # gan$0
            # gantrycd:resource-identity: ignore=true
            resource "aws_kms_alias" "k" {}
        "#},
        indoc! {r#"
            # gantrycd:resource-identity: ignore=true
            resource "aws_kms_alias" "k" {
              gan$0
            }
        "#},
        // Other code follows on the same line.
        "gan$0 = 1\nresource \"aws_kms_alias\" \"k\" {}\n",
    ] {
        assert_eq!(completed_lines(text), [""; 0], "{text}");
    }
}
