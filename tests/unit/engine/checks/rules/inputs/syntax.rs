//! Tests for `syntax`, which reports syntax errors in Terraform files.
//!
//! In a fixture, `#- path` starts a file, and `^^^ CODE: TEXT` marks an expected finding whose
//! message contains `TEXT`. Any unmarked finding fails the test.

use gantrycd_support::fixture::{Fixture, check};
use indoc::{formatdoc, indoc};

#[test]
fn unclosed_quotes_brackets_heredocs_and_comments_are_reported() {
    check(indoc! {r#"
        #- a.tf
        resource "aws_vpc" "quote" {
          cidr_block = "10.0.0.0/16
                       ^^^^^^^^^^^^ syntax: This quote is not closed on its line. Note: values that depend on this code are unknown.
        }
        #- b.tf
        resource "aws_vpc" "bracket" {
          tags = {
                 ^ syntax: This bracket or brace is not closed.
            Name = "x"

        resource "aws_vpc" "next" {}
        #- c.tf
        locals {
          x = [1, 2))
                   ^ syntax
        }
        #- d.tf
        locals {
          text = <<EOT
                 ^^^^^ syntax: This heredoc has no end marker on a line of its own
            text
        }
        #- e.tf
        /* not closed
        ^^^^^^^^^^^^^ syntax
        resource "aws_vpc" "v" {}
    "#});
}

#[test]
fn unclosed_block_is_reported_at_its_brace() {
    // The block runs into the end of the file, or into the next block.
    for rest in ["", "\nresource \"aws_vpc\" \"next\" {}\n"] {
        check(&formatdoc! {r#"
            #- main.tf
            resource "aws_vpc" "v" {{
                                   ^ syntax: This bracket or brace is not closed.
              cidr_block = 1
            {rest}"#});
    }
}

#[test]
fn only_the_first_error_in_each_block_is_reported() {
    check(indoc! {r#"
        #- main.tf
        locals {
          a = )
              ^ syntax: A value is missing here
          b = 1 +
          c = ]
        }
        resource "aws_vpc" "v" {
          cidr_block = = "x"
                       ^ syntax
        }
    "#});
}

#[test]
fn legacy_syntax_is_only_a_hint_if_all_callers_require_terraform_0_11() {
    // This module uses syntax that was only valid before Terraform 0.12.
    let old = indoc! {r#"
        #- m/main.tf
        resource "aws_vpc" "v" {
          tags {
            a.b = 1
          }
        }
    "#};
    let caller = |name: &str, version: &str| {
        formatdoc! {r#"
            #- {name}/main.tf
            terraform {{
              required_version = "{version}"
              backend "s3" {{}}
            }}
            module "m" {{ source = "../m" }}
        "#}
    };
    for (callers, expected) in [
        (caller("a", "= 0.11.14"), "hint"),
        (caller("a", "~> 0.11.0"), "hint"),
        (caller("a", "< 0.12"), "hint"),
        // This stack calls a registry module instead, so nothing calls `m`. It could then be meant
        // for any stack, and one old stack is enough.
        (
            caller("a", "= 0.11.14").replace("../m", "shop/m/aws"),
            "hint",
        ),
        // These constraints also allow 0.12 or later.
        (caller("a", ">= 0.11"), "warning"),
        (caller("a", "~> 0.11"), "warning"),
        (caller("a", "= 0.11.14") + &caller("b", "~> 1.0"), "warning"),
    ] {
        let snapshot = Fixture::new(&(callers.clone() + old)).snapshot();
        let findings = gantrycd_checks::run(&snapshot, &Default::default());
        let severities = Vec::from_iter(findings.iter().map(|it| it.severity.as_str()));
        assert_eq!(severities, [expected], "{callers}");
    }
}

#[test]
fn invalid_json_is_reported() {
    check(indoc! {r#"
        #- main.tf.json
        { "resource": [ }
                        ^ syntax: This is not a JSON object
    "#});
}

#[test]
fn binary_file_is_reported_only_once() {
    let text = "#- terraform.tfvars\n\0BINARY\0\u{1}{]\n\u{2}) ${\n\"x\n= =\n";
    let fixture = Fixture::new(text);
    let findings = gantrycd_checks::run(&fixture.snapshot(), &Default::default());
    assert_eq!(findings.len(), 1, "{findings:#?}");
}

/// These forms of block comment occur in public repositories.
#[test]
fn code_inside_a_block_comment_is_not_reported() {
    // If this were treated as code, its invalid tag value would be reported.
    let old = indoc! {r#"
        resource "aws_vpc" "old" {
          tags = { "gantrycd:resource-identity-realm" = "a/b" }
        }
    "#};
    // Each case comments out `old`, with a nested `/*` or with other text right next to a
    // delimiter.
    for comment in [
        format!("/*\n{old}/*\n*/\n"),
        format!("/*\n{old}# see /* here\n*/\n"),
        format!("/*\n{old}*/locals {{}}\n"),
        format!("/*\n{old}*/# foo\n"),
        format!("locals {{}} /*\n{old} /* */\n"),
        format!("locals {{}}/*\n{old}*/\n"),
    ] {
        check(&format!(
            "#- main.tf\n{comment}resource \"aws_vpc\" \"new\" {{}}\n"
        ));
    }
}

#[test]
fn unusual_but_valid_syntax_is_not_reported() {
    check(indoc! {r#"
        #- main.tf
        locals {
          twice  = { a = 1, a = 2 }
          lines  = [for x in [1] :
            x
            if x > 0]
          nested = [[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[1]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]
          text   = <<-EOT
            it's "quoted" { and ( not closed
              EOT is not the end
            EOT
        }
        /* { */ # [
    "#});
}
